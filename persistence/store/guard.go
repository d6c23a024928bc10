package store

import (
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/gemello/gemello/persistence/disk"
)

// errDetached is the error of all writes after detach.
var errDetached = errors.New("the state store can no longer access the disk, because access was blocked after an earlier failure")

// fullDiskPause slows down whoever meets a full disk: Pebble tries a failed
// compaction or flush again at once, for as long as it fails.
const fullDiskPause = 50 * time.Millisecond

// guardedFS is the file system as Pebble sees it. After detach it writes nothing to the disk
// any more. On a full disk it slows writers down.
type guardedFS struct {
	vfs.FS
	isDetached atomic.Bool
	failing    atomic.Pointer[error] // why the last background work failed; nil: it did not
	failed     chan struct{}         // holds a token after a failure
}

func newGuardedFS(inner vfs.FS) *guardedFS {
	g := &guardedFS{failed: make(chan struct{}, 1)}
	paused := vfs.OnDiskFull(shareDirs(inner), func() { time.Sleep(fullDiskPause) })
	g.FS = errorfs.Wrap(paused, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if g.isDetached.Load() && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			if op.Kind == errorfs.OpCreate {
				time.Sleep(fullDiskPause) // a compaction, which Pebble begins again at once
			}
			return errDetached
		}
		return nil
	}))
	return g
}

// Unwrap lets Pebble find the file system below.
func (g *guardedFS) Unwrap() vfs.FS { return g.FS }

// Create has a table of contents take its room ahead: it is what Pebble can't go on
// without. Tables get a write buffer.
func (g *guardedFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.Create(name, c)
	if err == nil && strings.HasPrefix(g.PathBase(name), "MANIFEST-") {
		f = disk.Ahead(f)
	}
	if err == nil && strings.HasSuffix(name, ".sst") {
		f = &bufferedFile{File: f}
	}
	return f, err
}

// detach makes all further writes fail. It is false when they did already.
func (g *guardedFS) detach() bool { return !g.isDetached.Swap(true) }

// backgroundError and backgroundDone follow Pebble's flushes and compactions,
// which are repeated until they succeed.
func (g *guardedFS) backgroundError(err error) {
	err = classify(err)
	g.failing.Store(&err)
	select {
	case g.failed <- struct{}{}:
	default:
	}
}

func (g *guardedFS) backgroundDone(err error) {
	if err == nil {
		g.failing.Store(nil)
	}
}

// background returns why Pebble's background work is failing at present.
func (g *guardedFS) background() error {
	if err := g.failing.Load(); err != nil {
		return *err
	}
	return nil
}

// checkFree returns ErrDiskFull when fewer than need bytes are free at dir. A file
// system that can't tell has room.
func (g *guardedFS) checkFree(dir string, need int64) error {
	if free, ok := disk.Free(g, dir); ok && free < need {
		return &disk.FullError{Dir: dir, Free: free, Need: need, For: "device and pipeline state"}
	}
	return nil
}
