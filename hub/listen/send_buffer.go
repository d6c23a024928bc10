package listen

import (
	"net"
	"net/http"

	"github.com/gemello/gemello/internal/connlimit"
)

// sendBuffer allows some megabytes per second on a link with a round trip of 100 ms.
const sendBuffer = 256 << 10

// LimitSendBuffer limits the kernel's send buffer for the connection of a long response. The buffer
// would otherwise grow to megabytes. A client that stops reading would hold that memory, and a client
// that reads slowly would block each write for so long that it looked stalled.
func LimitSendBuffer(r *http.Request) {
	place, ok := r.Context().Value(placeKey{}).(*connlimit.Conn)
	if !ok {
		return
	}
	for c := place.Conn; ; {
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
