//go:build !linux

package forward

import (
	"os"
	"time"
)

func syncData(f *os.File) error { return f.Sync() }

func machineUptime() (boot string, uptime time.Duration) { return "", 0 }
