//go:build !race

package poller

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

func sysRead(fd int, p []byte) (int, error)  { return raw(unix.SYS_READ, fd, p) }
func sysWrite(fd int, p []byte) (int, error) { return raw(unix.SYS_WRITE, fd, p) }

// raw makes a system call without telling the scheduler, which would wake the runtime's monitor thread.
func raw(trap uintptr, fd int, p []byte) (int, error) {
	n, _, errno := unix.RawSyscall(trap, uintptr(fd), uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
