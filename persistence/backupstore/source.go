package backupstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

// Check compares the content of a file with the checksums that the file has itself, or that the hub has stored for it.
type Check func(content io.ReaderAt, size int64) error

// Source is a file that goes into a backup.
type Source struct {
	Name string // in the restored data directory, with slashes; that of a folder ends with one
	// Size and Modified tell whether the file has changed since the previous backup. If Modified is zero, it has.
	Size     int64
	Modified time.Time
	// Open returns the content, which must not change while the file is open.
	Open func(context.Context) (destination.File, error)
	// Check is nil if the file has no checksums.
	Check Check

	// Secret files are sealed. They must be small.
	Secret bool
	// MayVanish leaves the file out if it no longer exists, as an upload that its owner has deleted.
	MayVanish bool
	// IsNeeded says that nobody should have deleted such a file, so the list notes that it is missing.
	IsNeeded bool
}

// FromStore returns the source for a file of a store.
func FromStore(name string, store destination.Store, f destination.Info) Source {
	return Source{
		Name: name, Size: f.Size, Modified: f.Modified,
		Open: func(ctx context.Context) (destination.File, error) { return store.Open(ctx, f.Name) },
	}
}

// FromMemory returns the source for some bytes.
func FromMemory(name string, content []byte) Source {
	return Source{
		Name: name, Size: int64(len(content)),
		Open: func(context.Context) (destination.File, error) { return memoryFile{bytes.NewReader(content)}, nil },
	}
}

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

// watchedFile is an open file that remembers a read that has failed. Its reads end with the context of [watch].
type watchedFile struct {
	destination.File
	failure atomic.Pointer[error]
	close   func() error
}

// watch opens a file.
func watch(ctx context.Context, open func(context.Context) (destination.File, error)) (*watchedFile, error) {
	f, err := open(ctx)
	if err != nil {
		return nil, err
	}

	closeOnce := sync.OnceValue(f.Close)
	stop := context.AfterFunc(ctx, func() { _ = closeOnce() }) // the file is only read
	return &watchedFile{File: f, close: func() error {
		stop()
		return closeOnce()
	}}, nil
}

func (f *watchedFile) Close() error { return f.close() }

func (f *watchedFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(p, offset)
	isWithin := offset >= 0 && offset <= f.Size()-int64(len(p))
	if n < len(p) && isWithin {
		f.failure.Store(&err)
	}
	return n, err
}

// hasBadSector reports whether the disk has failed to read a part of the file.
func (f *watchedFile) hasBadSector() bool {
	failure := f.failure.Load()
	return failure != nil && errors.Is(*failure, syscall.EIO)
}

// findDamage returns what a check, which may be nil, finds wrong with the file. A read that fails is no sign of damage,
// and is returned as err.
func (f *watchedFile) findDamage(check Check) (damage, err error) {
	if check == nil {
		return nil, nil
	}

	damage = check(f, f.Size())
	if failure := f.failure.Load(); failure != nil {
		return nil, *failure
	}
	return damage, nil
}

// copyBytes is the most that one read takes. In a bucket, each read is a request.
const copyBytes = 4 << 20

// copyFile writes a whole file to w, piece by piece. It calls proceed before each piece.
func copyFile(w io.Writer, f destination.File, buffer []byte, proceed func() error) error {
	for at := int64(0); at < f.Size(); {
		if err := proceed(); err != nil {
			return err
		}

		piece := buffer[:min(f.Size()-at, int64(len(buffer)))]
		if n, err := f.ReadAt(piece, at); n < len(piece) {
			return err
		}
		if _, err := w.Write(piece); err != nil {
			return err
		}
		at += int64(len(piece))
	}
	return nil
}
