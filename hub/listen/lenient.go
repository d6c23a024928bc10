package listen

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"os"
	"sync/atomic"

	"github.com/gemello/gemello/internal/headercase"
	"github.com/gemello/gemello/persistence/files/rest"
)

// lenientConn mends the request lines of one TLS connection, and records how the client spells the
// names of blob metadata.
//
// Some clients, such as Azure's service SDK for Java, don't encode what they put into a path, and
// net/http refuses a request line with a percent sign that begins no escape.
type lenientConn struct {
	*httpConn
	begins   atomic.Bool // the next byte is the first of a request
	metadata headercase.Recorder
	// The following are the reader's.
	line []byte // of a request, while its end has not come
	out  []byte // to be read before the connection
	// state is the handler's, of which there is one at a time.
	state *tls.ConnectionState
}

func newLenientConn(inner *httpConn) *lenientConn {
	c := &lenientConn{httpConn: inner, metadata: headercase.Recorder{Prefix: rest.MetadataPrefix}}
	c.begins.Store(true)
	return c
}

// ConnectionState gives the protocols on a WebSocket the client's certificates.
func (c *lenientConn) ConnectionState() tls.ConnectionState { return c.secure.ConnectionState() }

// CloseWrite lets net/http end a response before it closes the connection.
func (c *lenientConn) CloseWrite() error { return c.secure.CloseWrite() }

// maxRequestLine is how much of a line is waited for, in bytes; a longer one is
// passed on as it is.
const maxRequestLine = 16 << 10

// Read reads from the connection. The line that begins a request comes as a whole.
func (c *lenientConn) Read(p []byte) (int, error) {
	if len(c.out) > 0 {
		n := copy(p, c.out)
		c.out = c.out[n:]
		return n, nil
	}
	n, err := c.readAndRecord(p)
	if !c.begins.Load() || len(p) == 0 {
		return n, err
	}
	for err == nil && bytes.IndexByte(p[:n], '\n') < 0 && len(c.line)+n < maxRequestLine {
		c.line = append(c.line, p[:n]...)
		n, err = c.readAndRecord(p)
	}
	if bytes.IndexByte(p[:n], '\n') < 0 || len(c.line) > 0 {
		c.line = append(c.line, p[:n]...)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, err // the rest may come with a later read
		}
		if len(c.line) == 0 {
			return n, err
		}
		c.begins.Store(false)
		c.out, c.line = mendRequestLine(c.line), nil
		return c.Read(p)
	}
	c.begins.Store(false)
	if mended := mendRequestLine(p[:n]); len(mended) > n {
		n = copy(p, mended)
		c.out = mended[n:]
	}
	return n, err
}

func (c *lenientConn) readAndRecord(p []byte) (int, error) {
	n, err := c.httpConn.Read(p)
	c.metadata.Observe(p[:n])
	return n, err
}

// mendRequestLine encodes the percent signs in the path of the request that b
// begins with, in each segment in which one of them begins no escape: there, none
// of them does. What needs no mending is returned as it is.
func mendRequestLine(b []byte) []byte {
	from := bytes.IndexByte(b, ' ') + 1
	if from == 0 {
		return b
	}
	size := bytes.IndexAny(b[from:], "? \n")
	if size < 0 || bytes.IndexByte(b[from:from+size], '%') < 0 {
		return b
	}
	line, _, _ := bytes.Cut(b[from+size:], []byte("\n"))
	if !bytes.Contains(line, []byte(" HTTP/1.")) {
		return b
	}
	mended := append(make([]byte, 0, len(b)+16), b[:from]...)
	for i, segment := range bytes.Split(b[from:from+size], []byte("/")) {
		if i > 0 {
			mended = append(mended, '/')
		}
		if _, err := url.PathUnescape(string(segment)); err != nil {
			segment = bytes.ReplaceAll(segment, []byte("%"), []byte("%25"))
		}
		mended = append(mended, segment...)
	}
	if len(mended) == from+size {
		return b
	}
	return append(mended, b[from+size:]...)
}

// complete gives a request the TLS state and the client's spelling of the metadata names.
func (c *lenientConn) complete(r *http.Request) {
	if c.state == nil {
		c.state = new(c.ConnectionState())
	}
	r.TLS = c.state
	c.metadata.Restore(r.Header)
}

// expectRequest prepares the connection for its next request.
func (c *lenientConn) expectRequest() {
	c.begins.Store(true)
	c.metadata.Reset()
}
