package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/persistence/disk"
)

// contentsDir is Pebble's directory inside Options.Dir.
const contentsDir = "db"

// engineFormat fixes the format of Pebble's files: an upgrade of the library
// alone must not make a log unreadable for the version before.
const engineFormat = pebble.FormatValueSeparation

const (
	// memTableBytes is the size of a memtable: what a start after a kill has to
	// replay is at most memTables of them.
	memTableBytes = 8 << 20
	memTables     = 4
	// separateBytes is the size from which a value goes to a blob file, which
	// compactions do not copy.
	separateBytes = 1 << 10
)

// errCut is what a database that was cut off from its disk gets on writing.
var errCut = errors.New("the log's database has stopped using the disk after an earlier failure")

// engine is the Pebble database, which is opened anew after a failure.
type engine struct {
	opts Options
	lock *pebble.Lock
	home *disk.Home
	// offline is set for the tools of a stopped log.
	offline bool
	accepts losses

	// mu is held for reading while db is used and for writing while it is
	// replaced; iterators are short.
	mu       sync.RWMutex
	db       *pebble.DB // nil: it could not be opened
	fs       *guardedFS
	readOnly bool
	spare    spareBatches // of db

	// failed holds a token after the database was cut off.
	failed chan struct{}

	damage  atomic.Pointer[DamageError] // the first that was met; nil: none
	thrifty atomic.Bool                 // see reclaim
}

// newEngine locks the directory. The database is not open yet.
func newEngine(o Options) (*engine, error) {
	dir := o.FS.PathJoin(o.Dir, contentsDir)
	if err := makeDir(o.FS, dir); err != nil {
		return nil, fmt.Errorf("cannot create the log directory: %w", err)
	}
	lock, err := pebble.LockDirectory(dir, o.FS)
	if err != nil {
		return nil, fmt.Errorf("cannot lock the log in %s; another process may have it open: %w", o.Dir, err)
	}
	home, err := disk.NewHome(o.FS, o.Dir, o.FS.PathJoin(dir, "LOCK"))
	if errors.Is(err, os.ErrNotExist) { // on a read-only mount none is made
		home, err = disk.NewHome(o.FS, o.Dir, dir)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot check the lock file of the log in %s: %w", o.Dir, err), lock.Close())
	}

	e := &engine{opts: o, lock: lock, home: home, failed: make(chan struct{}, 1)}
	_ = e.removeCheckpoint() // of a process that was killed; the next checkpoint tries again
	return e, nil
}

// makeDir makes a directory with its parents so that a crash leaves all of their
// names.
func makeDir(fs vfs.FS, dir string) error {
	var missing []string
	for d := dir; ; d = fs.PathDir(d) {
		if _, err := fs.Stat(d); err == nil || d == fs.PathDir(d) {
			break
		}
		missing = append(missing, d)
	}
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, d := range missing {
		parent, err := fs.OpenDir(fs.PathDir(d))
		if err != nil {
			return err
		}
		if err := errors.Join(parent.Sync(), parent.Close()); err != nil {
			return err
		}
	}
	return nil
}

// attempt is an opening under way. It takes as long as the disk is full: Pebble
// writes what it replays, and tries until it succeeds.
type attempt struct {
	fs   *guardedFS
	done chan opened
}

type opened struct {
	db  *pebble.DB
	err error
}

// try begins to open the database for writing. One that is open for reading
// only may stay open meanwhile.
func (e *engine) try() *attempt {
	a := &attempt{fs: newGuardedFS(e.opts.FS, e.failed), done: make(chan opened, 1)}
	go func() {
		db, err := e.openWith(a.fs, false)
		a.done <- opened{db, err}
	}()
	return a
}

func (e *engine) openWith(fs *guardedFS, readOnly bool) (*pebble.DB, error) {
	if err := e.home.Check(); err != nil {
		return nil, err // nothing is made in its place
	}
	if err := e.checkFiles(); err != nil {
		return nil, fmt.Errorf("cannot open the log in %s: %w", e.opts.Dir, err)
	}

	db, err := e.openUnchecked(fs, readOnly)
	if err != nil {
		return nil, fmt.Errorf("cannot open the log in %s: %w", e.opts.Dir, err)
	}
	return db, nil
}

