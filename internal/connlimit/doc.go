// Package connlimit limits the number of unauthenticated connections, so that idle clients
// cannot lock out other clients.
//
// Main types and concepts:
//
//   - A [Limiter] has a fixed number of slots, which the code calls places. A connection takes
//     a slot when it is accepted, and releases the slot when it authenticates or closes.
//   - A connection is "awaited" while the server is waiting for data from the client.
//   - A [Gate] bounds the CPU that TLS handshakes take, and turns excess clients away.
//   - A [Budget] limits how much one client may send before it authenticates.
//   - A [Meter] charges the memory of a connection or request to a pool that all clients share.
//   - [Identify] tells an HTTP listener that a request has valid credentials.
package connlimit
