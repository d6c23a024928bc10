package actor

import (
	"fmt"
	"math/bits"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Pace notices periodic timers that cannot keep up with the clock. Each advance of the clock would then take
// longer than the previous one, and the other pipelines of the partition would wait for it.
//
// It compares the time that such timers take with the time that they cover, and counts only the timers whose
// period fits into that time several times. A million daily timers at midnight are therefore no reason to
// stop, and neither is a long outage.
type Pace struct {
	since windows.Tick // of the first timer in cost
	// cost is that of the timers that have set another timer. byPeriod divides it by the bit length of that delay.
	cost     time.Duration
	byPeriod [64]time.Duration

	step uint64
	last time.Time // when the previous timer of that step ended; zero: a row has come since
}

const (
	// leastCost is how long the timers run before they are judged.
	leastCost = 5 * time.Second
	// longestGap bounds what one timer counts for, so that a stalled disk or log suspends no actor.
	longestGap = time.Second
)

// Pause says that the time until the next timer is spent on something else.
func (p *Pace) Pause() { p.last = time.Time{} }

// Note takes the successful call of a timer, which has ended now, within a step of the core. It returns why
// the actor must be suspended, or "".
func (p *Pace) Note(call *sql.UserCall, step uint64, now time.Time) string {
	took := min(now.Sub(p.last), longestGap)
	if step != p.step || p.last.IsZero() {
		took = 0
	}
	p.step, p.last = step, now
	var period windows.Tick
	for _, c := range call.Actor.Outcome.Timers {
		if c.Delay > 0 && (period == 0 || c.Delay < period) {
			period = c.Delay
		}
	}
	if period == 0 {
		return ""
	}
	if p.cost == 0 {
		p.since = call.Clock
	}
	p.byPeriod[bits.Len64(uint64(period))] += took
	if p.cost += took; p.cost < leastCost {
		return ""
	}
	covered := max(call.Clock-p.since, 0)
	if windows.Ticks(p.cost) <= covered {
		*p = Pace{step: step, last: now}
		return ""
	}
	var cost time.Duration
	for _, part := range p.byPeriod[:bits.Len64(uint64(covered/2))] {
		cost += part
	}
	if cost < leastCost || windows.Ticks(cost) <= covered || period > covered {
		return ""
	}
	return fmt.Sprintf("the timers of %s cannot keep up with the clock: the timers of %s took %s to run, and the last was %q with a delay of %s; use longer delays, and apply the pipeline again",
		call.Function, covered.Duration().Round(time.Millisecond), cost.Round(time.Millisecond), call.Actor.Timer, period.Duration())
}
