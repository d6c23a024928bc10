package pipelines_test

import (
	"math"
	"slices"
)

// increase adds up what each reading of a window has changed in the total of the readings since the last gap.
func increase(series []point, s span, hold int64) (total any) {
	first := 0
	for i, p := range series {
		if i > 0 && p.at-series[i-1].at > hold {
			first = i
		}
		if s.contains(p.at) {
			total = sum(total, counter{series[first : i+1], hold}.total()-counter{series[first:i], hold}.total())
		}
	}
	return total
}

// counter has readings without a gap.
type counter struct {
	points []point
	hold   int64
}

// total is the last reading less the first one, plus what was lost in the drops that are no glitches.
func (c counter) total() (total float64) {
	for i := 1; i < len(c.points); i++ {
		total += c.points[i].value - c.points[i-1].value
		if c.isDrop(i) {
			total += c.lostIn(i)
		}
	}
	return total
}

// change returns the move that has led to the value of a reading, or 0 for the first value. It also returns when that was.
func (c counter) change(i int) (by float64, at int64) {
	for ; i > 0; i-- {
		if by = c.points[i].value - c.points[i-1].value; by != 0 {
			break
		}
	}
	return by, c.points[i].at
}

func (c counter) jumpsBack(i int, others float64) bool {
	return min(math.Abs(c.points[i].value-c.points[i-1].value), math.Abs(c.points[i].value)) > 4*others
}

// isDrop reports whether a reading is lower than the one before, and does not end a spike.
func (c counter) isDrop(i int) bool {
	before, p := c.points[i-1], c.points[i]
	rise, since := c.change(i - 1)
	across := p.value - before.value + rise

	isSpike := p.at-since <= c.hold && across >= 0 && (since == before.at || c.jumpsBack(i, across))
	if across < 0 {
		isSpike = c.endsRisingSpike(i)
	}
	return p.value < before.value && !isSpike
}

// endsRisingSpike reports whether a reading goes back to where the counter was before it last rose to more than double.
func (c counter) endsRisingSpike(i int) bool {
	for j := i - 1; j > 0 && c.points[i].at-c.points[j].at <= c.hold; j-- {
		from, high := c.points[j-1].value, c.points[j].value
		if high < from {
			return false
		}

		if from >= 0 && from < high/2 {
			across, during := c.points[i].value-from, c.points[i-1].value-high
			return across >= 0 && c.jumpsBack(i, across+during)
		}
	}
	return false
}

// lostIn returns what the counter has lost in a drop, as far as it does not come back within the hold.
func (c counter) lostIn(drop int) (lost float64) {
	from, low, at := c.points[drop-1].value, c.points[drop].value, c.points[drop].at
	lastRise, since := c.change(drop - 1)
	if at-since > c.hold {
		lastRise = 0
	}

	isRestart := func() bool { return low >= 0 && low < from/2 }
	end := slices.IndexFunc(append(slices.Clone(c.points), point{at: math.MaxInt64}), func(p point) bool { return p.at > at+c.hold })
	isBack := false

	for i := drop + 1; i < end && !c.isDrop(i); i++ {
		before, p := c.points[i-1], c.points[i]
		others := math.Abs(p.value-from) + before.value - low
		if p.at-at > hour {
			others += max(lastRise, 0)
		}

		fall, since := c.change(i - 1)
		isGlitch := (fall < 0 && since == before.at) || c.jumpsBack(i, others)
		isNear := p.value >= from || (isRestart() && from-p.value < from/10)

		switch {
		case before.value < min(from, p.value) && isNear && isGlitch:
			isBack, lost, from = true, lost+max(from-p.value, 0), min(from, p.value)
		case isBack && p.value < min(from, before.value): // the way back was a spike
			isBack, low = false, p.value
		}
	}

	switch {
	case isBack:
		return lost
	case isRestart():
		return lost + from
	}
	return lost + from - low
}
