package udf

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

// mapMemory reserves memory outside Go's heap. Pages take physical memory once they are written.
func mapMemory(size int) ([]byte, error) {
	p, err := windows.VirtualAlloc(0, uintptr(size), windows.MEM_RESERVE|windows.MEM_COMMIT, windows.PAGE_READWRITE)
	if err != nil {
		return nil, err
	}
	return bytesAt(p, size), nil
}

// revokeMemory makes every further access to the memory fault.
func revokeMemory(b []byte) error {
	var before uint32
	return windows.VirtualProtect(uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), windows.PAGE_NOACCESS, &before)
}

func unmapMemory(b []byte) error {
	return windows.VirtualFree(uintptr(unsafe.Pointer(&b[0])), 0, windows.MEM_RELEASE)
}
