//go:build unix

package listen

import (
	"errors"
	"math"

	"golang.org/x/sys/unix"
)

// openFiles returns how many files the process may have open, 0 for no limit.
func openFiles() uint64 {
	var l unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &l) != nil || l.Cur >= math.MaxInt64 {
		return 0
	}
	return l.Cur
}

func isFileLimit(err error) bool { return errors.Is(err, unix.EMFILE) || errors.Is(err, unix.ENFILE) }
