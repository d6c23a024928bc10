package disk

import (
	"errors"
	"fmt"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ErrGone is what a GoneError is.
var ErrGone = errors.New("the data directory no longer exists")

// GoneError says that a directory which is in use was deleted, emptied, replaced
// or unmounted: what is written to it would be lost.
type GoneError struct{ Dir string }

func (e *GoneError) Error() string {
	return fmt.Sprintf("the directory %s was deleted, replaced or unmounted while in use, so writing has stopped; "+
		"put the directory back, or stop this process, restore a backup and start it again", e.Dir)
}

// Is implements errors.Is for ErrGone.
func (e *GoneError) Is(target error) bool { return target == ErrGone }

// Home remembers a file of a directory, by which it knows the directory again.
type Home struct {
	fs   vfs.FS
	dir  string
	file string
	was  os.FileInfo // nil: a file system that only tells what there is
}

// NewHome remembers the file, which lies in dir or below. A nil fs is the disk.
func NewHome(fs vfs.FS, dir, file string) (*Home, error) {
	if fs == nil {
		fs = vfs.Default
	}
	h := &Home{fs: fs, dir: dir, file: file}
	if vfs.Root(fs) == vfs.Default {
		var err error
		if h.was, err = os.Stat(file); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// Check returns a GoneError when the file is not there any more or is another one.
// Any other reason not to see it, such as too many open files, says nothing.
func (h *Home) Check() error {
	if h.was == nil {
		if _, err := h.fs.Stat(h.file); errors.Is(err, os.ErrNotExist) {
			return &GoneError{h.dir}
		}
		return nil
	}
	is, err := os.Stat(h.file)
	if errors.Is(err, os.ErrNotExist) || err == nil && !os.SameFile(h.was, is) {
		return &GoneError{h.dir}
	}
	return nil
}
