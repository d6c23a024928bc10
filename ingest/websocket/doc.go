// Package websocket carries another protocol over a WebSocket connection (RFC 6455). SDKs use
// it to send MQTT over port 443 when a firewall blocks other ports.
//
// Conn is a net.Conn that transfers its bytes in binary messages. Message boundaries have no
// meaning for the byte stream. A read that fails at its deadline can be retried. Frames are
// never buffered whole, so the memory use of a connection does not depend on what the client
// sends.
package websocket
