//go:build unix

package bench

import (
	"syscall"
	"time"
)

// OwnCPU returns the user and system time so far of this process, which generates the load.
func OwnCPU() time.Duration {
	var r syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &r) != nil {
		return 0
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
