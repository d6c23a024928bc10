package firmware

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
)

var (
	errRemoved = errors.New("the gateway cannot store the firmware image on its disk")
	errDamaged = errors.New("the firmware image from the hub does not match its SHA-256")
)

// entry is one image in the cache.
type entry struct {
	digest string
	size   int64
	file   *os.File  // nil until the first reader comes
	hash   hash.Hash // of the first ready bytes; only the fetch uses it

	// Cache.mu guards the following.
	written int64 // the size of the file
	ready   int64 // how many bytes readers may have
	readers int
	cancel  context.CancelFunc // nil unless a fetch is running
	err     error              // of the last fetch
	closed  bool
	changed chan struct{} // closed and replaced when readers should look again
}

func isDigest(text string) bool {
	sum, err := hex.DecodeString(text)
	return err == nil && len(sum) == sha256.Size
}

func (e *entry) matches() bool { return hex.EncodeToString(e.hash.Sum(nil)) == e.digest }

func (e *entry) idleLocked() bool { return e.readers == 0 && e.cancel == nil }

func (e *entry) notifyLocked() {
	close(e.changed)
	e.changed = make(chan struct{})
}

func (e *entry) closeLocked() {
	if e.cancel != nil {
		e.cancel()
	}
	if e.file != nil {
		e.file.Close()
	}
	e.closed = true
	e.notifyLocked()
}

// await waits until the file can be read up to the offset end. It starts at most one
// fetch. If another reader's fetch fails, that may be because the other device has lost its offer.
func (c *Cache) await(ctx context.Context, e *entry, path string, end int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for started := false; ctx.Err() == nil; {
		switch {
		case errors.Is(e.err, errDamaged):
			return e.err
		case e.closed:
			return errRemoved
		case end <= e.ready:
			return nil
		case e.cancel == nil && started:
			return e.err
		case e.cancel == nil:
			c.startFetchLocked(e, path)
			started = true
		}
		changed := e.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		c.mu.Lock()
	}
	return ctx.Err()
}

// startFetchLocked completes the file in the background. The fetch outlives its reader, because some
// clients download an image with many short requests.
func (c *Cache) startFetchLocked(e *entry, path string) {
	ctx, cancel := context.WithCancel(c.ctx)
	e.cancel = cancel
	offset := e.ready
	c.fetches.Go(func() {
		defer cancel()
		err := c.fetch(ctx, e, path, offset)
		c.mu.Lock()
		defer c.mu.Unlock()
		e.cancel, e.err = nil, err
		if err == nil {
			e.ready, e.written = e.size, e.size
		} else if !e.closed && (errors.Is(err, errRemoved) || errors.Is(err, errDamaged)) {
			c.o.Logger.Warn("cannot store an update image in the gateway's firmware cache; the gateway discards what it has downloaded", "sha256", e.digest, "err", err)
			c.removeLocked(e)
		}
		e.notifyLocked()
	})
}

// fetch writes the file from an offset on, and returns nil if the whole file matches its hash.
func (c *Cache) fetch(ctx context.Context, e *entry, path string, offset int64) error {
	if e.hash == nil { // the file may be from before a restart
		e.hash = sha256.New()
		if _, err := io.Copy(e.hash, io.NewSectionReader(e.file, 0, e.size)); err == nil && e.matches() {
			return nil
		}
		e.hash.Reset()
	}
	body, err := c.o.Fetch(ctx, path, offset)
	if err != nil {
		return err
	}
	defer body.Close()
	buffer := make([]byte, 64<<10)
	for {
		n, readErr := body.Read(buffer[:min(int64(len(buffer)), e.size-offset)])
		c.metrics.fetched.Add(float64(n))
		if _, err := e.file.WriteAt(buffer[:n], offset); err != nil {
			return fmt.Errorf("%w: %w", errRemoved, err)
		}
		e.hash.Write(buffer[:n])
		if offset += int64(n); offset == e.size {
			break
		}
		c.mu.Lock()
		e.ready, e.written = offset, max(e.written, offset)
		e.notifyLocked()
		c.mu.Unlock()
		if readErr != nil {
			return interrupted(readErr)
		}
	}
	if !e.matches() {
		return errDamaged
	}
	return nil
}

// interrupted describes a response that has ended early. The result never wraps io.EOF.
func interrupted(err error) error {
	return fmt.Errorf("the download from the hub was interrupted: %s", err.Error())
}
