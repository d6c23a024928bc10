// Package proxyproto accepts connections from load balancers that pass on the client's address
// with version 1 or 2 of the PROXY protocol
// (https://www.haproxy.org/download/2.8/doc/proxy-protocol.txt).
//
// A balancer is a peer whose address is in one of the configured ranges. A balancer sends a
// header before the client's data. The source is the client address in that header.
//
// Guarantees:
//
//   - A connection from a balancer is accepted after its header has been read, and reports the
//     source as its remote address. If the header does not arrive in time, the connection is
//     closed.
//   - No header is read from any other peer, so clients cannot spoof their address.
//   - No bytes after the header are read.
//   - Waiting for a header does not block other connections, and the number of waiting
//     connections is bounded.
package proxyproto
