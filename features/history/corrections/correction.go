package corrections

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
)

// Correction voids some readings of one device, or gives them other values. Times are Unix milliseconds.
type Correction struct {
	ID     string `json:"id"`
	Time   int64  `json:"time"`
	By     string `json:"by,omitempty"`
	Reason string `json:"reason,omitempty"`

	// Module, unless it is nil, limits the correction to the messages of that module, or of the device itself.
	Module *string `json:"module,omitempty"`
	// Fields is empty if whole readings are voided.
	Fields []Field `json:"fields,omitempty"`
	// Others are the other members of the chosen readings, if each of those has all of Fields: see [Correction.successors].
	Others []string `json:"others,omitempty"`

	Runs []Run `json:"runs"`
	Extent
	// Readings counts the readings that the correction changed when it was made.
	Readings int64 `json:"readings"`
}

// Extent says where the chosen readings were when they were chosen.
type Extent struct {
	Arrived  history.Period `json:"arrived"`
	Measured history.Period `json:"measured"`
}

// Field is a member that a correction changes.
type Field struct {
	Name string `json:"name"`
	// Value is nil if the field is voided. Was is the value that it replaces, if all chosen readings agree.
	Value json.RawMessage `json:"value,omitempty"`
	Was   json.RawMessage `json:"was,omitempty"`
	// OnlyReplaces keeps the value from the readings that lack the field, because the device sends it separately.
	OnlyReplaces bool `json:"onlyReplaces,omitempty"`
}

// Run has the rows of the device in one partition, from one place to another. Later messages come after the run,
// and each import has a partition to itself, so a run never gains a row.
type Run struct {
	Partition int32 `json:"partition"`
	From      Place `json:"from"`
	To        Place `json:"to"`
	// Count, unless it is 0, limits the run to that many readings of a row, after the first Skip.
	Skip  int `json:"skip,omitempty"`
	Count int `json:"count,omitempty"`
}

// Place has the arrival time and the offset of a row. Offsets alone start again after a restore.
type Place [2]int64

func placeOf(row *history.Row) Place { return Place{row.Time, row.Offset} }

func (p Place) compare(other Place) int {
	return cmp.Or(cmp.Compare(p[0], other[0]), cmp.Compare(p[1], other[1]))
}

func (r *Run) has(row *history.Row) bool {
	at := placeOf(row)
	return r.Partition == row.Partition && r.From.compare(at) <= 0 && at.compare(r.To) <= 0
}

// IsVoid reports whether the correction only takes values away.
func (c *Correction) IsVoid() bool { return len(c.Fields) == 0 || c.Fields[0].Value == nil }

// Has reports whether the correction has chosen any reading of a row of its device.
func (c *Correction) Has(row *history.Row) bool {
	if row.Time < c.Arrived.From || row.Time >= c.Arrived.To {
		return false
	}

	return c.IsOfSender(row) && slices.ContainsFunc(c.Runs, func(r Run) bool { return r.has(row) })
}

// IsOfSender reports whether a row of the device is from a sender that the correction concerns.
func (c *Correction) IsOfSender(row *history.Row) bool {
	return c.Module == nil || *c.Module == string(row.Module)
}

// List has the corrections of one device, oldest first.
type List []Correction

// Apply returns the readings that a row of the device has under the corrections. The row needs all columns, and
// may already be corrected in any way.
func (l List) Apply(row *history.Row) device.Readings {
	original := device.Readings(row.Readings).Original()
	if !l.Has(row) {
		return original
	}

	m := l.message(row)
	if !m.changed {
		return original
	}

	corrected := m.encode()
	if original.HasShared() && len(corrected) > len(original) {
		corrected = corrected.Share()
	}
	return corrected.CorrectedFrom(original)
}

// Has reports whether any correction has chosen a reading of a row.
func (l List) Has(row *history.Row) bool {
	for i := range l {
		if l[i].Has(row) {
			return true
		}
	}
	return false
}

func (l List) message(row *history.Row) *message {
	m := messageOf(row)
	for i := range l {
		if l[i].Has(row) {
			m.apply(&l[i], row)
		}
	}
	return m
}

// message has the lines of one row while corrections change them.
type message struct {
	lines   []line
	changed bool
}

type line struct {
	device.Reading
	sent   device.Reading // without any correction
	number int            // among the lines that are not errors; -1 for an error
	voided bool
}

// messageOf returns what queries see of a row without any correction, also if its sender had no type.
func messageOf(row *history.Row) *message {
	m := &message{}

	readings := 0
	for r := range Uncorrected(row).All() {
		l := line{Reading: r, sent: r, number: -1}
		if r.Error == nil {
			l.number, readings = readings, readings+1
		}
		m.lines = append(m.lines, l)
	}
	return m
}

// Uncorrected returns the driver's readings of a row. Without a driver, each JSON object of the body is a reading.
func Uncorrected(row *history.Row) device.Readings {
	all := device.Readings(row.Readings).Original()
	if len(all) > 0 {
		return all
	}

	at := measured.Message(row)
	if at == row.Time {
		at = 0
	}
	return pastsql.BodyReadings(row.Body, at)
}

func (m *message) apply(c *Correction, row *history.Row) {
	for _, r := range c.Runs {
		if !r.has(row) {
			continue
		}

		// This also covers a message of which no reading can be made.
		voidsAll := r.Count == 0 && len(c.Fields) == 0
		m.changed = m.changed || voidsAll

		for i := range m.lines {
			l := &m.lines[i]
			isChosen := l.number >= r.Skip && (r.Count == 0 || l.number < r.Skip+r.Count)
			if isChosen || voidsAll {
				m.changed = l.apply(c) || m.changed
			}
		}
	}
}

// apply reports whether it has changed the line.
func (l *line) apply(c *Correction) bool {
	switch {
	case l.voided && c.IsVoid():
		return false
	case len(c.Fields) == 0:
		l.voided = true
		return true
	case l.voided: // the owner knows the right values, but not those of the other fields
		l.Reading, l.voided = device.Reading{Time: l.Time, JSON: []byte("{}"), Type: l.Type}, false
	}

	r, sent := readingOf(l.Reading), readingOf(l.sent)
	for _, f := range c.Fields {
		successors := c.successors(sent, f)
		for _, next := range successors {
			r.set(next)
		}

		isElsewhere := f.OnlyReplaces || len(successors) > 0
		if sent.has(f.Name) || !isElsewhere {
			r.set(f)
		}
	}

	before := l.Reading
	l.Reading = r.encode()
	return !bytes.Equal(before.JSON, l.JSON) || !bytes.Equal(before.Unfit, l.Unfit)
}

func (m *message) encode() (all device.Readings) {
	for _, l := range m.lines {
		if !l.voided {
			all = all.AppendReading(l.Reading)
		}
	}
	return all
}
