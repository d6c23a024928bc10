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
	Tally // of the current minute, since the last Take

	taken   Tally        // the rest of the current minute
	end     windows.Tick // of the current minute; 0 before the first Sum
	minutes []minute
	earlier Tally // the sum of minutes
}

type minute struct {
	Tally
	end windows.Tick
}

// Take returns the events since the previous Take, which still count for Sum. An owner that wants each
// event must call Take before each Sum.
func (r *Recent) Take() Tally {
	fresh := r.Tally
	r.taken.Merge(fresh)
	r.Tally = Tally{}
	return fresh
}

// Sum returns a new tally with the events of the last Period.
func (r *Recent) Sum(now windows.Tick) (sum Tally) {
	if r.end == 0 || r.end > now+windows.Minute { // the clock may have been set back
		r.end = now + windows.Minute
	}
	if now >= r.end {
		r.Take()
		r.minutes = append(r.minutes, minute{r.taken, r.end})
		r.minutes = slices.DeleteFunc(r.minutes, func(m minute) bool { return m.Input == 0 && m.Counts == nil || m.end <= now-Period || m.end > now })
		r.taken, r.earlier, r.end = Tally{Confirmed: r.taken.Confirmed}, Tally{}, now+windows.Minute
		for _, m := range slices.Backward(r.minutes) { // a newer example wins a tie
			r.earlier.Merge(m.Tally)
		}
	}
	sum.Merge(r.Tally)
	sum.Merge(r.taken)
	sum.Merge(r.earlier)
	return sum
}
