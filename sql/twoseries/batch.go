package twoseries

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Limits for one message, because comparing two events means parsing both.
const (
	maxComparisons = 8
	maxKept        = 256      // events, each the first with some field and time
	maxKeptBytes   = 64 << 10 // of those events
	maxNamed       = 4        // members in a finding
)

// batch has the first event of the current message for each field and time.
type batch struct {
	message     int64
	first       map[uint64]keptEvent
	texts       []byte
	comparisons int
}

type keptEvent struct{ number, from, to int }

// A difference is a member in which two events differ.
type difference struct {
	path []string
	role role
	a, b windows.Value
}

// sameTime notes an event that has a field. If an earlier event of the message has that field for the same
// time, it returns the members that tell the two series apart, with the most likely name first.
func (b *batch) sameTime(key uint64, field []string, e *Event) []difference {
	if b.first == nil || b.message != e.Message {
		clear(b.first)
		b.message, b.texts, b.comparisons = e.Message, b.texts[:0], 0
	}
	if b.first == nil {
		b.first = map[uint64]keptEvent{}
	}

	key ^= uint64(e.Measured)
	first, seen := b.first[key]
	switch {
	case !seen && len(b.first) < maxKept && len(b.texts)+len(e.JSON) <= maxKeptBytes:
		b.first[key] = keptEvent{e.Number, len(b.texts), len(b.texts) + len(e.JSON)}
		b.texts = append(b.texts, e.JSON...)
		return nil
	case !seen || first.number == e.Number:
		return nil
	case b.comparisons == maxComparisons || len(e.JSON) > maxKeptBytes:
		return nil
	}

	b.comparisons++
	earlier, _ := jsontext.Parse(b.texts[first.from:first.to]) // what is no object has no members that differ
	later, _ := jsontext.Parse(bytes.Clone(e.JSON))

	c := comparison{field: field, timed: e.Measured != 0}
	c.compare(nil, &earlier, &later)
	return c.names(e.Measured != 0)
}

// comparison collects the differences between two events.
type comparison struct {
	field       []string
	differences []difference
	timed       bool // the events say that their times are equal, and do not only share their arrival
}

func (c *comparison) compare(path []string, a, b *windows.Value) {
	if a.Kind() == windows.Record && b.Kind() == windows.Record {
		others := b.Record().Fields
		for _, m := range a.Record().Fields[:min(len(a.Record().Fields), maxKept)] {
			if i := slices.IndexFunc(others, func(o windows.Field) bool { return o.Name == m.Name }); i >= 0 {
				c.compare(append(slices.Clip(path), m.Name), &m.Value, &others[i].Value)
			}
		}
		return
	}
	if len(path) == 0 || slices.EqualFunc(path, c.field, strings.EqualFold) {
		return
	}

	d := difference{path, roleOf(path), *a, *b}
	if isTime(a) {
		d.role = stamp
	}
	if digestOf(a) != digestOf(b) {
		c.differences = append(c.differences, d)
	} else if d.role == stamp {
		c.timed = true
	}
}

// names returns the differences that name a series. hasDriverTime says that a driver has found the times equal.
func (c *comparison) names(hasDriverTime bool) (names []difference) {
	for _, d := range c.differences {
		switch {
		case d.role == stamp && !hasDriverTime: // a log
			return nil
		case len(d.path) == 1 && strings.EqualFold(d.path[0], "deviceId"): // remark.OtherDevice has its own advice
			return nil
		case d.role == label, d.role == measurement && isWord(&d.a):
			names = append(names, d)
		}
	}

	if i := slices.IndexFunc(c.differences, difference.countsUp); i >= 0 && names == nil && c.timed {
		return c.differences[i : i+1]
	}
	slices.SortStableFunc(names, func(a, b difference) int { return cmp.Compare(b.role, a.role) })
	return names[:min(len(names), maxNamed)]
}

// countsUp reports whether a member looks like the index of the first two elements, as in cell 1 and cell 2.
func (d difference) countsUp() bool {
	if d.role != measurement || d.a.Kind() != windows.Bigint || d.b.Kind() != windows.Bigint {
		return false
	}

	first := d.a.Bigint()
	return (first == 0 || first == 1) && d.b.Bigint() == first+1
}

func describe(field string, differences []difference) string {
	var texts []string
	for _, d := range differences {
		texts = append(texts, fmt.Sprintf("%s %.40s and %.40s", syntax.PathText(d.path), jsontext.AppendValue(nil, &d.a), jsontext.AppendValue(nil, &d.b)))
	}
	return field + " for " + strings.Join(texts, ", ")
}
