package firmware

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/gemello/gemello/device/campaign"
)

// Open returns the content of an image that the hub serves at a path. The content can be read until
// ctx ends. Nothing is fetched or deleted before the first read, so a HEAD request costs nothing.
func (c *Cache) Open(ctx context.Context, image campaign.Image, path string) (io.ReadSeekCloser, error) {
	if !isDigest(image.SHA256) || image.Size < 0 {
		return nil, fmt.Errorf("the hub has described the firmware image %.200q with an invalid SHA-256 or size", image)
	}
	r := &reader{cache: c, ctx: ctx, image: image, path: path}
	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(r, 0, image.Size), r}, nil
}

// reader is one download of a child. It is not safe for concurrent use.
type reader struct {
	cache *Cache
	ctx   context.Context
	image campaign.Image
	path  string

	entry    *entry        // nil before the first read, or if the image had no room
	direct   bool          // the download is passed through from the hub
	body     io.ReadCloser // the hub's response; may be nil
	position int64         // of body in the image
}

func (r *reader) ReadAt(p []byte, offset int64) (n int, err error) {
	if r.entry == nil && !r.direct {
		if r.entry, err = r.cache.acquire(r.image); err != nil {
			r.passThrough(err)
		}
	}
	if !r.direct {
		if n, err = r.readFile(p, offset); !errors.Is(err, errRemoved) {
			return n, err
		}
		r.passThrough(err)
	}
	return r.readHub(p, offset)
}

func (r *reader) readFile(p []byte, offset int64) (int, error) {
	c := r.cache
	if err := c.await(r.ctx, r.entry, r.path, offset+int64(len(p))); err != nil {
		return 0, err
	}
	if _, err := r.entry.file.ReadAt(p, offset); err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.removeLocked(r.entry)
		return 0, fmt.Errorf("%w: %w", errRemoved, err)
	}
	return len(p), nil
}

func (r *reader) passThrough(cause error) {
	r.direct = true
	r.cache.passed.Add(1)
	r.cache.metrics.passed.Inc()
	if digest := r.image.SHA256; r.cache.warned.Swap(digest) != digest {
		r.cache.o.Logger.Warn("the gateway cannot cache a firmware image, so each child device's download is passed through from the hub, which uses more bandwidth",
			"image", r.image.String(), "bytes", r.image.Size, "err", cause)
	}
}

func (r *reader) readHub(p []byte, offset int64) (n int, err error) {
	if r.body == nil || r.position != offset {
		r.closeBody()
		if r.body, err = r.cache.o.Fetch(r.ctx, r.path, offset); err != nil {
			return 0, err
		}
	}
	n, err = io.ReadFull(r.body, p)
	r.position = offset + int64(n)
	r.cache.metrics.fetched.Add(float64(n))
	if err != nil {
		return n, interrupted(err)
	}
	return n, nil
}

func (r *reader) closeBody() {
	if r.body != nil {
		r.body.Close()
		r.body = nil
	}
}

func (r *reader) Close() error {
	r.closeBody()
	if r.entry != nil {
		r.cache.release(r.entry)
		r.entry = nil
	}
	return nil
}
