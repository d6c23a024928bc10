package storage

import (
	"errors"
	"io"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// mountedFS lets a log be read where nothing can be written, such as on a snapshot
// that is mounted for reading: its lock can't be taken there, and need not be, as
// no process that uses the same mount could change the log.
type mountedFS struct{ vfs.FS }

func (m mountedFS) Lock(name string) (io.Closer, error) {
	lock, err := m.FS.Lock(name)
	if errors.Is(err, syscall.EROFS) {
		return io.NopCloser(nil), nil
	}
	return lock, err
}
