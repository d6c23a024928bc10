package keyed

import (
	"encoding/binary"

	"github.com/gemello/gemello/windows"
)

// appendRun appends the instants of a run from an index on.
func (s *Sliding) appendRun(dst []byte, r *run, from int) []byte {
	dst = appendCount(dst, len(r.times)-from)
	previous := windows.Tick(0)
	for i := from; i < len(r.times); i++ {
		dst = s.agg.Append(appendTime(dst, r.times[i]-previous), &r.partials, i)
		previous = r.times[i]
	}
	return dst
}

func (s *Sliding) readRun(d *decoder, r *run) {
	t := windows.Tick(0)
	for n := d.count(); n > 0 && !d.bad; n-- {
		t += d.time()
		r.times = append(r.times, t)
		d.partial(s.agg, &r.partials)
	}
}

// Flags of a stored key.
const (
	hasTotal = 1 << iota
	setsAreFull
)

func (s *Sliding) append(dst []byte, v *slide) []byte {
	flags := byte(0)
	if s.agg.Len(&v.total) > 0 {
		flags |= hasTotal
	}
	if v.sets != nil && v.sets.Full() {
		flags |= setsAreFull
	}
	dst = appendTime(append(dst, formatVersion, flags), v.blockEnd)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, v.firstRun), v.endRun)
	if flags&hasTotal != 0 {
		dst = s.agg.Append(dst, &v.total, 0)
	}
	return s.appendRun(s.appendRun(dst, &v.head, v.left), &v.tail, 0)
}

func (s *Sliding) decode(b []byte, v *slide) error {
	d := newDecoder(b)
	flags := d.number()
	v.blockEnd, v.firstRun, v.endRun = d.time(), d.number(), d.number()
	if flags&hasTotal != 0 {
		d.partial(s.agg, &v.total)
	}
	if flags&setsAreFull != 0 && s.agg.NeedsValueSets() {
		v.sets = s.agg.NewValueSets()
		v.sets.SetFull()
	}
	s.readRun(d, &v.head)
	s.readRun(d, &v.tail)
	return d.end()
}
