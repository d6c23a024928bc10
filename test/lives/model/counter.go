package model

import (
	"time"
)

// step is what one reading adds to the increase of a counter.
type step struct {
	device   string
	at       time.Time
	increase int
}

// counterValue is one reading of a counter.
type counterValue struct {
	at time.Time
	n  int
}

// A stretch has the readings of one counter that follow each other without a gap.
type stretch []counterValue

func (h *Hub) counterSteps() (steps []step) {
	counted := map[string]time.Time{} // by message
	stretches := map[string]stretch{} // by device

	for _, r := range h.inOrder() {
		at := h.Due(r).Time
		if first, ok := counted[r.ID]; ok && at.Sub(first) <= RepeatWithin {
			continue
		}
		counted[r.ID] = at

		s := stretches[r.Device]
		if len(s) > 0 && at.Sub(s[len(s)-1].at) > Hold { // no earlier value is valid
			s = nil
		}

		longer := append(s, counterValue{at, r.Counter})
		stretches[r.Device] = longer
		steps = append(steps, step{r.Device, at, longer.total() - s.total()})
	}
	return steps
}

// total returns what a counter has counted, as far as its readings tell. That is its last reading less its first one,
// plus what it has lost in the drops that are no glitches.
func (s stretch) total() int {
	if len(s) == 0 {
		return 0
	}

	total := s[len(s)-1].n - s[0].n
	for i := 1; i < len(s); i++ {
		if s[i].n < s[i-1].n && !s.endsSpike(i) {
			total += s.lostIn(i)
		}
	}
	return total
}

// firstEqual returns where the value of a reading has begun.
func (s stretch) firstEqual(i int) int {
	for i > 0 && s[i-1].n == s[i].n {
		i--
	}
	return i
}

// isRepeated reports whether a reading has the same value as one at an earlier time, just before it.
func (s stretch) isRepeated(i int) bool { return s[s.firstEqual(i)].at.Before(s[i].at) }

// jumpsBack reports whether the move to a reading is far larger than the other moves around a glitch.
func (s stretch) jumpsBack(i, others int) bool {
	return min(max(s[i].n-s[i-1].n, s[i-1].n-s[i].n), s[i].n) > 4*others
}

// endsSpike reports whether the drop to a reading goes back to where the counter was before its last value.
func (s stretch) endsSpike(i int) bool {
	spike := s.firstEqual(i - 1)
	if spike == 0 || s[i].at.Sub(s[spike].at) > Hold {
		return false
	}

	across := s[i].n - s[spike-1].n
	if across < 0 {
		return s.endsRisingSpike(i)
	}
	return !s.isRepeated(i-1) || s.jumpsBack(i, across)
}

// endsRisingSpike reports whether the drop to a reading goes back to where the counter was before it last rose to
// more than double.
func (s stretch) endsRisingSpike(i int) bool {
	for j := i - 1; j > 0 && s[i].at.Sub(s[j].at) <= Hold; j-- {
		before, high := s[j-1].n, s[j].n
		if high < before {
			return false
		}

		if 2*before < high {
			across, during := s[i].n-before, s[i-1].n-high
			return across >= 0 && s.jumpsBack(i, across+during)
		}
	}
	return false
}

// riseBefore returns by how much the counter has last risen, within Hold before a drop.
func (s stretch) riseBefore(drop int) int {
	last := s.firstEqual(drop - 1)
	if last == 0 || s[drop].at.Sub(s[last].at) > Hold {
		return 0
	}
	return max(s[last].n-s[last-1].n, 0)
}

// lostIn returns what the counter has lost in the drop to a reading, which is nothing if it comes back in time.
func (s stretch) lostIn(drop int) int {
	from, low := s[drop-1].n, s[drop].n
	unsaved, isBack := 0, false

	for i := drop + 1; i < len(s) && s[i].at.Sub(s[drop].at) <= Hold; i++ {
		before, now := s[i-1].n, s[i].n
		if now < before && !s.endsSpike(i) { // another drop is judged on its own
			break
		}

		isNear := now >= from || (2*low < from && 10*(from-now) < from)
		switch {
		case before < min(from, now) && isNear:
			others := max(now-from, from-now) + before - low
			if s[i].at.Sub(s[drop].at) > time.Hour {
				others += s.riseBefore(drop)
			}

			isOneReading := !s.isRepeated(i-1) && s[s.firstEqual(i-1)-1].n > before
			if isOneReading || s.jumpsBack(i, others) {
				isBack, unsaved, from = true, unsaved+max(from-now, 0), min(from, now)
			}

		case isBack && now < min(before, from): // the way back was a spike
			isBack, low = false, now
		}
	}

	switch {
	case isBack:
		return unsaved
	case 2*low < from: // a restart from zero
		return unsaved + from
	}
	return unsaved + from - low
}