func (e *engine) openUnchecked(fs *guardedFS, readOnly bool) (db *pebble.DB, err error) {
	o := e.pebbleOptions(fs, readOnly)
	defer o.Cache.Unref()
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("the log's database panicked: %v", r)
		}
		if err != nil {
			fs.cut(err)
		}
	}()
	gate := newCompactionGate(fs.pace)
	o.Experimental.CompactionScheduler = gate
	db, err = pebble.Open(e.dir(), o)
	if err == nil && fs.isCut.Load() {
		// It knows nothing of what became of its write-ahead log.
		return nil, errors.Join(fs.err(), closeQuietly(db))
	}
	if err == nil {
		fs.inUse.Store(true)
		gate.open()
	}
	return db, err
}

// install makes a database the one in use and closes the one before.
func (e *engine) install(db *pebble.DB, fs *guardedFS, readOnly bool) error {
	e.mu.Lock()
	old := e.db
	e.db, e.fs, e.readOnly, e.spare = db, fs, readOnly, newSpareBatches()
	e.mu.Unlock()
	if old == nil {
		return nil
	}
	return closeQuietly(old)
}

// open opens the database and waits for it; for reading only it needs no room.
func (e *engine) open(readOnly bool) error {
	fs := newGuardedFS(e.opts.FS, e.failed)
	db, err := e.openWith(fs, readOnly)
	if err != nil {
		return err
	}
	return e.install(db, fs, readOnly)
}

// closePatience is how long Close waits for an opening that the disk holds up.
const closePatience = 5 * time.Second

// giveUp ends an opening. One that does not end is cut off and left behind: it
// can't be told to stop.
func (a *attempt) giveUp(patience time.Duration) error {
	if a == nil {
		return nil
	}
	if a.fs.waiting.Load() > 0 {
		patience = 0 // for room
	}
	t := time.NewTimer(patience)
	defer t.Stop()
	select {
	case o := <-a.done:
		if o.db != nil {
			return closeQuietly(o.db)
		}
		return nil
	case <-t.C:
		a.fs.leave()
		return fmt.Errorf("cannot close the log cleanly: timed out waiting for the disk")
	}
}

func (e *engine) dir() string { return e.opts.FS.PathJoin(e.opts.Dir, contentsDir) }

// shut closes the database for good or before it is opened again. One that
// panicked inside a commit holds locks of its own for ever and is left behind,
// cut off from the disk.
func (e *engine) shut(abandon bool) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	db := e.db
	e.db = nil
	select {
	case <-e.failed:
	default:
	}
	if db == nil || abandon {
		if e.fs != nil {
			e.fs.cut(nil)
		}
		return nil
	}

	err := closeQuietly(db)
	if err == nil && !e.readOnly {
		e.noteWAL(e.fs, true)
	}
	return err
}

// closeQuietly turns a panic of Close, which follows broken invariants after a
// failed write, into an error.
func closeQuietly(db *pebble.DB) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("cannot close the log's database: %v", r)
		}
	}()
	return db.Close()
}

// close releases the directory.
func (e *engine) close() error {
	return errors.Join(e.shut(false), e.lock.Close())
}

// errNoDatabase means that the database could not be opened again yet.
var errNoDatabase = errors.New("the log's database is not open, because the log is closing or recovering from a disk failure")

// view calls f with the database.
func (e *engine) view(f func(*pebble.DB) error) error {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if e.db == nil {
		return errNoDatabase
	}
	return f(e.db)
}

