//go:build !unix

package listen

// openFiles returns 0: the system sets no limit.
func openFiles() uint64 { return 0 }

func isFileLimit(error) bool { return false }
