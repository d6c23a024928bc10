package storage

import (
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/pace"
)

// Pebble ends the process when it can't finish a file of values or change to the
// next write-ahead log, and when it can't finish opening a database after it has
// flushed what it replayed. So errors on files other than tables and tables of
// contents end the life of the database instead: it is cut off from the disk,
// which freezes the disk as a crash would, and goes on without knowing. Nobody is
// told of success after that, and the database is opened anew.

// Create makes a file. Only those return errors that Pebble can do without.
func (g *guardedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := vfs.File(nil), g.room(name, category)
	if err == nil {
		f, err = g.FS.Create(name, category)
	}
	if err == nil && category == pace.Flush {
		f = g.pace.File(f)
	}
	switch base := g.FS.PathBase(name); {
	case strings.HasPrefix(base, "MANIFEST-") && err == nil:
		return disk.Ahead(f), nil
	case strings.HasSuffix(base, ".sst"), strings.HasPrefix(base, "MANIFEST-"):
		return f, err
	case strings.HasSuffix(base, ".blob") && err != nil:
		return nil, err
	}
	if strings.HasSuffix(name, ".log") {
		g.pace.MemtableFull()
	}
	return g.quiet(f, err), nil
}

// Rename is for the file that lists the options.
func (g *guardedFS) Rename(from, to string) error {
	if err := g.FS.Rename(from, to); err != nil {
		g.cut(err)
	}
	return nil
}

// quiet returns a file that never fails; one that could not be opened takes
// everything and keeps nothing.
func (g *guardedFS) quiet(f vfs.File, err error) vfs.File {
	if err != nil {
		g.cut(err)
		return &quietFile{File: vfs.NewMemFile(nil), fs: g, absent: true}
	}
	return &quietFile{File: f, fs: g}
}

// quietFile cuts the database off from the disk at the first error and returns
// none.
type quietFile struct {
	vfs.File
	fs     *guardedFS
	absent bool // File is empty and for reading only
}

// run does something with the file, if there is one.
func (f *quietFile) run(do func() error) {
	if f.absent {
		return
	}
	if err := do(); err != nil {
		f.fs.cut(err)
	}
}

func (f *quietFile) Write(p []byte) (int, error) {
	f.run(func() error { _, err := f.File.Write(p); return err })
	return len(p), nil
}

func (f *quietFile) WriteAt(p []byte, off int64) (int, error) {
	f.run(func() error { _, err := f.File.WriteAt(p, off); return err })
	return len(p), nil
}

// Preallocate is for write-ahead logs alone, and no error of it matters: a write
// says whether there is room. The file gets as long as its room is, so that a sync
// of what is written there has no metadata to write, which is a third of its time;
// Pebble reads the zeros behind the last record as the end.
func (f *quietFile) Preallocate(offset, length int64) error {
	if f.absent || f.File.Preallocate(offset, length) != nil {
		return nil
	}
	lengthen(f.File.Fd(), offset, length)
	return nil
}

func (f *quietFile) Sync() error {
	f.run(f.File.Sync)
	return nil
}

func (f *quietFile) SyncData() error {
	f.run(f.File.SyncData)
	return nil
}

func (f *quietFile) SyncTo(length int64) (fullSync bool, err error) {
	f.run(func() (err error) { fullSync, err = f.File.SyncTo(length); return err })
	return fullSync, nil
}

func (f *quietFile) Close() error {
	f.run(f.File.Close)
	return nil
}
