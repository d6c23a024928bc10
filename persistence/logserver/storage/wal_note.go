package storage

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const walNotePrefix = "NEWEST-WAL-"

// walNote says what none of Pebble's files says: that a write-ahead log was created, and perhaps that it was closed.
// It is stored as the name of an empty file.
//
// A note is made when its statement is durable, and a later state never contradicts it. So a note needs no sync, and
// one that is stale or missing only proves less.
type walNote struct {
	number   uint64
	isClosed bool
}

func (n walNote) name() string {
	if n.isClosed {
		return fmt.Sprintf("%s%06d.closed", walNotePrefix, n.number)
	}
	return fmt.Sprintf("%s%06d.open", walNotePrefix, n.number)
}

// newestWALNote returns the latest note among the names of a directory, or the zero value.
func newestWALNote(names []string) (newest walNote) {
	for _, name := range names {
		n := walNote{number: fileNumber(name), isClosed: strings.HasSuffix(name, ".closed")}
		isLater := n.number > newest.number || (n.number == newest.number && n.isClosed)
		if name == n.name() && isLater {
			newest = n
		}
	}
	return newest
}

// noteWAL replaces the note by one about the newest write-ahead log of a database. A failure leaves the earlier note.
func (e *engine) noteWAL(fs *guardedFS, isClosed bool) {
	// A database that is cut off does not know what is on the disk, and a replaced directory may hold another log.
	if fs.isCut.Load() || e.home.Check() != nil {
		return
	}

	name := walNote{number: fs.newestWAL.Load(), isClosed: isClosed}.name()
	if createEmpty(e.opts.FS, e.opts.FS.PathJoin(e.dir(), name)) == nil {
		_ = removeWALNotes(e.opts.FS, e.dir(), name)
	}
}

func removeWALNotes(fs vfs.FS, dir, except string) error {
	names, err := fs.List(dir)
	for _, name := range names {
		if strings.HasPrefix(name, walNotePrefix) && name != except {
			err = errors.Join(err, fs.Remove(fs.PathJoin(dir, name)))
		}
	}
	return err
}

func createEmpty(fs vfs.FS, path string) error {
	f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	return f.Close()
}
