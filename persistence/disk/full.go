package disk

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ErrFull is what a FullError is.
var ErrFull = errors.New("the disk is full")

// FullError says that a disk has less room than something needs.
type FullError struct {
	Dir  string // that is on the disk
	Free int64  // bytes; -1: not known
	Need int64
	For  string // what needs it: "new records"
}

func (e *FullError) Error() string {
	if e.Free >= e.Need && e.Free > 0 {
		return fmt.Sprintf("the disk that holds %s accepts no more files although %s are free; its inodes (df -i) or a quota are used up; remove files (no restart is needed)", e.Dir, Size(e.Free))
	}
	free := "nothing"
	if e.Free >= 0 {
		free = Size(e.Free)
	}
	return fmt.Sprintf("the disk that holds %s is full: %s free, %s needed for %s; free some space (no restart is needed)", e.Dir, free, Size(e.Need), e.For)
}

// Is implements errors.Is for ErrFull.
func (e *FullError) Is(target error) bool { return target == ErrFull }

// Size writes a number of bytes as people do.
func Size(n int64) string {
	const mi = 1 << 20
	switch {
	case n < mi:
		return fmt.Sprintf("%d KiB", n>>10)
	case n < 1<<30:
		return fmt.Sprintf("%d MiB", n/mi)
	}
	return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
}

// Free returns how many bytes are free at dir; false where the file system can't
// tell. A nil fs is the disk.
func Free(fs vfs.FS, dir string) (int64, bool) {
	free, _, ok := Usage(fs, dir)
	return free, ok
}

// Usage is like [Free], but also returns the size of the file system.
func Usage(fs vfs.FS, dir string) (free, size int64, ok bool) {
	if fs == nil {
		fs = vfs.Default
	}
	u, err := fs.GetDiskUsage(dir)
	if err != nil {
		return -1, -1, false
	}
	return int64(min(u.AvailBytes, 1<<62)), int64(min(u.TotalBytes, 1<<62)), true
}
