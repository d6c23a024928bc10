package eventlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// errTooManyConnects wraps net.ErrClosed, which makes franz-go retry the request.
var errTooManyConnects = fmt.Errorf("the broker rejected the login with \"Too many connects\"%.0w", net.ErrClosed)

// maxWatched bounds the bytes of a sign-in that are searched. A rejection is a short response.
const maxWatched = 16 << 10

// signInWatch is a connection that turns the SASL error "Too many connects" into a lost connection.
//
// Amazon MSK reports its limit on new connections with the error code for a wrong password, which
// franz-go does not retry. Any request can be the one that opens a connection, so retrying in the
// callers would have to cover every use of a client. franz-go already retries all requests after a
// lost connection.
//
// The watch ends with the first request that is not part of signing in, so the same words in a
// fetched record have no effect.
type signInWatch struct {
	net.Conn
	rejected func()
	signedIn atomic.Bool
	received []byte // only Read uses it
}

// Write looks at the request's API key, which follows the size. franz-go writes whole requests.
func (w *signInWatch) Write(request []byte) (int, error) {
	if !w.signedIn.Load() && len(request) >= 6 {
		switch kmsg.Key(binary.BigEndian.Uint16(request[4:])) {
		case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate:
		default:
			w.signedIn.Store(true)
		}
	}
	return w.Conn.Write(request)
}

func (w *signInWatch) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if w.signedIn.Load() || len(w.received) > maxWatched {
		w.received = nil
		w.signedIn.Store(true)
		return n, err
	}
	w.received = append(w.received, p[:n]...)
	if bytes.Contains(w.received, []byte("Too many connects")) {
		w.rejected()
		return 0, errTooManyConnects
	}
	return n, err
}
