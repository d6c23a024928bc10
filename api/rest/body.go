package rest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/share"
)

const (
	// freeBody is the size up to which a body takes nothing from the pool, so that ordinary requests
	// never wait for large requests.
	freeBody = 8 << 10
	// A request body is charged for its copies, and for the Go value that each JSON value becomes.
	bodyCopies  = 4
	valueMemory = 32
	// bodyWait is how long a request waits for room for the next part of its body.
	bodyWait = 20 * time.Second
)

// maxNesting is far beyond the depth of any useful request. The decoder itself allows ten times as
// much, at which a body of 20 KB takes megabytes of stack.
const maxNesting = 1000

// checkNesting returns an error if JSON is nested too deeply to be decoded.
func checkNesting(b []byte) error {
	if _, depth := jsonscan.Measure(b); depth > maxNesting {
		return fmt.Errorf("%w: the JSON is nested more than %d levels deep; use a flatter structure", device.ErrFormat, maxNesting)
	}
	return nil
}

// ChargeTo makes the call's work count toward the shares of a holder, and its bodies toward a pool
// with an overdraft. If the client stalls, the call can lose its places to other holders. ChargeTo
// returns ctx with the holder. [Call.ReleaseBodies] must follow.
func (c *Call) ChargeTo(ctx context.Context, h share.Holder, bodies *share.Pool) context.Context {
	w := watchedWriter{c.W, new(share.Client)}
	charged := func(ctx context.Context) context.Context { return share.WithClient(share.NewContext(ctx, h), w.client) }
	c.W, c.R = w, c.R.WithContext(charged(c.R.Context()))
	c.R.Body = watchedBody{c.R.Body, w}
	ctx = charged(ctx)
	c.bodies = bodies.OpenFor(ctx)
	return ctx
}

// ReleaseBodies returns the memory that was charged for the call's bodies so far.
func (c *Call) ReleaseBodies() { c.bodies.Release() }

// chargeResponse charges a response, which stays in memory until the client has read it. Only the
// response to a GET request is refused, because any other request may have made a change.
func (c *Call) chargeResponse(size int) error {
	if c.bodies == nil || size <= freeBody {
		return nil
	}
	if c.R.Method == http.MethodGet {
		return c.bodies.Grow(int64(size))
	}
	c.bodies.GrowUpTo(size)
	return nil
}

// Body reads the request's body, which has at most limit bytes. It removes a leading byte order
// mark, because clients send files as an editor saved them.
func (c *Call) Body(limit int64) ([]byte, error) {
	b, err := c.RawBody(limit)
	return bytes.TrimPrefix(b, []byte("\ufeff")), err
}

// RawBody is like [Call.Body], but returns the bytes unchanged.
func (c *Call) RawBody(limit int64) ([]byte, error) {
	if c.R.ContentLength > limit {
		return nil, &http.MaxBytesError{Limit: limit}
	}
	w := c.W
	if watched, ok := w.(watchedWriter); ok {
		w = watched.Unwrap() // only the server's own writer closes the connection after a body that is too long
	}
	b, err := io.ReadAll(&chargedReader{call: c, body: http.MaxBytesReader(w, c.R.Body, limit)})
	if errors.Is(err, share.ErrStalled) {
		return nil, fmt.Errorf("%w%.0w", err, device.ErrBusy)
	}
	_, tooLong := errors.AsType[*http.MaxBytesError](err)
	_, refused := errors.AsType[*share.Refusal](err)
	if err != nil && !tooLong && !refused {
		return nil, fmt.Errorf("%w: the request body is incomplete", device.ErrFormat)
	}
	return b, err
}

// chargedReader charges the bytes of a body as they arrive, so announcing a large body holds nothing.
type chargedReader struct {
	call *Call
	body io.Reader
	read int
}

func (r *chargedReader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	if r.read += n; r.read <= freeBody || r.call.bodies == nil {
		return n, err
	}
	ctx, cancel := context.WithTimeout(r.call.R.Context(), bodyWait)
	defer cancel()
	if err := r.call.bodies.Await(ctx, int64(n*bodyCopies+bytes.Count(p[:n], []byte(","))*valueMemory)); err != nil {
		return 0, err
	}
	return n, err
}

// Elements decodes a JSON array without keeping its elements, so it has a length but takes no
// memory. Use it to check the length first: a few megabytes of {} decode to a gigabyte of structs.
type Elements []skipped

type skipped struct{}

func (*skipped) UnmarshalJSON([]byte) error { return nil }

// Bulk is the list of devices in a bulk request.
type Bulk[T any] []T

// UnmarshalJSON returns [ErrTooMany] for a list that is too long, before it decodes any element.
func (l *Bulk[T]) UnmarshalJSON(b []byte) error {
	var all Elements
	if json.Unmarshal(b, &all) == nil && len(all) > MaxBulk {
		return ErrTooMany
	}
	return json.Unmarshal(b, (*[]T)(l))
}
