// Package poller serves many TCP connections without a goroutine for each. It needs Linux; on other
// systems New fails, and the caller keeps a goroutine per connection.
//
// Main types:
//
//   - A [Socket] is a net.Conn. It blocks like any other connection during a protocol's handshake.
//     After Attach, its reads and writes never block, and the socket calls a [Handler] whenever there
//     may be something to read. crypto/tls works on top of a Socket in both phases.
//   - A [Poller] watches the attached sockets, and runs their handlers on a few shared goroutines,
//     its workers.
//
// Guarantees:
//
//   - Only one goroutine at a time runs the handler of a socket.
//   - A handler that calls [Socket.MayBlock] before it waits holds up no other socket.
//   - A worker calls a handler once, and then serves the other sockets. A socket that has more to
//     read continues on a separate goroutine.
//   - A descriptor is never used after its socket is closed.
//
// The package knows no protocol and keeps no read buffers.
package poller
