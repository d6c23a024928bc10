//go:build unix

package cli

import (
	"os"

	"golang.org/x/sys/unix"
)

// windowColumns returns the width of the terminal that a file is, or 0 if it is none.
func windowColumns(f *os.File) int {
	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0
	}
	return int(size.Col)
}
