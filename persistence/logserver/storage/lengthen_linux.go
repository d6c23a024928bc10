package storage

import "golang.org/x/sys/unix"

// lengthen makes a file reach to the end of length bytes at offset, if it does not
// yet, and leaves what is there. Where it can't, syncs take longer.
func lengthen(fd uintptr, offset, length int64) {
	_ = unix.Fallocate(int(fd), 0, offset, length)
}
