package ingest

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
)

// Throttled is device.ErrBusy for a client that is over a rate.
type Throttled struct {
	What string        // the rate
	Wait time.Duration // after which there is room
}

func (t *Throttled) Error() string {
	return fmt.Sprintf("the rate limit for %s was exceeded; try again in %v", t.What, t.Wait.Round(time.Millisecond))
}

// Unwrap makes it device.ErrBusy for those to whom all reasons are one.
func (t *Throttled) Unwrap() error { return device.ErrBusy }
