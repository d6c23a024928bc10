//go:build unix

package udf

import "golang.org/x/sys/unix"

// mapMemory reserves memory outside Go's heap. Pages take physical memory once they are written.
func mapMemory(size int) ([]byte, error) {
	return unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
}

// revokeMemory makes every further access to the memory fault.
func revokeMemory(b []byte) error { return unix.Mprotect(b, unix.PROT_NONE) }

func unmapMemory(b []byte) error { return unix.Munmap(b) }
