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
		n += cap(g.series[i].encoded)
		if g.series[i].counter != nil {
			n += int(unsafe.Sizeof(counter{}))
		}
	}
	return n
}

func (h *Held) appendGroup(dst []byte, g *heldGroup) []byte {
	dst = appendTime(appendTime(append(dst, h.groupVersion()), g.from), g.last)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(g.records)), uint64(g.floats.Bits()))
	for i := range g.series {
		s := &g.series[i]
		dst = appendTime(appendTime(dst, s.at), s.time)
		for _, n := range [...]uint64{oneIf(s.fresh), oneIf(s.reading.whole), s.reading.bits, math.Float64bits(s.sum), math.Float64bits(s.lost)} {
			dst = binary.AppendUvarint(dst, n)
		}
		dst = append(appendCount(dst, len(s.encoded)), s.encoded...)
		if h.plans[i].rule != nil {
			dst = appendCounter(dst, s.counter, s.at)
		}
	}
	return dst
}

func (h *Held) decodeGroup(b []byte, g *heldGroup) error {
	d, isFormer := h.groupDecoder(b)
	g.from, g.last, g.records, g.floats = d.time(), d.time(), int64(d.number()), windows.KeyFloatsOf(uint32(d.number()))
	g.series = make([]series, len(h.plans))
	for i := range g.series {
		s := &g.series[i]
		s.at, s.time, s.fresh = d.time(), d.time(), d.number() != 0
		s.reading = number{whole: d.number() != 0, bits: d.number()}
		s.sum, s.lost = math.Float64frombits(d.number()), math.Float64frombits(d.number())
		n := d.count()
		s.encoded, d.b = append(s.encoded, d.b[:n]...), d.b[n:]

		switch rule := h.plans[i].rule; {
		case rule == nil: // only INCREASE has a counter
		case isFormer:
			s.counter = d.formerCounter(rule, s.at)
		default:
			s.counter = d.counter(s.at)
		}
	}
	return d.end()
}

// The flags of a stored [counter].
const (
	hasBefore = 1 << iota
	hasDip
	isUndone
	hasJump
)

func appendNumber(dst []byte, n number) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, oneIf(n.whole)), n.bits)
}

// appendCounter appends a counter, whose times are stored as distances from that of its last reading.
func appendCounter(dst []byte, c *counter, last windows.Tick) []byte {
	if c == nil {
		c = &counter{since: last}
	}

	flags := hasBefore*oneIf(c.hasBefore) | hasJump*oneIf(c.jump.exists)
	flags |= hasDip*oneIf(c.dip.exists) | isUndone*oneIf(c.dip.isUndone)
	dst = binary.AppendUvarint(dst, flags)
	dst = appendNumber(appendTime(dst, last-c.since), c.before)

	if c.jump.exists {
		dst = appendNumber(appendNumber(appendTime(dst, last-c.jump.at), c.jump.from), c.jump.high)
	}
	if !c.dip.exists {
		return dst
	}

	dst = appendNumber(appendNumber(appendTime(dst, last-c.dip.at), c.dip.from), c.dip.low)
	dst = binary.AppendUvarint(appendCount(dst, c.dip.steps), math.Float64bits(c.dip.counted))
	return binary.AppendUvarint(dst, math.Float64bits(c.dip.lastRise))
}

func (d *decoder) reading() number { return number{whole: d.number() != 0, bits: d.number()} }

func (d *decoder) counter(last windows.Tick) *counter {
	flags := d.number()
	c := &counter{hasBefore: flags&hasBefore != 0, since: last - d.time(), before: d.reading()}

	if flags&hasJump != 0 {
		c.jump = jump{exists: true, at: last - d.time(), from: d.reading(), high: d.reading()}
	}
	if flags&hasDip != 0 {
		c.dip = dip{exists: true, isUndone: flags&isUndone != 0, at: last - d.time(), from: d.reading(), low: d.reading()}
		c.dip.steps, c.dip.counted = int(d.number()), math.Float64frombits(d.number())
		c.dip.lastRise = math.Float64frombits(d.number())
	}
	return c
}
