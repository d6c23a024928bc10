package deletions

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/internal/binread"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// A deletion has at most maxSpans of each kind of time, or fewSpans if the hub has more than manyDeletions.
// The nearest spans are joined, so a device that has reported every hour has one span for each stretch of its life.
const maxSpans, fewSpans, manyDeletions = 256, 8, 2000

// Collector finds the times of the rows that a deletion hides, so that only their windows are affected. The zero
// value has no rows.
type Collector struct {
	arrived, measured spans
	newest            int64
}

// Add adds a row, which needs its time, its properties and its readings.
func (c *Collector) Add(row *history.Row) {
	c.arrived.add(history.Period{From: row.Time, To: row.Time + 1})
	c.newest = max(c.newest, row.Time)

	original := *row
	original.Readings = device.Readings(row.Readings).Original() // a row may still have counted a voided reading
	if len(original.Readings) == 0 {
		at := measured.Message(row)
		c.measured.add(history.Period{From: at, To: at + 1})
	}

	for r := range measured.Readings(&original) {
		c.measured.add(history.Period{From: r.Time, To: r.Time + 1})
	}
}

// IsEmpty reports whether no row has been added.
func (c *Collector) IsEmpty() bool { return c.newest == 0 }

// Newest returns the latest arrival of an added row, or 0.
func (c *Collector) Newest() int64 { return c.newest }

// addEarlier adds the times of an earlier deletion of the same device.
func (c *Collector) addEarlier(d Deletion) {
	times := d.DecodeTimes()
	for _, s := range times.Arrived {
		c.arrived.add(history.PeriodOf(s))
	}
	for _, s := range times.Measured {
		c.measured.add(history.PeriodOf(s))
	}
}

// encode returns [Deletion.Times]. Each list has its length, and then the distances between its successive bounds.
func (c *Collector) encode(limit int) string {
	var out []byte
	for _, list := range []spans{c.arrived, c.measured} {
		list = slices.Clone(list).joined(limit)
		out = binary.AppendUvarint(out, uint64(len(list)))

		var last int64
		for _, p := range list {
			out = binary.AppendUvarint(binary.AppendUvarint(out, uint64(p.From-last)), uint64(p.To-p.From))
			last = p.To
		}
	}
	return base64.StdEncoding.EncodeToString(out)
}

// DecodeTimes returns when the hidden rows arrived and were measured. If that is not known, it is any earlier time.
func (d Deletion) DecodeTimes() *history.Times {
	encoded, _ := base64.StdEncoding.DecodeString(d.Times) // a damaged text fails below
	in := binread.New(encoded)

	list := func() (all []windows.Span) {
		var last int64
		for range in.UpTo(maxSpans) {
			from := last + in.UpTo(windows.MaxTick.Millis())
			last = from + in.UpTo(windows.MaxTick.Millis())
			all = append(all, windows.SpanOfMillis(from, last))
		}
		return all
	}

	if times := (&history.Times{Arrived: list(), Measured: list()}); !in.Failed() {
		return times
	}
	return history.TimesThrough(d.Through)
}

type spans []history.Period

func (s *spans) add(p history.Period) {
	p.From = max(p.From, 0)
	*s = append(*s, p)

	if len(*s) >= 16*maxSpans {
		*s = s.joined(4 * maxSpans)
	}
}

// joined sorts the spans, and closes the smallest gaps until at most limit spans are left.
func (s spans) joined(limit int) spans {
	slices.SortFunc(s, func(a, b history.Period) int { return cmp.Compare(a.From, b.From) })

	for gap := int64(0); ; gap = 2*gap + 1 {
		out := s[:0]
		for _, p := range s {
			if last := len(out) - 1; last >= 0 && p.From-out[last].To <= gap {
				out[last].To = max(out[last].To, p.To)
			} else {
				out = append(out, p)
			}
		}

		s = out
		if len(s) <= limit {
			return s
		}
	}
}
