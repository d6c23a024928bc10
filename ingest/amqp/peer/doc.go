// Package peer implements the server side of AMQP 1.0. It authenticates connections, opens
// sessions and links, splits and reassembles messages, and manages link credit. A [Handler]
// decides what each link is for, so this package knows nothing about devices or the hub.
//
// Main types:
//
//   - [Conn] is one connection, with the sessions that the client starts on it.
//   - [Link] is one link of a session. Either the client sends on it ([Inbound]), or the server
//     does ([Outbound]).
//   - [Requests] is an AMQP node for requests and responses, such as $cbs or $management.
//
// One goroutine reads each connection and handles its frames in order. Other code may call the
// connection from any goroutine. The connection's lock protects its state, and no code blocks
// while holding that lock. Outgoing frames are appended to a buffer, and a writer goroutine
// runs only while the buffer has data. An idle connection therefore costs one goroutine and no
// buffer.
//
// The memory that a client can make the server use is bounded. Before authentication, the limit
// is [Limits.Handshake]. After authentication, there are limits on the credit granted, on
// partially received messages and on unsent output. At the first two limits, the server stops
// reading from the connection. At the output limit, the server closes the connection.
//
// An error closes only the affected link, session or connection, with the matching AMQP error
// condition.
package peer
