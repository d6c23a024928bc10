package keyed

import (
	"math"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// countStep adds the step from the last reading of an INCREASE to a row's reading n, by the rules before windows.Rules7.
func (h *Held) countStep(p *seriesPlan, s *series, row *stage.Row, n number) {
	if p.largest > 0 {
		outdated := max(0, len(s.recent)+1-maxRecent)
		for outdated < len(s.recent) && row.Time-s.recent[outdated].at > h.valid {
			outdated++
		}
		s.recent = append(slices.Delete(s.recent, 0, outdated), counterReading{row.Time, n})
	}
	var size float64
	var kind remark.Kind
	switch {
	case s.at == windows.Unset || h.side == Early:
		return
	case row.Time-s.at > h.valid:
		h.opt.Storage.Remarks.Report(remark.Event{Kind: remark.Gap, Text: p.text, Span: row.Time - s.at, Group: row.Key})
		return
	case p.largest > 0:
		size, kind = p.largest.lastStep(s.recent)
	case restarts(s.reading, n):
		size, kind = n.float(), remark.Restart
	default:
		size = difference(s.reading, n)
	}
	s.add(size)
	if kind != "" {
		h.opt.Storage.Remarks.Report(remark.Event{Kind: kind, Text: p.text, Value: row.Values[p.arg], Group: row.Key, Arrival: row.Time})
	}
}

// naturals returns two readings as integers, and reports whether both are whole and not negative.
func naturals(from, to number) (a, b int64, ok bool) {
	a, b = int64(from.bits), int64(to.bits)
	return a, b, from.whole && to.whole && a >= 0 && b >= 0
}

func difference(from, to number) float64 {
	if a, b, ok := naturals(from, to); ok {
		return float64(b - a)
	}
	return to.float() - from.float()
}

// restarts reports whether a counter has dropped by more than a tenth.
func restarts(from, to number) bool {
	if a, b, ok := naturals(from, to); ok {
		return a-b > a/10
	}
	const tenth = 0.1 + 1e-15 // in binary, the drop from 1.1 to 0.99 is slightly more than a tenth
	return from.float()-to.float() > math.Abs(from.float())*tenth
}

type counterReading struct {
	at windows.Tick
	number
}

// maxRecent is the number of readings from which a step is judged, including the step's own.
const maxRecent = 16

// largestStep is the second argument of INCREASE.
//
// A reading within that distance of the previous reading continues the previous reading's track. Any other
// reading begins a new track, and only later readings show whether that was a glitch or a replaced meter.
// So the new track counts at once. If a reading returns to a more credible track, its step is taken from
// there, less what has been counted in between:
//
//	reading  500  501  420  425  502  503  7000  7002
//	track    a    a    b    b    a    a    c     c
//	step          1    0    5    -4   1    0     2
//
// Why not keep the last good reading as state: which reading is good would depend on all earlier readings.
// A rebuild, a repair and a query over the past read only one HOLD before a step, and must get the same
// result. So the tracks are derived anew from the readings within that time.
type largestStep float64

// track describes the plausible steps that lead to a reading.
type track struct {
	first int     // the index of the track's first reading
	moves int     // the number of steps that are not zero
	total float64 // what all tracks have counted up to the reading
}

// outranks reports whether t is more credible than another track. A faulty meter often repeats one value,
// so only moves count.
func (t track) outranks(other track) bool {
	return t.moves > other.moves || (t.moves == other.moves && t.first < other.first)
}

// rises reports whether a counter can rise from one reading to another in a number of steps.
func (l largestStep) rises(from, to number, steps int) bool {
	d, limit := difference(from, to), float64(float64(l)*float64(steps))
	if !from.whole || !to.whole { // in binary, 500.1 - 500 is more than 0.1
		limit += float64(math.Abs(to.float()) * 1e-15)
	}
	return d >= 0 && d <= limit
}

// lastStep returns what the last of at least two readings adds, and the kind of its remark or "".
func (l largestStep) lastStep(readings []counterReading) (size float64, kind remark.Kind) {
	last := len(readings) - 1
	if from, to := readings[last-1].number, readings[last].number; l.rises(from, to, 1) {
		return difference(from, to), ""
	}
	tracks := make([]track, 1, maxRecent)
	for i := 1; i <= last; i++ {
		base := l.base(readings[:i+1], tracks)
		from, to, t := readings[base].number, readings[i].number, tracks[base]
		switch {
		case restarts(from, to) && l.rises(number{}, to, 1):
			size, kind, t = to.float(), remark.Restart, track{first: i}
		case base < i-1 || l.rises(from, to, 1) || l.rises(to, from, 1):
			step := difference(from, to)
			size, kind = step-(tracks[i-1].total-t.total), ""
			t.moves += int(oneIf(step != 0))
		default:
			size, kind, t = 0, remark.Implausible, track{first: i}
		}
		t.total = tracks[i-1].total + size
		tracks = append(tracks, t)
	}
	return size, kind
}

// base returns the index of the reading from which the step of the last reading is taken. That is the
// previous reading, unless the last reading ends a glitch.
func (l largestStep) base(readings []counterReading, tracks []track) int {
	last := len(readings) - 1
	previous, to := readings[last-1].number, readings[last].number
	base, best := last-1, tracks[last-1]
	if l.rises(previous, to, 1) {
		return base
	}
	for i := last - 2; i >= 0; i-- {
		if !tracks[i].outranks(best) {
			continue
		}
		best = tracks[i]
		if l.rises(readings[i].number, to, last-i) {
			base = i
		}
	}
	return base
}
