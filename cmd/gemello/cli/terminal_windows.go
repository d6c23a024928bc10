package cli

import (
	"os"

	"golang.org/x/sys/windows"
)

// windowColumns returns the width of the terminal that a file is, or 0 if it is none.
func windowColumns(f *os.File) int {
	var info windows.ConsoleScreenBufferInfo
	if windows.GetConsoleScreenBufferInfo(windows.Handle(f.Fd()), &info) != nil {
		return 0
	}
	return int(info.Window.Right-info.Window.Left) + 1
}
