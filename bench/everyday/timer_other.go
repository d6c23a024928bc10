//go:build !linux

package everyday

import "time"

// timer lets the fleet's tests run on systems that the benchmark does not support.
type timer struct{}

func newTimer() (*timer, error) { return &timer{}, nil }

func (*timer) sleepUntil(at time.Time) error {
	time.Sleep(time.Until(at))
	return nil
}

func (*timer) close() {}
