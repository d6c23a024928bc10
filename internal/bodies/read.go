package bodies

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/gemello/gemello/internal/connlimit"
)

// Read returns the body of a request, and adds the size of its buffer to a meter. The buffer grows
// as bytes arrive, so a client gains nothing by announcing a large body. The error is an
// [*http.MaxBytesError] if the body exceeds limit, the meter's refusal, or the error of a read.
// After ctx ends, Read begins no further read.
func Read(ctx context.Context, r *http.Request, limit int, meter *connlimit.Meter) ([]byte, error) {
	if r.ContentLength > int64(limit) {
		return nil, &http.MaxBytesError{Limit: int64(limit)}
	}
	var body []byte
	for size := 0; ctx.Err() == nil; {
		if len(body) == cap(body) {
			next := min(max(2*size, 4<<10), limit)
			if r.ContentLength >= int64(len(body)) {
				next = min(next, int(r.ContentLength))
			}
			if err := meter.Add(next - size); err != nil {
				return nil, err
			}
			// The spare byte shows whether the body goes on.
			body, size = append(make([]byte, 0, next+1), body...), next
		}
		n, err := r.Body.Read(body[len(body):cap(body)])
		switch body = body[:len(body)+n]; {
		case len(body) > limit:
			return nil, &http.MaxBytesError{Limit: int64(limit)}
		case errors.Is(err, io.EOF):
			return body, nil
		case err != nil:
			return nil, err
		}
	}
	return nil, ctx.Err()
}
