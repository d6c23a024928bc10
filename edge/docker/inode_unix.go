//go:build unix

package docker

import "syscall"

// inode returns the inode number of a file, or 0 if the file does not exist.
func inode(path string) uint64 {
	var stat syscall.Stat_t
	if syscall.Stat(path, &stat) != nil {
		return 0
	}
	return stat.Ino
}
