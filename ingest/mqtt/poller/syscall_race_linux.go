//go:build race

package poller

import "syscall"

// Unlike raw system calls, these tell the race detector that a write happens before the peer's read.

func sysRead(fd int, p []byte) (int, error)  { return syscall.Read(fd, p) }
func sysWrite(fd int, p []byte) (int, error) { return syscall.Write(fd, p) }
