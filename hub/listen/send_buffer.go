package listen

import (
	"net"
	"net/http"
)

// sendBuffer allows some megabytes per second on a link with a round trip of 100 ms.
const sendBuffer = 256 << 10

// LimitSendBuffer limits the kernel's send buffer for the connection of a long response. The buffer
// would otherwise grow to megabytes. A client that stops reading would hold that memory, and a client
// that reads slowly would block each write for so long that it looked stalled.
func LimitSendBuffer(r *http.Request) {
	outer, ok := r.Context().Value(connKey{}).(*httpConn)
	if !ok {
		return
	}
	for c := outer.place.Conn; ; {
		switch conn := c.(type) {
		case *net.TCPConn:
			_ = conn.SetWriteBuffer(sendBuffer) // the response also works with the default buffer
			return
		case interface{ Unwrap() net.Conn }:
			c = conn.Unwrap()
		default:
			return
		}
	}
}
