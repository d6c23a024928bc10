package keyed

import (
	"encoding/binary"
	"math"
	"unsafe"

	"github.com/gemello/gemello/windows"
)

func (g *heldGroup) bytes() int {
	n := len(g.series) * int(unsafe.Sizeof(series{}))
	for i := range g.series {
		n += cap(g.series[i].encoded) + cap(g.series[i].recent)*int(unsafe.Sizeof(counterReading{}))
	}
	return n
}

func (h *Held) appendGroup(dst []byte, g *heldGroup) []byte {
	dst = appendTime(appendTime(append(dst, formatVersion), g.from), g.last)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(g.records)), uint64(g.floats.Bits()))
	for i := range g.series {
		s := &g.series[i]
		dst = appendTime(appendTime(dst, s.at), s.time)
		for _, n := range [...]uint64{oneIf(s.fresh), oneIf(s.reading.whole), s.reading.bits, math.Float64bits(s.sum), math.Float64bits(s.lost)} {
			dst = binary.AppendUvarint(dst, n)
		}
		dst = append(appendCount(dst, len(s.encoded)), s.encoded...)
		if h.plans[i].largest > 0 {
			dst = appendCount(dst, len(s.recent))
			for _, r := range s.recent {
				dst = binary.AppendUvarint(appendTime(dst, s.at-r.at), oneIf(r.whole))
				dst = binary.AppendUvarint(dst, r.bits)
			}
		}
	}
	return dst
}

func (h *Held) decodeGroup(b []byte, g *heldGroup) error {
	d := newDecoder(b)
	g.from, g.last, g.records, g.floats = d.time(), d.time(), int64(d.number()), windows.KeyFloatsOf(uint32(d.number()))
	g.series = make([]series, len(h.plans))
	for i := range g.series {
		s := &g.series[i]
		s.at, s.time, s.fresh = d.time(), d.time(), d.number() != 0
		s.reading = number{whole: d.number() != 0, bits: d.number()}
		s.sum, s.lost = math.Float64frombits(d.number()), math.Float64frombits(d.number())
		n := d.count()
		s.encoded, d.b = append(s.encoded, d.b[:n]...), d.b[n:]
		if h.plans[i].largest > 0 {
			for range d.count() {
				s.recent = append(s.recent, counterReading{s.at - d.time(), number{whole: d.number() != 0, bits: d.number()}})
			}
		}
	}
	return d.end()
}
