package panels

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// comparedMember has a row's values of the compared period, by column.
const comparedMember = "$compared"

// tableRow is a row whose members can be changed.
type tableRow struct {
	members map[string]json.RawMessage
	bounds  *[2]int64 // may be nil
}

func (t *table) decoded() []tableRow {
	all := make([]tableRow, len(t.rows))
	for i, row := range t.rows {
		_ = json.Unmarshal(row, &all[i].members) // add has checked the row
		if t.periods != nil {
			all[i].bounds = t.periods.Bounds[i]
		}
	}
	return all
}

func (t *table) hasValues() bool { return len(t.valueColumns(t.decoded())) > 0 }

// valueColumns returns the columns that have a number in some row, and that are no keys of GROUP BY.
func (t *table) valueColumns(all []tableRow) []string {
	return slices.DeleteFunc(slices.Clone(t.columns), func(column string) bool {
		hasNumber := slices.ContainsFunc(all, func(row tableRow) bool {
			_, err := strconv.ParseFloat(string(row.members[column]), 64)
			return err == nil
		})
		return !hasNumber || t.query.Outputs[0].ContentOf(column) == sql.KeyContent
	})
}

// window returns the window whose bounds name the rows, or nil.
func (t *table) window() *window {
	if t.periods == nil {
		return nil
	}
	return windowOf(t.query.written, t.periods.Column)
}

func (t *table) period() windows.Span {
	if w := t.window(); w != nil {
		return w.usualPeriod()
	}
	if t.periods == nil || len(t.rows) == 0 || t.periods.Bounds[0] == nil {
		return windows.Span{}
	}
	return spanOf(t.periods.Bounds[0])
}

func spanOf(bounds *[2]int64) windows.Span {
	return windows.Span{After: windows.TickOfMillis(bounds[0]), Until: windows.TickOfMillis(bounds[1])}
}

// key returns a text that is equal for the rows of one period and group.
func (r tableRow) key(groups []string) string {
	var parts []string
	if r.bounds != nil {
		parts = append(parts, strconv.FormatInt(r.bounds[0], 10))
	}
	for _, column := range groups {
		if _, isTime := timeIn(r.members[column]); !isTime { // a time differs between the two ranges
			parts = append(parts, string(r.members[column]))
		}
	}
	return strings.Join(parts, ",")
}

func timeIn(value json.RawMessage) (windows.Tick, bool) {
	return windows.RecognizeTime(strings.Trim(string(value), `"`))
}

func (t *table) join(other answer, by comparison) {
	earlier, _ := other.(*table)
	present, before := t.decoded(), t.placed(earlier.decoded(), by)
	values := t.valueColumns(slices.Concat(present, before))
	groups := slices.DeleteFunc(slices.Clone(t.columns), func(column string) bool { return slices.Contains(values, column) })

	byKey := map[string]tableRow{}
	for _, row := range present {
		byKey[row.key(groups)] = row
	}

	// A group that has ended, such as a dead meter, gets a row without values. But if rows are left out, nothing says
	// that the group has ended.
	hasAllRows := !t.notes.Truncated && t.query.Outputs[0].Top == math.MaxInt64
	for _, old := range before {
		row, found := byKey[old.key(groups)]
		if !found && hasAllRows && len(values) > 0 {
			row, found = old.without(values), true
			byKey[old.key(groups)] = row
			present = append(present, row)
		}
		if found && row.members[comparedMember] == nil {
			row.members[comparedMember] = old.only(values)
		}
	}

	if !t.query.Outputs[0].Sorted() {
		slices.SortStableFunc(present, func(a, b tableRow) int { return cmp.Compare(a.start(), b.start()) })
	}
	t.encodeRows(present)
}

// placed gives compared rows the periods beside which they are shown, and drops those that have no place.
func (t *table) placed(all []tableRow, by comparison) (kept []tableRow) {
	w := t.window()
	for _, row := range all {
		if row.bounds == nil {
			kept = append(kept, row)
			continue
		}

		moved, ok := by.place(spanOf(row.bounds), w)
		if w != nil {
			moved = t.query.periods.within(moved)
		}
		row.bounds = &[2]int64{moved.After.Millis(), moved.Until.Millis()}

		for name, value := range row.members {
			if _, isTime := timeIn(value); isTime {
				row.members[name] = nil
			}
		}
		label := moved.After
		if t.labeler.isEnd {
			label = moved.Until
		}
		row.members[t.periods.Column] = rest.Marshal(label.Time().Format(time.RFC3339))

		if ok {
			kept = append(kept, row)
		}
	}
	return kept
}

func (r tableRow) start() int64 {
	if r.bounds == nil {
		return 0
	}
	return r.bounds[0]
}

// without returns a copy in which some columns are NULL.
func (r tableRow) without(columns []string) tableRow {
	r.members = maps.Clone(r.members)
	delete(r.members, missingColumn)
	for _, column := range columns {
		r.members[column] = nil
	}
	return r
}

// only returns an object with some columns, and with what those lack.
func (r tableRow) only(columns []string) json.RawMessage {
	members := maps.Clone(r.members)
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool {
		return name != missingColumn && !slices.Contains(columns, name)
	})
	return rest.Marshal(members)
}

func (t *table) encodeRows(all []tableRow) {
	t.rows = make([]json.RawMessage, len(all))
	bounds := make([]*[2]int64, len(all))
	for i, row := range all {
		t.rows[i] = rest.Marshal(row.members)
		bounds[i] = row.bounds
	}

	if t.periods != nil {
		t.periods.Bounds = bounds
	}
}
