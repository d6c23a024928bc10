// Package logserver implements the embedded log: a single Kafka-compatible server that runs inside
// the process and stores its data in one directory.
//
// Main types and concepts:
//
//   - A [Server] appears to clients as one Kafka broker. It needs exclusive use of its directory.
//   - A connection serves one client. Requests are processed and answered in arrival order.
//   - A handler serves one Kafka API key, for a range of versions. Handlers contain little
//     logic: package storage holds the durable state, package group coordinates consumer
//     groups, and package access checks permissions.
//   - A direct append writes a batch from the same process, without a connection.
//   - A parked request is answered later, while the server continues to read from the
//     connection. Examples are a fetch that waits for records, and a member that waits for its
//     group.
//
// Guarantees:
//
//   - With SyncWrites, acknowledged records and commits survive a power failure. Without
//     SyncWrites, they survive a crash of the process, but not a crash of the machine.
//   - Each connection is limited in its number of requests, its memory use, and how long it can
//     delay other connections.
//   - A client must sign in, unless it runs as the server's operating system user or as root.
//   - Malformed input closes only the connection that sent it.
//
// The server does not replicate data. It never starts on a directory that another process has
// open, and never answers a request that it has not fully decoded.
package logserver
