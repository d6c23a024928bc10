package query

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/device/latest"
)

// PresentName is the member of a row that has the state of the latest values in each column, by the column's
// name. The state of a path is a [latest.StateJSON], and that of an aggregate is a [Tally]. The column
// latest as a whole has the states of [latest.Values.Doubtful].
const PresentName = "$present"

// Tally is the state of the latest values behind an aggregate.
type Tally struct {
	Time  *string `json:"time"` // of the oldest value
	Unfit uint64  `json:"unfit,omitempty"`
	Stale uint64  `json:"stale,omitempty"`
}

// LatestNames returns the names after "latest." in a column, and whether the column reads latest values.
func (it *Item) LatestNames() ([]string, bool) {
	if it.Path == nil || it.Path.field != FieldLatest {
		return nil, false
	}
	return namesOf(it.Path.Steps[1:]), true
}

// latestNames returns the names after "latest.", or nil. The path may be nil.
func (p *Path) latestNames() []string {
	if p == nil || p.field != FieldLatest {
		return nil
	}
	return namesOf(p.Steps[1:])
}

// IsDoubtful reports whether any of the values is unfit or stale.
func (t Tally) IsDoubtful() bool { return t.Unfit+t.Stale > 0 }

func latestOf(s Source) latest.Values {
	if twin, ok := s.(*Twin); ok {
		return twin.Latest
	}
	if stored, ok := s.(*Stored); ok && stored.Latest != nil {
		return stored.Latest()
	}
	return nil
}

func (q *Query) presentOfRow(s Source) map[string]any {
	d, states := q.doubterOf(s), map[string]any{}
	for i := range q.Items {
		switch names, reads := q.Items[i].LatestNames(); {
		case len(names) > 0:
			if state, ok := d.values.State(names, d.limits, d.freshness.Now); ok {
				states[q.Items[i].Name] = state.JSON()
			}
		case reads:
			if doubtful := d.values.Doubtful(d.limits, d.freshness.Now); len(doubtful) > 0 {
				states[q.Items[i].Name] = doubtful
			}
		}
	}

	if hidden := q.hiddenStates(d); hidden != nil {
		states[ConditionName] = hidden
	}
	return states
}

// tally is a [Tally] of the rows so far.
type tally struct {
	oldest       uint64 // in Unix milliseconds; 0 without a value
	unfit, stale uint64
}

func (t *tally) merge(other tally) {
	if t.oldest == 0 || (other.oldest != 0 && other.oldest < t.oldest) {
		t.oldest = other.oldest
	}
	t.unfit += other.unfit
	t.stale += other.stale
}

// with returns the tally of one device after a further value of that device. The device counts once.
func (t tally) with(other tally) tally {
	t.merge(other)
	if t.unfit > 0 {
		return tally{oldest: t.oldest, unfit: 1}
	}
	return tally{oldest: t.oldest, stale: min(t.stale, 1)}
}

func tallyOf(state latest.State) tally {
	one := tally{oldest: uint64(max(state.Time.UnixMilli(), 0))}
	switch state.Quality {
	case latest.Unfit:
		one.unfit = 1
	case latest.Stale:
		one.stale = 1
	}
	return one
}

func (t *tally) exported() Tally {
	state := Tally{Unfit: t.unfit, Stale: t.stale}
	if t.oldest != 0 {
		state.Time = latest.FormatTime(time.UnixMilli(int64(t.oldest)).UTC())
	}
	return state
}

// tallyRow adds the states of a row's latest values to the columns of its group. undecided is the row's tally
// for the condition.
func (q *Query) tallyRow(d *doubter, undecided tally, into *group) {
	membership := undecided
	if key := d.stateOf(q.GroupBy); key.Quality != "" && d.freshness.Conditions {
		membership = membership.with(tallyOf(key))
	}

	for i := range q.Items {
		one := tallyOf(d.stateOf(q.Items[i].Path))
		if q.Items[i].Aggregate != NoAggregate {
			one = one.with(membership)
		}
		into.columns[i].tally.merge(one)
	}
}

// presentOfGroup returns the states of a group's columns. leftOut has the devices that might belong to the group.
func (q *Query) presentOfGroup(g *group, leftOut tally) map[string]any {
	states := map[string]any{}
	for i := range g.columns {
		t := g.columns[i].tally
		if q.Items[i].Aggregate != NoAggregate {
			t.merge(leftOut)
		}
		if t != (tally{}) {
			states[q.Items[i].Name] = t.exported()
		}
	}
	return states
}

// appendPresent appends the member [PresentName] to an open row, unless there are no states.
func appendPresent(dst []byte, states map[string]any, empty bool) []byte {
	if len(states) == 0 {
		return dst
	}
	text, _ := json.Marshal(states) // texts and numbers always encode
	dst, _ = appendColumn(dst, PresentName, &Value{kind: Object, raw: string(text)}, empty)
	return dst
}

// CutPresent returns a row without its last member [PresentName], and that member's value, or nil. It parses
// only that value, because the rest of the row can be a whole twin. The row must be compact JSON.
func CutPresent(row []byte) (rest, states []byte) {
	const key = `"` + PresentName + `":`
	if !bytes.Contains(row, []byte(key)) { // faster than the search from the end
		return row, nil
	}

	members := bytes.TrimSuffix(row, []byte("}"))
	for before := members; ; {
		at := bytes.LastIndex(before, []byte(key))
		if at < 1 {
			return row, nil
		}
		before = members[:at]
		value := members[at+len(key):]

		// The key may also be the end of a longer name, or lie in a nested object. In a nested object, more than
		// one value follows the key.
		startsMember := members[at-1] == ',' || members[at-1] == '{'
		if startsMember && json.Valid(value) {
			rest = bytes.Clone(bytes.TrimSuffix(before, []byte(",")))
			return append(rest, '}'), bytes.Clone(value)
		}
	}
}
