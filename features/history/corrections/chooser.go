package corrections

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	// MaxRuns limits the size of a correction. Only messages outside the range that have arrived between the
	// chosen messages cause further runs.
	MaxRuns = 500
	// maxOthers limits [Correction.Others].
	maxOthers = 32
)

// Chooser makes a correction of the rows that it is shown.
type Chooser struct {
	// Correction must have its Module and Fields. The chooser adds the runs, the extent and the count.
	Correction
	// Times has the times of measurement to choose.
	Times windows.Span
	// Where has the values that a chosen reading must have.
	Where map[string]json.RawMessage
	// ArrivedBefore, unless it is zero, leaves out the rows from that arrival time on.
	ArrivedBefore time.Time
	// Adds also chooses the readings that lack the corrected fields, but only the first of them.
	Adds bool

	open    map[int32]int // by partition, the index of the run that the next row can continue
	sparse  bool          // a chosen reading lacks a field
	members []string
	seen    bool
}

// Add takes the next row of the device, in the order of arrival.
func (c *Chooser) Add(row *history.Row) error {
	if !c.Considers(row) {
		return nil
	}

	m := messageOf(row)
	chosen, readings := c.choose(m, row)
	isWhole := c.IsVoid() && len(chosen) == readings
	if readings == 0 { // a message without readings counts for its own time
		isWhole = c.TakesUnreadable() && c.Times.HasMillis(measured.Message(row))
	}
	if isWhole && readings == 0 {
		c.Measured.Extend(windows.WholeMillisecond(measured.Message(row)))
	}

	if isWhole {
		c.addRow(row)
	} else {
		delete(c.open, row.Partition)
		c.addReadings(row, chosen)
	}

	if len(c.Runs) > MaxRuns {
		return fmt.Errorf("%w: the readings are scattered over more than %d stretches of messages; choose a shorter range", device.ErrArgument, MaxRuns)
	}
	if isWhole || len(chosen) > 0 {
		c.Arrived.Extend(windows.WholeMillisecond(row.Time))
	}
	return nil
}

// Considers reports whether a row has the right sender and arrival time.
func (c *Chooser) Considers(row *history.Row) bool {
	return c.IsOfSender(row) && (c.ArrivedBefore.IsZero() || row.Time < c.ArrivedBefore.UnixMilli())
}

// TakesUnreadable reports whether the chooser also takes the messages of which no reading can be made.
func (c *Chooser) TakesUnreadable() bool { return len(c.Fields)+len(c.Where) == 0 }

// Matches reports whether a reading has the values of [Chooser.Where].
func (c *Chooser) Matches(one device.Reading) bool {
	if len(c.Where) == 0 {
		return true
	}

	r := readingOf(one)
	for name, value := range c.Where {
		if !sameValue(r.get(name), value) {
			return false
		}
	}
	return true
}

// choose returns the numbers of the chosen readings of a row, and how many readings the row has.
func (c *Chooser) choose(m *message, row *history.Row) (chosen []int, readings int) {
	for _, l := range m.lines {
		if l.number < 0 {
			continue
		}
		readings++

		at := cmp.Or(l.Time, row.Time)
		if !c.Times.HasMillis(at) || !c.Matches(l.Reading) {
			continue
		}

		// Devices may send their fields in separate messages. Voiding a missing field does no harm, and saves runs.
		r := readingOf(l.Reading)
		hasField := slices.ContainsFunc(c.Fields, func(f Field) bool { return r.has(f.Name) })
		gainsField := c.Adds && !c.seen
		if c.IsVoid() || hasField || gainsField {
			chosen = append(chosen, l.number)
			c.Measured.Extend(windows.WholeMillisecond(at))
			c.noteMembers(r)
		}
	}
	return chosen, readings
}

// noteMembers collects what [Correction.successors] needs.
func (c *Chooser) noteMembers(r *reading) {
	for i := range c.Fields {
		f := &c.Fields[i]
		value := r.get(f.Name)
		c.sparse = c.sparse || value == nil

		if !c.seen {
			f.Was = value
		} else if !bytes.Equal(f.Was, value) {
			f.Was = nil
		}
	}
	c.seen = true

	for _, m := range r.members {
		if len(c.members) <= maxOthers && !slices.Contains(c.members, m.name) {
			c.members = append(c.members, m.name)
		}
	}

	c.Others = nil
	if len(c.Fields) == 1 && !c.sparse && len(c.members) <= maxOthers {
		c.Others = c.members
	}
}

func (c *Chooser) addRow(row *history.Row) {
	if i, isOpen := c.open[row.Partition]; isOpen {
		c.Runs[i].To = placeOf(row)
		return
	}

	if c.open == nil {
		c.open = map[int32]int{}
	}
	c.open[row.Partition] = len(c.Runs)
	c.Runs = append(c.Runs, Run{Partition: row.Partition, From: placeOf(row), To: placeOf(row)})
}

func (c *Chooser) addReadings(row *history.Row, numbers []int) {
	for i, number := range numbers {
		if i > 0 && numbers[i-1] == number-1 {
			c.Runs[len(c.Runs)-1].Count++
			continue
		}
		c.Runs = append(c.Runs, Run{Partition: row.Partition, From: placeOf(row), To: placeOf(row), Skip: number, Count: 1})
	}
}

// Difference is a reading that a correction or an undo changes. Before or After is nil if the reading is voided.
type Difference struct {
	Time          int64
	Before, After []byte
}

// Differences returns the readings of a row that differ under two lists.
func Differences(row *history.Row, before, after List) (all []Difference) {
	old, next := before.message(row), after.message(row)

	for i, l := range old.lines {
		was, is := l.shown(), next.lines[i].shown()
		if !bytes.Equal(was, is) || !bytes.Equal(l.Unfit, next.lines[i].Unfit) {
			all = append(all, Difference{Time: cmp.Or(l.Time, row.Time), Before: was, After: is})
		}
	}

	if len(old.lines) == 0 && old.changed != next.changed { // the body is not JSON
		all = append(all, Difference{Time: measured.Message(row)})
	}
	return all
}

func (l *line) shown() []byte {
	switch {
	case l.voided:
		return nil
	case l.Error != nil:
		return l.Error
	}
	return l.JSON
}

// FieldValue returns the JSON of a reading's field, or nil.
func FieldValue(r device.Reading, name string) json.RawMessage { return readingOf(r).get(name) }

// HasField reports whether a reading has a value for a field, or had one that was unfit.
func HasField(r device.Reading, name string) bool { return readingOf(r).has(name) }
