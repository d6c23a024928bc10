package storage

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/persistence/disk"
)

// checkpointDir is the directory in Options.Dir that has the checkpoint, in the layout of Options.Dir.
const checkpointDir = "checkpoint"

// checkpointRoom is the free space that a checkpoint leaves to the log.
const checkpointRoom = 128 << 20

// Checkpoint makes a directory that has all acknowledged writes, and that opens like a log after a crash. Writes
// continue meanwhile. The large files are hard links, so they take room only as the log replaces its own. The
// caller must call remove, and must not make a second checkpoint before that.
func (l *Log) Checkpoint() (dir string, remove func() error, err error) {
	e := l.engine
	dir = e.checkpointDir()
	if err := errors.Join(e.removeCheckpoint(), e.home.Check()); err != nil {
		return "", nil, fmt.Errorf("cannot make a checkpoint of the log: %w", err)
	}

	err = e.view(func(db *pebble.DB) error {
		if err := e.opts.FS.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if err := e.ensureManifest(db); err != nil {
			return err
		}
		if err := writeCheckpoint(db, e.opts.FS.PathJoin(dir, contentsDir)); err != nil {
			return err
		}

		if e.fs.isCut.Load() { // the files may lack what the database believes it has written
			return e.fs.err()
		}
		return nil
	})
	if err != nil {
		return "", nil, errors.Join(fmt.Errorf("cannot make a checkpoint of the log: %w", err), e.removeCheckpoint())
	}
	return dir, e.removeCheckpoint, nil
}

// manifestTimeout bounds how long a checkpoint waits for a flush, which does not end on a full disk.
const manifestTimeout = 30 * time.Second

// ensureManifest makes the database write a MANIFEST if it has not yet, because Pebble would put an empty one into a
// checkpoint. An opening writes none if a crash of the opening before has left no write-ahead log to replay.
func (e *engine) ensureManifest(db *pebble.DB) error {
	if e.fs.hasManifest.Load() {
		return nil
	}

	flushed, err := db.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-flushed:
		return nil
	case <-time.After(manifestTimeout):
		return errors.New("timed out waiting for the disk")
	}
}

func writeCheckpoint(db *pebble.DB, dir string) (err error) {
	// Pebble panics when it cannot sync the directory. It holds no lock then.
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("cannot write to %s: %v", dir, r)
		}
	}()
	return db.Checkpoint(dir)
}

func (e *engine) checkpointDir() string { return e.opts.FS.PathJoin(e.opts.Dir, checkpointDir) }

func (e *engine) removeCheckpoint() error { return e.opts.FS.RemoveAll(e.checkpointDir()) }

// checkpointFS is the file system that Pebble sees. It corrects two things about Pebble's checkpoints:
//
//   - Pebble writes a checkpoint through the database's file system, where an error cuts the database off. So the
//     checkpoint's directory bypasses [guardedFS], and an error there fails only the checkpoint.
//   - Pebble copies the whole write-ahead log while it is being written. That file is longer than its records, so a
//     copy could have a hole before newer records, which Pebble takes for damage. So a reader of a
//     write-ahead log gets only the bytes that were written when it opened the file.
type checkpointFS struct {
	vfs.FS // guarded
	plain  vfs.FS
	dir    string

	wals sync.Map // by name, an *atomic.Int64 with the bytes that were written to a write-ahead log
}

// Unwrap lets Pebble find the file system below.
func (c *checkpointFS) Unwrap() vfs.FS { return c.FS }

func (c *checkpointFS) isInCheckpoint(name string) bool { return strings.HasPrefix(name, c.dir) }

// of returns the file system for a name.
func (c *checkpointFS) of(name string) vfs.FS {
	if c.isInCheckpoint(name) {
		return c.plain
	}
	return c.FS
}

func (c *checkpointFS) Link(from, to string) error            { return c.of(to).Link(from, to) }
func (c *checkpointFS) Rename(from, to string) error          { return c.of(to).Rename(from, to) }
func (c *checkpointFS) RemoveAll(name string) error           { return c.of(name).RemoveAll(name) }
func (c *checkpointFS) OpenDir(name string) (vfs.File, error) { return c.of(name).OpenDir(name) }

func (c *checkpointFS) Remove(name string) error {
	c.wals.Delete(name)
	return c.of(name).Remove(name)
}

func (c *checkpointFS) MkdirAll(name string, mode os.FileMode) error {
	return c.of(name).MkdirAll(name, mode)
}

func (c *checkpointFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if !c.isInCheckpoint(name) {
		f, err := c.FS.Create(name, category)
		return c.measure(name, f), err
	}

	// On a file system without hard links, Pebble copies the whole log.
	if free, known := disk.Free(c.plain, c.dir); known && free < checkpointRoom {
		return nil, &disk.FullError{Dir: c.dir, Free: free, Need: checkpointRoom, For: "a checkpoint of the log"}
	}
	return c.plain.Create(name, category)
}

func (c *checkpointFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	c.wals.Delete(from)
	f, err := c.FS.ReuseForWrite(from, to, category)
	return c.measure(to, f), err
}

// measure counts the bytes that are written to a new file, if that is a write-ahead log. f may be nil.
func (c *checkpointFS) measure(name string, f vfs.File) vfs.File {
	if f == nil || !strings.HasSuffix(name, ".log") {
		return f
	}

	wal := &measuredFile{File: f}
	c.wals.Store(name, &wal.written)
	return wal
}

func (c *checkpointFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := c.FS.Open(name, options...)
	if written, isWAL := c.wals.Load(name); err == nil && isWAL {
		return &limitedFile{File: f, rest: io.LimitReader(f, written.(*atomic.Int64).Load())}, nil
	}
	return f, err
}

// measuredFile is written from its beginning on.
type measuredFile struct {
	vfs.File
	written atomic.Int64
}

func (f *measuredFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.written.Add(int64(n))
	return n, err
}

type limitedFile struct {
	vfs.File
	rest io.Reader
}

func (f *limitedFile) Read(p []byte) (int, error) { return f.rest.Read(p) }
