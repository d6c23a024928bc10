package keyed

import (
	"math"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// stepRule turns the readings of a counter into steps.
//
// A rise counts in full. A drop counts nothing, or is a restart from zero if it falls below half. But each glitch has
// a drop too, and that drop is only a negative step:
//
//   - A spike ends with its drop, which does not fall below the reading before the spike.
//   - A dip begins with its drop. That shows when the counter is back, and the step then takes back what the dip has counted.
//
// The rule never waits for the next reading, so each reading counts at once:
//
//	reading  500  501  7   502  90000  503     2  4
//	step          1    7   -6   89498  -89497  2  2
//
// # Invariants
//
//   - A drop is undone at most once, and all other steps are plain differences. So a meter that flips between two
//     values has the right total, whichever of them the rule takes for the glitch.
//   - A glitch lasts for HOLD at most. A step depends on a dip in that time, and the dip on whether it has ended a
//     spike. That makes windows.CounterLookback.
//
// Why not keep the last good reading as state: which reading is good would depend on all earlier readings. A rebuild,
// a repair and a query over the past read only a fixed time before a step, and must get the same result.
type stepRule struct {
	hold      windows.Tick
	largest   float64 // 0: any step is plausible
	modulus   float64 // 0: the counter never wraps
	backwards bool
}

// counter is what a [stepRule] remembers besides the last reading.
type counter struct {
	since     windows.Tick // when the counter got its last value
	before    number       // the value before that one
	hasBefore bool
	dip       dip
	jump      jump
}

// jump is the last rise to more than double, which may begin a spike of several different readings. It is zero if the
// counter has dropped since.
type jump struct {
	exists     bool
	at         windows.Tick
	from, high number
}

// dip is the last drop that has not ended a spike. It is zero if there is none within HOLD.
type dip struct {
	exists    bool
	at        windows.Tick
	from, low number
	steps     int     // since the reading before the drop
	counted   float64 // by those steps
	lastRise  float64 // before the drop, or 0 if that was more than HOLD earlier
	isUndone  bool    // the counter has come back
}

// longDip is the time after which a dip is a glitch only if the way back is far larger than the counter's last step. A rain
// gauge that is reset daily reads 0 for hours, and may then get yesterday's rain in one step.
const longDip = windows.Hour

// A move is the way from the last reading of a counter to a new one.
type move struct {
	from, to number
	distance float64
	// isRepeated says that the counter has had its last value for more than one reading.
	isRepeated bool
	at         windows.Tick
}

// A step counts its size and takes something back. Both are added separately, so that even a huge spike cancels exactly.
type step struct {
	size, takenBack float64
	isTooLarge      bool // a move counts nothing because of the largest step
}

// difference subtracts two readings, exactly if both are whole and not negative.
func difference(from, to number) float64 {
	a, b := int64(from.bits), int64(to.bits)
	if from.whole && to.whole && a >= 0 && b >= 0 {
		return float64(b - a)
	}
	return to.float() - from.float()
}

// distance returns how far a counter has moved, over its modulus if that is the shorter way and a plausible step.
func (r *stepRule) distance(from, to number) float64 {
	d := difference(from, to)
	if r.modulus == 0 || math.Abs(d) <= r.modulus/2 {
		return d
	}

	if wrapped := d - math.Copysign(r.modulus, d); r.allows(wrapped, to, 1) {
		return wrapped
	}
	return d
}

// allows reports whether a counter can move by a distance, up to a reading, in a number of steps.
func (r *stepRule) allows(distance float64, to number, steps int) bool {
	if r.largest == 0 {
		return true
	}

	limit := float64(r.largest * float64(steps))
	if !to.whole { // in binary, 500.1 - 500 is more than 0.1
		limit += float64(math.Abs(to.float()) * 1e-15)
	}
	return math.Abs(distance) <= limit
}

// next returns the step to a new reading, given the last reading and its time.
func (r *stepRule) next(c *counter, from, to number, fromTime, at windows.Tick) (s step) {
	if c.dip.exists && at-c.dip.at > r.hold {
		c.dip = dip{}
	}

	m := move{from: from, to: to, distance: r.distance(from, to), isRepeated: fromTime > c.since, at: at}
	switch {
	case m.distance == 0:
	case r.backwards:
		s = r.eitherWay(c, m)
	case m.distance > 0:
		s = r.rise(c, m)
		if r.largest == 0 && r.modulus == 0 && restartsFromZero(to, from) {
			c.jump = jump{exists: true, at: at, from: from, high: to}
		}
	default:
		s = r.drop(c, m)
		c.jump = jump{}
	}

	if c.dip.exists {
		c.dip.steps++
		c.dip.counted += s.size - s.takenBack
	}
	if m.distance != 0 {
		c.since, c.before, c.hasBefore = at, from, true
	}
	return s
}

// plain returns the step of a move that has nothing to do with a glitch.
func (r *stepRule) plain(distance float64, to number, steps int) step {
	if !r.allows(distance, to, steps) {
		return step{isTooLarge: true}
	}
	return step{size: distance}
}

// eitherWay returns the step of a counter that can run backwards. The two steps of a glitch cancel each other, unless the
// largest step has left out the first one.
func (r *stepRule) eitherWay(c *counter, m move) step {
	s, across := r.plain(m.distance, m.to, 1), r.distance(c.before, m.to)

	switch {
	case !c.hasBefore || m.at-c.since > r.hold:
		return s
	case s.isTooLarge && r.wasLeftOut(c, m):
		return r.plain(across, m.to, 2)
	case r.largest == 0 && m.from.float() == 0 && m.jumpsBack(math.Abs(across)): // the same step, but it can earn a remark
		return step{size: across, takenBack: r.distance(c.before, m.from)}
	}
	return s
}

// wasLeftOut reports whether the move before m has exceeded the largest step.
func (r *stepRule) wasLeftOut(c *counter, m move) bool {
	return !r.allows(r.distance(c.before, m.from), m.from, 1)
}

// rise returns the step of a move up, which may end a dip.
func (r *stepRule) rise(c *counter, m move) step {
	d, s := &c.dip, r.plain(m.distance, m.to, 1)
	if !d.exists || r.distance(d.from, m.from) >= 0 {
		return s
	}

	beyond := r.distance(d.from, m.to)
	otherwise := math.Abs(beyond) + r.distance(d.low, m.from)
	if m.at-d.at > longDip {
		otherwise += d.lastRise
	}

	// A plug that reboots may read 0, and then return without its unsaved energy.
	isNearlyBack := restartsFromZero(d.from, d.low) && -beyond < d.from.float()/10
	isOneReading := !m.isRepeated && r.distance(c.before, m.from) < 0
	isGlitch := isOneReading || s.isTooLarge || m.jumpsBack(otherwise)

	switch {
	case !isGlitch:
		return s
	case beyond < 0 && isNearlyBack:
		d.isUndone, d.from = true, m.to
		return step{takenBack: d.counted}
	case beyond >= 0 && r.allows(beyond, m.to, d.steps+1):
		d.isUndone = true
		return step{size: beyond, takenBack: d.counted}
	}
	return s
}

// jumpsBack reports whether a move ends a glitch of several readings, during which the counter has otherwise moved by
// a distance. Several readings can also be a restart that has caught up, or the day of a counter that is reset daily.
// So the move must be much larger than that distance, and must not end near zero.
func (m move) jumpsBack(otherwise float64) bool {
	const much = 4
	return min(math.Abs(m.distance), math.Abs(m.to.float())) > much*otherwise
}

// beforeSpike returns the reading before the spike that a drop ends, if it ends one.
func (r *stepRule) beforeSpike(c *counter, m move) (before number, endsSpike bool) {
	if across := r.distance(c.before, m.to); across >= 0 {
		isRecent := c.hasBefore && m.at-c.since <= r.hold
		return c.before, isRecent && (!m.isRepeated || m.jumpsBack(across))
	}

	// A meter goes on counting while its decimal point is shifted.
	j := &c.jump
	isRecent := j.exists && m.at-j.at <= r.hold
	across, during := r.distance(j.from, m.to), r.distance(j.high, m.from)
	return j.from, isRecent && across >= 0 && m.jumpsBack(across+during)
}

// drop returns the step of a move down, which ends a spike or may begin a dip.
func (r *stepRule) drop(c *counter, m move) step {
	before, endsSpike := r.beforeSpike(c, m)
	across := r.distance(before, m.to)

	switch d := &c.dip; {
	case !endsSpike:
		*d = dip{exists: true, at: m.at, from: m.from, low: m.to}
		if c.hasBefore && m.at-c.since <= r.hold {
			d.lastRise = max(r.distance(c.before, m.from), 0)
		}
		return r.fall(m.from, m.to)

	case d.isUndone && r.distance(d.from, m.to) < 0: // the way back from the dip was the spike
		s := r.fall(d.from, m.to)
		s.takenBack, d.isUndone, d.low = d.counted, false, m.to
		return s

	case r.wasLeftOut(c, m):
		return r.plain(across, m.to, 2)
	}
	return step{size: across, takenBack: r.distance(before, m.from)}
}

// fall returns the step of a drop that is no glitch, as far as is known.
func (r *stepRule) fall(from, to number) step {
	if d := difference(from, to); d > 0 { // only the modulus has made it a drop
		return r.plain(d, to, 1)
	}

	if restartsFromZero(from, to) && r.allows(to.float(), to, 1) {
		return step{size: to.float()}
	}
	return step{}
}

func restartsFromZero(from, to number) bool { return to.float() >= 0 && to.float() < from.float()/2 }

// judgeStep adds the step to a row's reading n to the totals in s. meter has the last reading, and is s itself
// unless several groups share a meter.
func (h *Held) judgeStep(p *seriesPlan, s, meter *series, row *stage.Row, n number) {
	last, lastTime := meter.reading, meter.at
	meter.reading, meter.at = n, row.Time

	if lastTime == windows.Unset || row.Time-lastTime > h.valid {
		meter.counter = &counter{since: row.Time}
		if lastTime != windows.Unset && h.side != Early {
			h.report(p, row, remark.Event{Kind: remark.Gap, Span: row.Time - lastTime})
		}
		return
	}

	step := p.rule.next(meter.counter, last, n, lastTime, row.Time)
	if h.side == Early {
		return
	}

	s.add(step.size)
	if step.isTooLarge {
		h.report(p, row, remark.Event{Kind: remark.Implausible, Value: n.value(), Arrival: row.Time})
	}
	if step.takenBack == 0 {
		return
	}

	s.add(-step.takenBack)

	// A total below zero has lost what an earlier window, or another group, has counted.
	isOfEarlierRow := s.sum+s.lost < 0
	if p.rule.backwards {
		isOfEarlierRow = !s.fresh
	}
	if isOfEarlierRow {
		h.report(p, row, remark.Event{Kind: remark.Spike, Value: last.value(), Arrival: lastTime})
	}
}

func (h *Held) report(p *seriesPlan, row *stage.Row, e remark.Event) {
	e.Text, e.Group = p.text, row.Key
	h.opt.Storage.Remarks.Report(e)
}
