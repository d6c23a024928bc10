package historyapi

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
)

// selected is a message with those of its readings that a request wants.
type selected struct {
	*history.Row
	// readings have their times filled in. In a range by measurement, they are in the order of those times.
	readings []device.Reading
	// first and last are the times by which the range has selected the message or its readings.
	first, last int64
}

// selection applies a range to the messages of a snapshot. By arrival, the snapshot has done that already.
// By measurement, a batch can lie partly within the range.
type selection struct {
	pastsql.Range
	current selected
}

// of returns what the range has of a message, or nil. The result is valid until the next call.
func (s *selection) of(row *history.Row) *selected {
	m := &s.current
	*m = selected{Row: row, readings: m.readings[:0], first: row.Time, last: row.Time}
	all := 0
	for r := range measured.Readings(row) {
		if all++; !s.Measured || s.HasMillis(r.Time) {
			m.readings = append(m.readings, r)
		}
	}
	switch {
	case !s.Measured:
		return m
	case all == 0:
		m.first = measured.Message(row)
		if m.last = m.first; s.HasMillis(m.first) {
			return m
		}
	case len(m.readings) > 0:
		slices.SortStableFunc(m.readings, func(a, b device.Reading) int { return cmp.Compare(a.Time, b.Time) })
		m.first, m.last = m.readings[0].Time, m.readings[len(m.readings)-1].Time
		return m
	}
	return nil
}

// appendReadings appends readings in the form in which a row has them.
func appendReadings(dst device.Readings, readings []device.Reading) device.Readings {
	for _, r := range readings {
		dst = dst.AppendReading(r)
	}
	return dst
}
