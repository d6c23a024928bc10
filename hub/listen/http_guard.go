package listen

import (
	"errors"
	"io"
	"net/http"
	"time"
)

const (
	// bodyPatience is how long a listener waits for the next part of a request's body.
	// Those who write to the admin interface may stream by hand.
	bodyPatience      = 30 * time.Second
	adminBodyPatience = 10 * time.Minute
	// strangerPatience is the time for the head of a request, and again for a stranger's whole body.
	// Each byte of the body adds a millisecond, so that a large registration can cross a slow link.
	strangerPatience = 10 * time.Second
	// strangerLimit is the most time for a stranger's body, and for one write of the response.
	strangerLimit = 30 * time.Second
	// refusedBody is how long the rest of a body is waited for that no handler
	// wanted: net/http reads it before it sends the answer.
	refusedBody = 500 * time.Millisecond
)

// serve runs a handler. It bounds how long the server waits for the body, which net/http does not,
// and tells the limiter of connections whose turn it is. Without it a request
// whose body never comes is neither answered nor closed.
func (c *httpConn) serve(h http.Handler, w http.ResponseWriter, r *http.Request) {
	c.phase.Store(phaseStranger)
	c.place.Serve()
	defer c.endRequest()
	if r.Body != nil && r.Body != http.NoBody {
		b := &patientBody{ReadCloser: r.Body, conn: c, began: time.Now()}
		b.extendDeadline()
		r.Body = b
		defer b.abandon()
	}
	if err := c.headers().checkParsed(r.Header); err != nil {
		w.Header().Set("Connection", "close")
		http.Error(w, err.Error(), http.StatusRequestHeaderFieldsTooLarge)
		return
	}
	if c.lenient != nil {
		c.lenient.complete(r)
		if c.secure.plain {
			confinePlain(w, r)
		}
	}
	h.ServeHTTP(w, r)
}

func (c *httpConn) endRequest() {
	c.request.Release()
	c.request = nil
	if c.phase.Load() == phaseUpgraded {
		// A WebSocket keeps its place until its handler has got a place from the other protocol.
		// Otherwise nothing would limit the connections that wait in between.
		c.place.Admit()
		c.releaseHead()
		return
	}
	c.place.Trust(false)
	c.place.Await()
}

// patientBody is a body with deadlines: one for each part if the caller has valid credentials, and
// otherwise one for the whole body.
type patientBody struct {
	io.ReadCloser
	conn  *httpConn
	began time.Time
	read  int64
	ended bool // nothing more is waited for
}

func (b *patientBody) extendDeadline() {
	until := time.Now().Add(b.conn.port.bodyPatience)
	if b.conn.phase.Load() != phaseIdentified {
		until = b.began.Add(min(strangerPatience+time.Duration(b.read)*time.Millisecond, strangerLimit))
	}
	_ = b.conn.SetReadDeadline(until) // a closed connection also fails the read
}

// abandon shortens the wait for the part of the body that the handler has not read.
func (b *patientBody) abandon() {
	if !b.ended && b.conn.phase.Load() != phaseUpgraded {
		_ = b.conn.SetReadDeadline(time.Now().Add(refusedBody))
	}
}

func (b *patientBody) Read(p []byte) (int, error) {
	if b.ended {
		return b.ReadCloser.Read(p)
	}
	b.extendDeadline()
	b.conn.place.Await()
	n, err := b.ReadCloser.Read(p)
	b.conn.place.Serve()
	b.read += int64(n)
	if errors.Is(err, io.EOF) {
		// From now on a read of the server only waits for the client to go away,
		// which must not end the handler.
		b.ended = true
		_ = b.conn.SetReadDeadline(time.Time{})
	}
	return n, err
}
