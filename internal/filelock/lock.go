package filelock

import (
	"errors"
	"os"
)

// Mode says whether several holders can have a lock at the same time.
type Mode int

// An exclusive lock conflicts with every other lock. Shared locks do not conflict with each other.
const (
	Exclusive Mode = iota
	Shared
)

// ErrLocked means that another open file holds a conflicting lock.
var ErrLocked = errors.New("the file is locked")

// Try locks f. It returns ErrLocked if another open file holds a conflicting lock.
func Try(f *os.File, mode Mode) error { return try(f, mode, 0) }

// TryAt is like Try, for a file that other processes read while it is locked. Windows locks one byte
// and makes that byte unreadable, so offset must lie beyond the content. All users of a file must
// pass the same offset, including earlier releases. Unix ignores the offset.
func TryAt(f *os.File, mode Mode, offset uint32) error { return try(f, mode, offset) }

// Release unlocks and closes f. Closing alone may leave the lock in place for a moment, because a child process
// that is being started has a copy of each open file.
func Release(f *os.File) error {
	unlock(f)
	return f.Close()
}
