package listen

import (
	"context"
	"errors"
	"io"
	stdlog "log"
	"net"
	"net/http"
	"time"

	"github.com/gemello/gemello/internal/connlimit"
)

// BodyPatience is how long a listener waits for the next part of a request's body.
// Those who write to the admin interface may stream by hand.
const (
	BodyPatience      = 30 * time.Second
	AdminBodyPatience = 10 * time.Minute
	// refusedBody is how long the rest of a body is waited for that no handler
	// wanted: net/http reads it before it sends the answer.
	refusedBody = 500 * time.Millisecond
)

// DiscardLog takes what net/http has to say of clients that break off.
var DiscardLog = stdlog.New(io.Discard, "", 0) //nolint:forbidigo // net/http takes no other kind

// GuardHTTP bounds how long the server waits for bodies, which net/http does not,
// and tells the limiter of connections whose turn it is. Without it a request
// whose body never comes is neither answered nor closed.
func GuardHTTP(h http.Handler, patience time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		place, _ := r.Context().Value(placeKey{}).(*connlimit.Conn)
		if place != nil {
			place.Serve()
			defer place.Await()
		}
		if r.Body == nil || r.Body == http.NoBody {
			h.ServeHTTP(w, r)
			return
		}
		b := &patientBody{ReadCloser: r.Body, control: http.NewResponseController(w), patience: patience, place: place}
		b.wait(patience)
		r.Body = b
		defer func() {
			if !b.ended {
				b.wait(refusedBody)
			}
		}()
		h.ServeHTTP(w, r)
	})
}

// patientBody is a body each part of which has its own deadline.
type patientBody struct {
	io.ReadCloser
	control  *http.ResponseController
	patience time.Duration
	place    *connlimit.Conn
	ended    bool // nothing more is waited for
}

// wait sets the deadline of reads; 0 takes it away. A connection that knows no
// deadlines has none.
func (b *patientBody) wait(d time.Duration) {
	until := time.Time{}
	if d > 0 {
		until = time.Now().Add(d)
	}
	_ = b.control.SetReadDeadline(until)
}

func (b *patientBody) Read(p []byte) (int, error) {
	if b.ended {
		return b.ReadCloser.Read(p)
	}
	b.wait(b.patience)
	if b.place != nil {
		b.place.Await()
	}
	n, err := b.ReadCloser.Read(p)
	if b.place != nil {
		b.place.Serve()
	}
	if errors.Is(err, io.EOF) {
		// From now on a read of the server only waits for the client to go away,
		// which must not end the handler.
		b.ended = true
		b.wait(0)
	}
	return n, err
}

// placeKey is where a request's context holds the place of its connection.
type placeKey struct{}

// WithPlace is a ConnContext that lets GuardHTTP find the connection's place.
func WithPlace(ctx context.Context, c net.Conn) context.Context {
	if p := connlimit.Of(c); p != nil {
		return context.WithValue(ctx, placeKey{}, p)
	}
	return ctx
}

// leaveOnUpgrade is a ConnState that gives a place back once a connection speaks
// another protocol, which counts it by itself.
func leaveOnUpgrade(c net.Conn, state http.ConnState) {
	if state != http.StateHijacked {
		return
	}
	if p := connlimit.Of(c); p != nil {
		p.Admit()
	}
}
