package pause

import (
	"context"
	"time"
)

// tickOffset is how long after a whole second the ticks fall. Windows end at whole seconds, and the
// clock of an idle partition trails the wall clock by a little over half a second. With this offset,
// the first tick after the end of a window closes the window.
const tickOffset = 600 * time.Millisecond

// UntilTick returns the time until the next tick of a periodic job, which is above 0 and at most period.
//
// All jobs tick at the same instants, as far as their periods allow. Waking a sleeping process costs
// several context switches, whereas one more job in the same wake-up costs almost nothing. With a
// time.Ticker each, the jobs would wake an idle node at as many instants as there are jobs.
//
// The wall clock only chooses the instants. If it is set, one wait is shorter than the period.
func UntilTick(period time.Duration) time.Duration {
	grid := period
	if period%time.Second == 0 {
		grid = time.Second // so that the first wait of a long period is long, too
	}
	past := time.Duration(time.Now().Add(-tickOffset).UnixNano()) % grid
	return period - (past+grid)%grid
}

// NextTick returns a channel that receives once, at the next tick of a periodic job: see [UntilTick].
func NextTick(period time.Duration) <-chan time.Time { return time.After(UntilTick(period)) }

// Tick waits for the next tick of a periodic job, see [UntilTick], and reports whether ctx is still alive.
func Tick(ctx context.Context, period time.Duration) bool { return For(ctx, UntilTick(period)) }

// NewTicker waits for the next tick of a second, or for the end of ctx. It returns a ticker that starts
// then, for a caller that needs a channel and a period of whole seconds.
func NewTicker(ctx context.Context, period time.Duration) *time.Ticker {
	Tick(ctx, time.Second)
	return time.NewTicker(period)
}
