package pause

import (
	"context"
	"time"
)

// spreadMost is the longest time between two calls of Spread.
const spreadMost = 100 * time.Millisecond

// Spread calls do with 0 to n-1, evenly over a time. It ends with the error of ctx.
func Spread(ctx context.Context, over time.Duration, n int, do func(i int)) error {
	if n == 0 {
		return nil
	}
	start, gap := time.Now(), min(over/time.Duration(n), spreadMost)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for i := range n {
		timer.Reset(time.Until(start.Add(time.Duration(i) * gap)))
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil { // also if the call is due
			return err
		}
		do(i)
	}
	return nil
}
