package driver

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/device"
)

// line is a reading or an error of the current message.
type line struct {
	from, to           int   // in the readings
	time               int64 // as in device.Reading
	badTime, hasValues bool
	isPresent          bool   // the outer members of an array, which say nothing about the order of its elements
	fields             []byte // a copy of Reader.fields, if the batch has present values
}

// sorted puts the current message's lines, which are the end of dst, in the order of their times.
//
// A reading with a bad time would count as measured at its arrival, and so replace all newer readings of
// its batch in the latest values. It therefore gets the time of its newer neighbor, and goes before that
// neighbor. The first and the last good time show whether the batch begins with its newest reading.
func (r *Reader) sorted(dst device.Readings) device.Readings {
	arrival, lines := r.message.Arrival.Millis(), r.lines
	byTime := func(a, b line) int { return cmp.Compare(cmp.Or(a.time, arrival), cmp.Or(b.time, arrival)) }
	if slices.IsSortedFunc(lines, byTime) {
		return dst
	}
	start := lines[0].from
	for i := range lines { // a present value is right to count as measured at its arrival
		lines[i].badTime = lines[i].badTime && !lines[i].isPresent
	}
	good := slices.DeleteFunc(slices.Clone(lines), func(l line) bool { return l.badTime })
	timed := slices.DeleteFunc(slices.Clone(good), func(l line) bool { return l.time == 0 || l.isPresent })
	if len(timed) == 0 || timed[0].time <= timed[len(timed)-1].time {
		slices.Reverse(lines)
	}
	var bad []line
	var newer int64
	for _, l := range lines { // from the newest to the oldest
		if l.badTime {
			l.time = newer
			bad = append(bad, l)
		} else {
			newer = cmp.Or(l.time, newer)
		}
	}
	slices.Reverse(bad)
	lines = append(bad, good...)
	slices.SortStableFunc(lines, byTime)
	out := make(device.Readings, 0, len(dst)-start)
	for _, l := range lines {
		if reading, ok := dst[l.from:l.to].Single(); ok {
			reading.Time = l.time
			out = out.AppendReading(reading)
		} else {
			out = append(out, dst[l.from:l.to]...)
		}
	}
	return append(dst[:start], out...)
}
