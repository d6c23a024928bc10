// Package connlimit limits the number of unauthenticated connections, so that idle clients
// cannot lock out other clients.
//
// Main types and concepts:
//
//   - A [Limiter] has a fixed number of slots, which the code calls places. A connection takes
//     a slot when it is accepted, and releases the slot when it authenticates or closes.
//   - A connection is "awaited" while the server is waiting for data from the client.
//   - A [Budget] limits how much a client may send before it authenticates.
//
// The package is independent of the protocol. It never reads from, writes to or closes a
// connection that is making progress.
package connlimit
