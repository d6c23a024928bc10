package storage

import (
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/pace"
)

const (
	// fullDiskPause slows down whoever meets a full disk: Pebble tries a failed
	// flush or compaction again at once, for as long as it fails.
	fullDiskPause = 50 * time.Millisecond
	// compactionRoom is the free room below which compactions write nothing: what a
	// failed one leaves is removed by the next opening, which needs room itself.
	compactionRoom = 16 << 20
)

// guardedFS is the file system as one opening of the database sees it. Once it
// is cut nothing is changed on the disk through it any more.
//
// What a full disk does depends on who writes:
//
//   - While the database is being opened, which Pebble can neither give up nor end
//     with an error, the writer waits until there is room.
//   - Of an open database a flush or a compaction gets the error and is tried
//     again. What can't be tried again cuts the database off, and it is opened anew.
//
// To wait in an open database, too, would hold up commits, whose senders are to be
// told; to return the error to an opening makes it spin for as long as the disk is
// full, and fail for good where the table of contents is written.
type guardedFS struct {
	vfs.FS
	isCut   atomic.Bool
	cause   atomic.Pointer[error] // why it was cut, where that is known
	failing nodetime.Since        // the last flush failed
	failed  chan struct{}         // gets a token when cut
	barrier errorfs.Injector
	pace    *pace.Scheduler

	inUse   atomic.Bool  // the database is open
	waiting atomic.Int32 // writers of an opening that wait for room
	lacked  atomic.Bool  // one has

	newestWAL   atomic.Uint64 // the number of the last write-ahead log that the database has created
	hasManifest atomic.Bool   // the database has created a MANIFEST

	isLeft      atomic.Bool   // nobody waits for the database any more
	troubled    chan struct{} // closed when background work has failed once, or waits
	troubleOnce sync.Once
}

func newGuardedFS(inner vfs.FS, failed chan struct{}) *guardedFS {
	g := &guardedFS{failed: failed, troubled: make(chan struct{}), pace: pace.NewScheduler()}
	g.barrier = errorfs.InjectorFunc(func(op errorfs.Op) error {
		if !g.isCut.Load() || op.Kind.ReadOrWrite() != errorfs.OpIsWrite {
			return nil
		}
		if g.isLeft.Load() {
			park()
		}
		if op.Kind == errorfs.OpCreate {
			time.Sleep(fullDiskPause) // a flush or a compaction, which begins again at once
		}
		return g.err()
	})
	g.FS = errorfs.Wrap(disk.Patient(inner, g.hold), g.barrier)
	return g
}

// hold holds up a writer that found no room, and says whether it is to try again.
func (g *guardedFS) hold(string) bool {
	opening := !g.inUse.Load()
	if opening {
		g.lacked.Store(true)
		g.waiting.Add(1)
		defer g.waiting.Add(-1)
	}
	g.backgroundError(nil) // last: whoever hears of it asks at once what is wrong
	time.Sleep(fullDiskPause)
	return opening && !g.isCut.Load()
}

// park holds a goroutine of a database that was left behind, which would try
// for ever what can't succeed any more.
func park() { select {} }

// room refuses a compaction's file on a disk that is nearly full.
func (g *guardedFS) room(name string, category vfs.DiskWriteCategory) error {
	if !holdsRecords(name) || category == pace.Flush || !g.inUse.Load() {
		return nil
	}
	if free, ok := disk.Free(g, g.PathDir(name)); ok && free < compactionRoom {
		time.Sleep(fullDiskPause)
		return syscall.ENOSPC
	}
	return nil
}

// ReuseForWrite is for old files of the write-ahead log, which package errorfs
// hands out as they are.
func (g *guardedFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.ReuseForWrite(oldname, newname, category)
	if err == nil {
		f = errorfs.WrapFile(f, g.barrier)
	}
	g.pace.MemtableFull()
	return g.quiet(f, err), nil
}

// Open shows an opening database an empty file of options. That file has no checksum and says only what
// pebbleOptions says, and each opening writes it anew, so its damage must not keep the log closed.
func (g *guardedFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := g.FS.Open(name, o...)
	if err == nil && !g.inUse.Load() && strings.HasPrefix(g.PathBase(name), optionsPrefix) {
		f = &startFile{File: f}
	}
	return f, err
}

// OpenDir is for the syncs of names: Pebble panics in the background when the
// name of a new table of contents can't be synced. A database that is cut off at
// that moment leaves the old or the new one, and both are right.
func (g *guardedFS) OpenDir(name string) (vfs.File, error) {
	f, err := g.FS.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return &dirFile{File: f, fs: g}, nil
}

type dirFile struct {
	vfs.File
	fs *guardedFS
}

func (f *dirFile) Sync() error {
	if err := f.File.Sync(); err != nil {
		f.fs.cut(err)
	}
	return nil
}

// Unwrap lets Pebble find the file system below.
func (g *guardedFS) Unwrap() vfs.FS { return g.FS }

// cut reports whether it was this call that did it.
func (g *guardedFS) cut(why error) bool {
	// The cause is there before anybody can ask for it.
	g.cause.CompareAndSwap(nil, &why)
	if g.isCut.Swap(true) {
		return false
	}
	select {
	case g.failed <- struct{}{}:
	default:
	}
	return true
}

// err is why the database was cut off, or can't be opened yet.
func (g *guardedFS) err() error {
	if why := g.cause.Load(); why != nil && *why != nil {
		return &cutError{*why}
	}
	if g.lacked.Load() {
		return &cutError{syscall.ENOSPC}
	}
	return errCut
}

// cutError is errCut with its cause.
type cutError struct{ why error }

func (e *cutError) Error() string   { return e.why.Error() }
func (e *cutError) Unwrap() []error { return []error{errCut, e.why} }

// leave cuts the database off for good: nobody waits for it any more.
func (g *guardedFS) leave() {
	g.isLeft.Store(true)
	g.cut(nil)
}

func (g *guardedFS) backgroundError(error) {
	g.troubleOnce.Do(func() { close(g.troubled) })
}

// Lock does nothing: engine holds the lock of the directory, over all openings.
func (g *guardedFS) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// flushed notes how a flush went. A compaction that fails is no reason to
// refuse records: it is tried again, and what it would have saved is room.
func (g *guardedFS) flushed(err error) {
	g.pace.FlushEnds()
	// Pebble calls it an error, which it does not export, when a memtable had
	// nothing to write.
	if err != nil && !strings.HasSuffix(err.Error(), "empty table") {
		g.failing.Begin()
		return
	}
	g.failing.End()
}

// flushPatience is for how long a failed flush counts. On a full disk Pebble
// tries a flush that it needs all the time; one that it does not need yet waits
// for more records.
const flushPatience = time.Second

func (g *guardedFS) flushes() bool {
	lasts, failed := g.failing.Lasts()
	return !failed || lasts > flushPatience
}
