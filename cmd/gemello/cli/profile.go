package cli

import (
	"os"
	"runtime/pprof"
)

// StartCPUProfile profiles the process into a file until end is called.
func StartCPUProfile(file string) (end func(), err error) {
	f, err := os.Create(file)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		f.Close()
		return nil, err
	}
	return func() {
		pprof.StopCPUProfile()
		f.Close()
	}, nil
}
