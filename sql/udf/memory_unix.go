//go:build unix

package udf

import "golang.org/x/sys/unix"

// mapMemory reserves memory outside Go's heap. Pages take physical memory once they are written.
func mapMemory(size int) ([]byte, error) {
	return unix.Mmap(-1, 0, size, readWrite, unix.MAP_PRIVATE|unix.MAP_ANON)
}

const (
	noAccess  = unix.PROT_NONE
	readOnly  = unix.PROT_READ
	readWrite = unix.PROT_READ | unix.PROT_WRITE
)

// protectMemory makes every access to the memory fault that the rights do not allow.
func protectMemory(b []byte, rights int) error { return unix.Mprotect(b, rights) }

func unmapMemory(b []byte) error { return unix.Munmap(b) }
