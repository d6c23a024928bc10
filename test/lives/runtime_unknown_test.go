//go:build lives && go1.27

package lives

import (
	"fmt"
	"runtime"
	"time"
)

func prepareRuntime() error {
	return fmt.Errorf("the simulator knows only the runtime of Go 1.26, and this is %s; "+
		"run it with GOTOOLCHAIN=go1.26.8, or adapt test/lives/runtime_test.go", runtime.Version())
}

func postponeTimers(time.Duration) error { return prepareRuntime() }
