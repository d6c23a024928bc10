package keyed

import (
	"math"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// seriesPlan describes an aggregate that holds its argument.
type seriesPlan struct {
	kind windows.AggregateKind
	text string
	rule *stepRule    // of INCREASE
	unit windows.Tick // of INTEGRAL
	// arg is an index into a row's values, and total into the summary. result and divisor are
	// indexes into the operator's aggregates. Only TIME_AVG has a divisor.
	arg, total, result, divisor int
	entry                       [2]windows.Value // buffer for the summary of LASTVALUE
}

// series is the state of one such aggregate in one group. Each aggregate has its own last reading,
// because a device may send its fields in separate messages.
type series struct {
	at      windows.Tick // of the last reading, or Unset
	reading number
	encoded []byte   // the reading of LASTVALUE, which can have any type
	counter *counter // of INCREASE; nil until the first reading

	// The totals of the current slice. Time is added when a reading is replaced or the slice ends.
	sum, lost float64      // of value * time, or of steps; lost is the rounding error of sum
	time      windows.Tick // with a valid value, or in which the condition was met
	fresh     bool         // the slice has a reading
}

// number is a reading. A bigint stays exact, because a counter can exceed the precision of a float.
type number struct {
	bits  uint64
	whole bool
}

func (n number) float() float64 {
	if n.whole {
		return float64(int64(n.bits))
	}
	return math.Float64frombits(n.bits)
}

func (n number) value() windows.Value {
	if n.whole {
		return windows.BigintOf(int64(n.bits))
	}
	return windows.FloatOf(n.float())
}

// number converts an argument, and reports whether the aggregate can use it.
func (p *seriesPlan) number(v *windows.Value) (number, bool) {
	switch v.Kind() {
	case windows.Bigint:
		return number{uint64(v.Bigint()), true}, true
	case windows.Float:
		return number{math.Float64bits(v.Float()), false}, true
	case windows.Bit:
		return number{oneIf(v.Bit()), true}, p.kind == windows.TimeWhen
	case windows.String:
		if parsed, ok := windows.ParseNumber(v.Str()); ok {
			return p.number(&parsed)
		}
	}
	return number{}, false
}

func oneIf(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// add adds to the sum, and keeps the rounding error (Knuth's two-sum).
func (s *series) add(x float64) {
	sum := s.sum + x
	added := sum - s.sum
	s.sum, s.lost = sum, s.lost+((s.sum-(sum-added))+(x-added))
}

// elapse adds a time for which the last reading was valid.
func (s *series) elapse(kind windows.AggregateKind, span windows.Tick) {
	switch {
	case kind == windows.TimeAvg, kind == windows.Integral:
		// The outer conversion forbids a fused multiply-add, which would round differently on some processors.
		s.add(float64(s.reading.float() * float64(span)))
		s.time += span
	case kind == windows.TimeWhen && s.reading.float() != 0:
		s.time += span
	}
}

// read replaces the last reading of a series by a row's argument, which is not NULL. meter is the same series of
// the row's meter.
func (h *Held) read(p *seriesPlan, g *heldGroup, s, meter *series, row *stage.Row) {
	v, counts := &row.Values[p.arg], h.side != Early
	if p.kind == windows.LastValue {
		s.at, s.encoded, s.fresh = row.Time, rowstore.AppendValue(s.encoded[:0], v), s.fresh || counts
		return
	}
	n, ok := p.number(v)
	switch {
	case !ok:
		if counts {
			h.opt.Storage.Remarks.Report(remark.Event{Kind: remark.NotANumber, Text: p.text, Value: *v, Group: row.Key})
		}
		return
	case p.kind == windows.Increase:
		h.judgeStep(p, s, meter, row, n)
	default:
		s.elapse(p.kind, h.validFor(g, s.at, row.Time))
	}
	s.at, s.reading, s.fresh = row.Time, n, s.fresh || counts
}

// summarize moves the totals of a series into the summary, at the end of a slice.
func (h *Held) summarize(p *seriesPlan, g *heldGroup, s *series, end windows.Tick) (err error) {
	span, total := h.validFor(g, s.at, end), h.summary[p.total:]
	s.elapse(p.kind, span)
	switch {
	case p.kind == windows.TimeAvg:
		total[0], total[1] = windows.FloatOf(s.sum+s.lost), windows.BigintOf(int64(s.time))
	case p.kind == windows.TimeWhen:
		total[0] = windows.BigintOf(int64(s.time))
	case !s.fresh && !p.holds(s, span):
		total[0] = windows.Value{}
	case p.kind == windows.Increase, p.kind == windows.Integral:
		total[0] = windows.FloatOf(s.sum + s.lost)
	default: // the lowest entry of a window is that of its last slice
		p.entry[0], total[0] = windows.BigintOf(-int64(end)), windows.ArrayOf(p.entry[:])
		p.entry[1], _, err = rowstore.DecodeValue(s.encoded)
	}
	s.sum, s.lost, s.time, s.fresh = 0, 0, 0, false
	return err
}

// holds reports whether a series has a value for a slice without readings, in which its last reading was valid for a span.
func (p *seriesPlan) holds(s *series, span windows.Tick) bool {
	switch p.kind {
	case windows.Increase: // what a silent meter has counted is unknown
		return false
	case windows.Integral: // another group may have ended the reading since
		return s.time > 0
	}
	return span > 0
}

// value returns the aggregate's result, given the operator's totals of a window.
func (p *seriesPlan) value(totals []windows.Value) windows.Value {
	switch total := &totals[p.result]; {
	case total.IsNull() || p.kind == windows.Increase:
		return *total
	case p.kind == windows.LastValue:
		return total.Array()[0].Array()[1]
	case p.kind == windows.Integral:
		return windows.FloatOf(total.Float() / float64(p.unit))
	case p.kind == windows.TimeWhen:
		return windows.FloatOf(float64(total.Bigint()) / float64(windows.Second))
	case totals[p.divisor].Bigint() > 0:
		return windows.FloatOf(total.Float() / float64(totals[p.divisor].Bigint()))
	}
	return windows.Value{}
}
