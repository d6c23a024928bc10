//go:build !unix

package datadir

import "os"

// directoryID knows no name of a directory but its path.
func directoryID(string) string { return "" }

// isHeld can't tell.
func isHeld(string) bool { return false }

// claimFile needs do nothing: a file that a process has open can't be removed.
func claimFile(*os.File) bool { return true }