func (e *engine) pebbleOptions(fs *guardedFS, readOnly bool) *pebble.Options {
	cache := pebble.NewCache(e.opts.CacheBytes)
	blobs := &blobFS{FS: fs, e: e}
	o := &pebble.Options{
		FS:                          &checkpointFS{FS: blobs, plain: e.opts.FS, dir: e.checkpointDir()},
		ReadOnly:                    readOnly,
		Cache:                       cache,
		FormatMajorVersion:          engineFormat,
		MemTableSize:                memTableBytes,
		MemTableStopWritesThreshold: memTables,
		L0CompactionThreshold:       4,
		L0CompactionFileThreshold:   64,
		L0StopWritesThreshold:       256,
		LBaseMaxBytes:               64 << 20,
		MaxOpenFiles:                500,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 2 },
		FlushDelayDeleteRange:       10 * time.Second,
		Logger:                      engineLogger{log: e.opts.Logger, fs: fs},
		EventListener: &pebble.EventListener{
			BackgroundError: fs.backgroundError,
			FlushBegin:      func(pebble.FlushInfo) { fs.pace.FlushBegins() },
			FlushEnd:        func(i pebble.FlushInfo) { fs.flushed(i.Err) },
			DataCorruption: func(i pebble.DataCorruptionInfo) {
				e.damaged(i.Path, i.Details)
			},
			BlobFileRewriteBegin: func(i pebble.BlobFileRewriteInfo) { blobs.rewritten.Store(uint64(i.Input.DiskFileNum)) },
			ManifestCreated:      func(i pebble.ManifestCreateInfo) { fs.hasManifest.CompareAndSwap(false, i.Err == nil) },
			WALCreated: func(i pebble.WALCreateInfo) {
				if i.Err == nil {
					fs.newestWAL.Store(uint64(i.FileNum))
					e.noteWAL(fs, false)
				}
			},
		},
	}
	if e.offline {
		// Background work on a damaged table fails and begins again for ever, and commits would wait for it.
		o.DisableAutomaticCompactions, o.DisableTableStats, o.L0StopWritesThreshold = true, true, math.MaxInt32
	}
	// Separated values are kept as they came: whoever sends batches knows whether
	// they are worth compressing, and each reader would pay for undoing it. The
	// name is that of the profile for all else, as the database's options must
	// name one that Pebble knows.
	compression := *block.SnappyCompression
	compression.ValueBlocks = block.NoCompression.ValueBlocks
	o.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.UniformDBCompressionSettings(&compression) })
	o.Experimental.ValueSeparationPolicy = func() pebble.ValueSeparationPolicy {
		garbage := usualGarbage
		switch {
		case blobs.stopsRewrites.Load():
			garbage = 1
		case e.thrifty.Load():
			garbage = thriftyGarbage
		}
		// Files have no minimum age for a rewrite, because an idle Pebble never looks at them again.
		return pebble.ValueSeparationPolicy{
			Enabled:               true,
			MinimumSize:           separateBytes,
			MaxBlobReferenceDepth: 100,
			TargetGarbageRatio:    garbage,
		}
	}
	return o
}

// isUnborn reports whether the directory holds nothing that was ever
// acknowledged. Pebble writes its first files before it syncs their names, so a
// crash may leave some of them that it can't open again.
func (e *engine) isUnborn() bool {
	names, err := e.opts.FS.List(e.dir())
	if err != nil {
		return false
	}
	for _, n := range names {
		if holdsRecords(n) || strings.HasPrefix(n, optionsPrefix) { // an opening writes its options last
			return false
		}
		if strings.HasSuffix(n, ".log") {
			info, err := e.opts.FS.Stat(e.opts.FS.PathJoin(e.dir(), n))
			if err != nil || info.Size() > 0 {
				return false
			}
		}
	}
	return true
}

// clear removes what an unborn database left behind.
func (e *engine) clear() error {
	names, err := e.opts.FS.List(e.dir())
	if err != nil {
		return err
	}
	for _, n := range names {
		if n == "LOCK" {
			continue
		}
		if err := e.opts.FS.RemoveAll(e.opts.FS.PathJoin(e.dir(), n)); err != nil {
			return err
		}
	}
	return nil
}

// engineLogger passes on what Pebble reports as an error; its informational
// lines are about single files.
type engineLogger struct {
	log *slog.Logger
	fs  *guardedFS
}

func (engineLogger) Infof(string, ...any) {}

func (l engineLogger) Errorf(format string, args ...any) {
	l.log.Warn("the log's storage engine reported an error; check the disk if this repeats", "msg", fmt.Sprintf(format, args...))
}

// Fatalf is called when Pebble can't go on. The process can: the database is
// cut off from the disk, before an error path below deletes files which a
// half-written table of contents may name, and is opened again.
//
// Pebble tries again at once, for as long as the database is open; that is said once
// and slowed down.
func (l engineLogger) Fatalf(format string, args ...any) {
	msg := fmt.Sprintf(format, args...)
	if !l.fs.cut(errors.New(msg)) {
		time.Sleep(fullDiskPause)
		return
	}
	l.log.Error("the log's storage engine failed; reopening the log", "msg", msg)
}
