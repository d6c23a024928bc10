//go:build !linux

package process

import (
	"errors"
	"os"
)

// Supervise reports false, because process modules run only on Linux.
func Supervise([]string) (code int, ok bool) { return 0, false }

func startSupervisor(plan, []*os.File) (*os.Process, error) {
	return nil, errors.New("process modules run only on Linux, where the gateway can isolate them; use a docker or pipeline module")
}
