package analytic

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"unsafe"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// formatVersion is the first byte of a stored history. See docs/internals/formats/analytic.md.
const formatVersion = 1

// history is the state of one key. It has a track for each call.
type history []track

// track is what one call keeps for one key.
type track struct {
	queues      []queue // CollectTop has one for each rank; all other functions have one
	totals      *totals
	martingales *martingales
}

// queuesOf returns how many queues a call needs.
func queuesOf(c *sql.AnalyticCall) int {
	if c.Kind == sql.AnalyticCollectTop {
		return int(c.Count)
	}
	return 1
}

func (s *Stage) newHistory() history {
	if s.queues == 1 { // The usual case takes one allocation, which saves two cache misses for each row.
		one := &struct {
			tracks [1]track
			queues [1]queue
			tail   [32]byte
		}{}
		one.tracks[0].queues, one.queues[0].tail = one.queues[:], one.tail[:0]
		return one.tracks[:]
	}
	h, queues := make(history, len(s.calls)), make([]queue, s.queues)
	for i := range queues {
		queues[i].id = uint32(i)
	}
	for i := range h {
		n := queuesOf(&s.calls[i])
		h[i].queues, queues = queues[:n], queues[n:]
	}
	return h
}

func (h history) empty() bool {
	for i := range h {
		for j := range h[i].queues {
			if h[i].queues[j].len > 0 {
				return false
			}
		}
	}
	return true
}

func sizeOfHistory(h *history) int {
	size := len(*h) * int(unsafe.Sizeof(track{}))
	for i := range *h {
		t := &(*h)[i]
		for j := range t.queues {
			size += int(unsafe.Sizeof(queue{})) + cap(t.queues[j].head) + cap(t.queues[j].tail)
		}
		if t.totals != nil {
			words := cap(t.totals.sum.mantissa.Bits()) + cap(t.totals.squares.mantissa.Bits())
			size += int(unsafe.Sizeof(totals{})) + words*bits.UintSize/8
		}
		if t.martingales != nil {
			size += int(unsafe.Sizeof(martingales{}))
		}
	}
	return size
}

// What follows the queues of a stored track.
const (
	hasNothing = iota
	hasTotals
	hasMartingales
)

func appendHistory(dst []byte, h *history) []byte {
	dst = append(dst, formatVersion)
	for _, t := range *h {
		for _, q := range t.queues {
			dst = binary.AppendVarint(dst, q.len)
			dst = binary.AppendVarint(dst, int64(q.low))
			dst = binary.AppendVarint(dst, int64(q.high))
			dst = appendBytes(appendBytes(dst, q.head), q.tail)
		}
		switch m := t.martingales; {
		case t.totals != nil:
			dst = binary.AppendVarint(binary.AppendVarint(dst, hasTotals), t.totals.floats)
			dst = appendExact(appendExact(dst, &t.totals.sum), &t.totals.squares)
		case m != nil:
			dst = binary.AppendVarint(binary.AppendVarint(dst, hasMartingales), int64(m.period))
			for _, f := range m.sums() {
				dst = binary.AppendVarint(dst, int64(math.Float64bits(*f)))
			}
		default:
			dst = binary.AppendVarint(dst, hasNothing)
		}
	}
	return dst
}

func (m *martingales) sums() [4]*float64 {
	return [...]*float64{&m.current.rise, &m.current.fall, &m.young.rise, &m.young.fall}
}

func appendBytes(dst, b []byte) []byte { return append(binary.AppendVarint(dst, int64(len(b))), b...) }

func appendExact(dst []byte, x *exact) []byte {
	dst = binary.AppendVarint(binary.AppendVarint(dst, int64(x.mantissa.Sign())), int64(x.exponent))
	return appendBytes(dst, x.mantissa.Bytes())
}

func (s *Stage) decodeHistory(b []byte, h *history) error {
	if len(b) == 0 || b[0] != formatVersion {
		return fmt.Errorf("the saved history of analytic functions has an unknown format version; run the version of gemello that saved the pipeline's state, or a newer version%.0w", windows.ErrState)
	}
	r := reader{rest: b[1:]}
	*h = s.newHistory()
	for i := range *h {
		t := &(*h)[i]
		for j := range t.queues {
			q := &t.queues[j]
			q.len, q.low, q.high = r.number(), uint64(r.number()), uint64(r.number())
			q.head, q.tail = r.bytes(), r.bytes()
		}
		switch r.number() {
		case hasNothing:
		case hasTotals:
			t.totals = &totals{floats: r.number()}
			r.exact(&t.totals.sum)
			r.exact(&t.totals.squares)
		case hasMartingales:
			t.martingales = &martingales{period: windows.Tick(r.number())}
			for _, f := range t.martingales.sums() {
				*f = math.Float64frombits(uint64(r.number()))
			}
		default:
			r.malformed = true
		}
	}
	if r.malformed || len(r.rest) > 0 {
		return fmt.Errorf("the saved history of analytic functions is malformed; %w", windows.ErrState)
	}
	return nil
}

// reader reads a stored history. Once the bytes are malformed, its results mean nothing.
type reader struct {
	rest      []byte
	malformed bool
}

func (r *reader) number() int64 {
	n, size := binary.Varint(r.rest)
	if size <= 0 {
		r.malformed = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *reader) bytes() []byte {
	n := r.number()
	if n < 0 || n > int64(len(r.rest)) {
		r.malformed = true
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) exact(x *exact) {
	const maxExponent = 1 << 12 // beyond that of any sum of squares
	sign, exponent := r.number(), r.number()
	r.malformed = r.malformed || exponent < -maxExponent || exponent > maxExponent
	x.exponent = int(exponent)
	if x.mantissa.SetBytes(r.bytes()); sign < 0 {
		x.mantissa.Neg(&x.mantissa)
	}
}
