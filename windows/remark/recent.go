package remark

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// Period is how long [Recent] keeps an event at least. It forgets the event within two further minutes.
const Period = 10 * windows.Minute

// Lately begins a line about a sum of [Recent].
const Lately = "in the last 10 minutes, "

// Recent is a tally that forgets old events. Events are added to the embedded tally without a look at a
// clock, so the owner must call Sum several times a minute.
type Recent struct {
	Tally // of the current minute

	end     windows.Tick // of the current minute; 0 before the first Sum
	minutes []minute
	earlier Tally // the sum of minutes
}

type minute struct {
	Tally
	end windows.Tick
}

// Sum returns a new tally with the events of the last Period.
func (r *Recent) Sum(now windows.Tick) (sum Tally) {
	if r.end == 0 || r.end > now+windows.Minute { // the clock may have been set back
		r.end = now + windows.Minute
	}
	if now >= r.end {
		r.minutes = append(r.minutes, minute{r.Tally, r.end})
		r.minutes = slices.DeleteFunc(r.minutes, func(m minute) bool { return m.Input == 0 && m.Counts == nil || m.end <= now-Period || m.end > now })
		r.Tally, r.earlier, r.end = Tally{Confirmed: r.Confirmed}, Tally{}, now+windows.Minute
		for _, m := range slices.Backward(r.minutes) { // a newer example wins a tie
			r.earlier.Merge(m.Tally)
		}
	}
	sum.Merge(r.Tally)
	sum.Merge(r.earlier)
	return sum
}
