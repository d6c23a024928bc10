package firmware

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/pause"
)

const (
	maxImages = 100
	// reserve is the disk space that images leave free. The log stops taking messages at 64 MiB, and
	// the rest is far more than the log can write between two checks.
	reserve       = 256 << 20
	checkInterval = time.Second
)

// Options configure a Cache. All but Registerer are required.
type Options struct {
	Dir   string // belongs to the cache, which creates it when needed
	Limit int64  // bytes of all images
	// Fetch returns the image at a download path of the hub, from an offset to its end.
	Fetch func(ctx context.Context, path string, offset int64) (io.ReadCloser, error)
	// Free returns the free bytes of the disk, or a negative number if they are unknown.
	Free       func() int64
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Cache stores images in files that are named by their SHA-256.
//
// The first reader of an image reserves room and starts a fetch. All readers follow the file while
// it grows, because on a slow link, clients would time out before the file is complete. If the fetch
// breaks, the next reader continues it with the download path of its own device.
//
//   - No reader gets the end of a file before the file has matched its hash. A file from before a
//     restart is checked before its first byte is served, so files need no sync.
//   - A new image replaces only images that are not in use, the least recently used first.
//   - When the disk runs low, even images in use are deleted, because messages matter more.
//   - A reader whose image has no room, or loses its room, reads from the hub instead.
type Cache struct {
	o       Options
	metrics *metrics
	ctx     context.Context // of the fetches; ends when Run returns
	stop    context.CancelFunc
	fetches sync.WaitGroup
	passed  atomic.Int64 // downloads that were passed through
	warned  atomic.Value // the SHA-256 in the last warning about a download that is passed through

	mu      sync.Mutex // guards entries and their state
	entries []*entry   // the least recently used first
}

// New returns a Cache with the images that are in the directory. The caller must call Run.
func New(o Options) *Cache {
	c := &Cache{o: o, metrics: newMetrics(o.Registerer)}
	c.ctx, c.stop = context.WithCancel(context.Background())
	names, _ := os.ReadDir(o.Dir) // the first download reports a directory that cannot be used
	var files []fs.FileInfo
	for _, name := range names {
		if info, err := name.Info(); err == nil && isDigest(info.Name()) {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	for _, f := range files {
		c.addLocked(f.Name(), f.Size()).written = f.Size()
	}
	c.trim()
	return c
}

// Run watches the disk until ctx ends, and then stops the fetches.
func (c *Cache) Run(ctx context.Context) {
	for pause.For(ctx, checkInterval) {
		c.trim()
	}
	c.mu.Lock()
	c.stop()
	for _, e := range c.entries {
		e.closeLocked()
	}
	c.mu.Unlock()
	c.fetches.Wait()
}

// Status describes the contents of a Cache.
type Status struct {
	Images            int // including those that are being fetched
	Bytes, LimitBytes int64
	PassedThrough     int64 // downloads for which there was no room
}

// Status returns the current state.
func (c *Cache) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := Status{Images: len(c.entries), LimitBytes: c.o.Limit, PassedThrough: c.passed.Load()}
	for _, e := range c.entries {
		s.Bytes += e.size
	}
	return s
}

// trim deletes images until the limit and the disk's reserve are kept.
func (c *Cache) trim() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.entries) > 0 && c.roomLocked() < 0 {
		c.removeLocked(c.entries[max(slices.IndexFunc(c.entries, (*entry).idleLocked), 0)])
	}
}

// roomLocked returns how many more bytes the cache may reserve.
func (c *Cache) roomLocked() int64 {
	allowed, free := c.o.Limit, c.o.Free()
	if free < 0 {
		free = math.MaxInt64
	}
	for _, e := range c.entries {
		allowed -= e.size
		free -= e.size - e.written
	}
	return min(allowed, free-reserve)
}

// makeRoomLocked deletes unused images until a new image fits, and reports whether it fits. Nothing is
// deleted for an image that would not fit anyway.
func (c *Cache) makeRoomLocked(size int64) bool {
	var unused []*entry
	room := c.roomLocked()
	fits := func() bool { return room >= size && len(c.entries)-len(unused) < maxImages }
	for _, e := range c.entries {
		if !fits() && e.idleLocked() {
			unused, room = append(unused, e), room+e.size
		}
	}
	if !fits() {
		return false
	}
	for _, e := range unused {
		c.removeLocked(e)
	}
	return true
}

var errNoRoom = errors.New("the firmware image does not fit into the gateway's cache; raise edge.firmware_bytes, or free some disk space")

// acquire returns the entry of an image with an open file. The caller must call release.
func (c *Cache) acquire(image campaign.Image) (e *entry, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.ctx.Err(); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(c.entries, func(e *entry) bool { return e.digest == image.SHA256 }); i >= 0 {
		e = c.entries[i]
		c.entries = append(slices.Delete(c.entries, i, i+1), e)
	}
	if e != nil && e.size != image.Size { // a restart has interrupted the fetch
		c.removeLocked(e)
		e = nil
	}
	if e == nil {
		if !c.makeRoomLocked(image.Size) {
			return nil, errNoRoom
		}
		e = c.addLocked(image.SHA256, image.Size)
	}
	if e.file == nil {
		if err = os.MkdirAll(c.o.Dir, 0o700); err == nil {
			e.file, err = os.OpenFile(filepath.Join(c.o.Dir, e.digest), os.O_RDWR|os.O_CREATE, 0o600)
		}
		if err != nil {
			c.removeLocked(e)
			return nil, err
		}
	}
	e.readers++
	return e, nil
}

func (c *Cache) release(e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.readers--
}

func (c *Cache) addLocked(digest string, size int64) *entry {
	e := &entry{digest: digest, size: size, changed: make(chan struct{})}
	c.entries = append(c.entries, e)
	c.metrics.stored.Add(float64(size))
	return e
}

func (c *Cache) removeLocked(e *entry) {
	i := slices.Index(c.entries, e)
	if i < 0 {
		return
	}
	c.entries = slices.Delete(c.entries, i, i+1)
	c.metrics.stored.Sub(float64(e.size))
	e.closeLocked() // an open file would keep its space
	if err := os.Remove(filepath.Join(c.o.Dir, e.digest)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.o.Logger.Warn("cannot delete an update image from the gateway's firmware cache; the file keeps using disk space", "err", err)
	}
}
