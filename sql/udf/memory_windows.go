package udf

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

// mapMemory reserves memory outside Go's heap. Pages take physical memory once they are written.
func mapMemory(size int) ([]byte, error) {
	p, err := windows.VirtualAlloc(0, uintptr(size), windows.MEM_RESERVE|windows.MEM_COMMIT, readWrite)
	if err != nil {
		return nil, err
	}
	return bytesAt(p, size), nil
}

const (
	noAccess  = windows.PAGE_NOACCESS
	readOnly  = windows.PAGE_READONLY
	readWrite = windows.PAGE_READWRITE
)

// protectMemory makes every access to the memory fault that the rights do not allow.
func protectMemory(b []byte, rights uint32) error {
	var before uint32
	return windows.VirtualProtect(uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), rights, &before)
}

func unmapMemory(b []byte) error {
	return windows.VirtualFree(uintptr(unsafe.Pointer(&b[0])), 0, windows.MEM_RELEASE)
}
