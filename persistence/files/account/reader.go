package account

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// Reader reads one version of a blob at any offset. Consecutive reads share one request, so reading
// a whole blob takes constant memory and one round trip. A Reader is not safe for concurrent use.
type Reader struct {
	Size int64
	ETag string

	ctx       context.Context
	container *Container
	blob      string
	body      io.ReadCloser // nil if no request is open
	offset    int64         // of the next byte of body
}

// Open returns a Reader that works until ctx ends. The error wraps fs.ErrNotExist if the blob does
// not exist.
func (c *Container) Open(ctx context.Context, blob string) (*Reader, error) {
	a, err := c.do(ctx, http.MethodHead, blob, nil, nil, nil)
	if err != nil {
		return nil, err
	}
	a.Body.Close()
	return &Reader{Size: a.ContentLength, ETag: a.Header.Get("ETag"), ctx: ctx, container: c, blob: blob}, nil
}

// ReadAt implements io.ReaderAt. It fails if the blob has been replaced since [Container.Open].
func (r *Reader) ReadAt(p []byte, offset int64) (int, error) {
	if offset >= r.Size {
		return 0, io.EOF
	}
	if r.body == nil || offset != r.offset {
		if err := r.request(offset); err != nil {
			return 0, err
		}
	}
	n, err := io.ReadFull(r.body, p[:min(int64(len(p)), r.Size-offset)])
	r.offset += int64(n)
	if err != nil {
		r.Close()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return n, fmt.Errorf("cannot read the blob %s at offset %d: %w", r.blob, r.offset, err)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (r *Reader) request(offset int64) error {
	r.Close()
	h := http.Header{"X-Ms-Range": {fmt.Sprintf("bytes=%d-%d", offset, r.Size-1)}}
	if r.ETag != "" {
		h.Set("If-Match", r.ETag)
	}
	a, err := r.container.do(r.ctx, http.MethodGet, r.blob, nil, h, nil)
	if err != nil {
		return err
	}
	if a.ContentLength != r.Size-offset {
		a.Body.Close()
		return fmt.Errorf("cannot read the blob %s at offset %d: the storage service sent %d bytes instead of %d", r.blob, offset, a.ContentLength, r.Size-offset)
	}
	r.body, r.offset = a.Body, offset
	return nil
}

// Close ends the open request, if there is one.
func (r *Reader) Close() error {
	if r.body == nil {
		return nil
	}
	body := r.body
	r.body = nil
	return body.Close()
}
