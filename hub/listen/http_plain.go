package listen

import (
	"io"
	"net"
	"net/http"
)

// plainRequest begins the only request that the HTTPS port answers without TLS: the download of a
// certificate revocation list. Such a list is signed, and verifiers do not fetch it over TLS, because that
// would need another revocation check (RFC 5280, section 8). A separate port would have to be opened in
// every firewall and load balancer.
const plainRequest = "GET /crl/"

// peekConn is a connection whose first bytes can be examined before they are read.
type peekConn struct {
	net.Conn
	peeked []byte
}

// NetConn returns the wrapped connection, in which the gate of TLS handshakes finds the client.
func (c *peekConn) NetConn() net.Conn { return c.Conn }

// beginsWith reads up to the first byte that differs from prefix. After an error, the next read fails too.
func (c *peekConn) beginsWith(prefix string) bool {
	var b [1]byte
	for i := range len(prefix) {
		if _, err := io.ReadFull(c.Conn, b[:]); err != nil {
			return false
		}
		if c.peeked = append(c.peeked, b[0]); b[0] != prefix[i] {
			return false
		}
	}
	return true
}

func (c *peekConn) Read(p []byte) (int, error) {
	if len(c.peeked) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.peeked)
	c.peeked = c.peeked[n:]
	return n, nil
}

// confinePlain ensures that a request without TLS carries no credentials, and that no request follows it.
func confinePlain(w http.ResponseWriter, r *http.Request) {
	r.Header, r.URL.RawQuery = http.Header{}, ""
	w.Header().Set("Connection", "close")
}
