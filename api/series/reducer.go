package series

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Record is a record of a topic.
type Record struct {
	Partition int32
	Offset    int64
	Timestamp time.Time
	Value     []byte
	Sender    rows.Sender
	// Revision is set for an early result of a window, and for a correction of a result.
	Revision bool
	// Version has the record's key, and what its headers say.
	Version newest.Record
}

// Result is the reduced range.
type Result struct {
	// Complete is false if the reading stopped before the end of the topic.
	Complete bool `json:"complete"`
	// ByWindow says that the range has selected rows by the ends of their windows.
	ByWindow bool `json:"byWindow,omitempty"`

	Count        int64 `json:"count"`        // rows in the range
	Selected     int64 `json:"selected"`     // those of the groups in the query
	WithoutValue int64 `json:"withoutValue"` // rows in the range whose value is not a number
	Revisions    int64 `json:"revisions"`    // rows in the range that are early or corrected results
	Unreadable   int64 `json:"unreadable"`   // records that are not JSON objects, or have no time

	Replaced int64           `json:"replaced"` // rows in the range that were left out, because they are replaced or withdrawn
	Warnings []warning.Coded `json:"warnings,omitempty"`
	Doubts   []doubts.Period `json:"doubts,omitempty"`

	Step  int64   `json:"step"` // length of an interval in milliseconds
	All   []Point `json:"all"`  // of all rows in the range
	Lines []Line  `json:"lines"`

	Groups     []Group `json:"groups"`
	GroupCount int     `json:"groupCount"` // groups that match Query.Find
	MoreGroups bool    `json:"moreGroups"` // further groups exist, and have no statistics

	Rows []Row `json:"rows"` // newest first
}

// Line has the points of one group.
type Line struct {
	Group  string  `json:"group"`
	Points []Point `json:"points"`
}

// Group describes the values of one group in the whole range.
type Group struct {
	Group string `json:"group"`
	Summary
}

// A Reducer computes the result of a query from records.
//
// The times of the rows are not known in advance, so the intervals start at one millisecond and
// are merged whenever the rows span more intervals than the query allows. Each interval length is
// a multiple of the previous length, which makes the result independent of the order of the rows.
//
// If the query names no groups, the lines are those of the first groups by name. A group that
// loses its line to an earlier name can never get the line back, so every line has all its rows.
// Choosing the groups with the highest values instead would need a second pass.
type Reducer struct {
	q           Query
	ends        windows.Span // of the windows in the range
	find        string       // Query.Find in lower case
	scanner     rows.Scanner
	result      Result
	first, last int64 // times of the oldest and the newest value
	all         line
	lines       map[string]line
	lastLine    string // the last name in lines, if the query names no groups
	groups      map[string]*Summary
	newest      newestRows
}

// NewReducer returns a Reducer for a query from [ParseQuery].
func NewReducer(q Query) *Reducer {
	r := &Reducer{
		q: q, ends: doubts.EndsBetween(q.From, q.To), find: strings.ToLower(q.Find),
		result: Result{Step: 1}, first: math.MaxInt64, last: math.MinInt64,
		all: line{}, lines: map[string]line{}, groups: map[string]*Summary{},
	}
	for _, name := range q.Groups {
		r.lines[name] = line{}
	}
	return r
}

// Add counts a record if its row is in the range. It does not keep the record.
func (r *Reducer) Add(record *Record) {
	at := r.timeOf(record)
	if r.q.Time == "" && !r.inRange(record, at) {
		return
	}
	members, err := r.scanner.Scan(record.Value, record.Sender)
	readable := err == nil
	if readable && r.q.Time != "" {
		at, readable = column(members, r.q.Time).Time()
	}
	if !readable {
		if r.inRange(record, r.timeOf(record)) {
			r.result.Unreadable++
		}
		return
	}
	if !r.inRange(record, at) {
		return
	}
	r.result.Count++
	r.result.ByWindow = r.result.ByWindow || r.isWindowEnd(record, at)
	if record.Revision {
		r.result.Revisions++
	}
	t, group := at.UnixMilli(), r.groupOf(members)
	if len(r.q.Groups) == 0 || r.lines[string(group)] != nil {
		r.result.Selected++
		row := Row{Time: t, Partition: record.Partition, Offset: record.Offset}
		if label := &record.Version.Label; record.Version.Labeled {
			row.Period = [2]int64{label.Start.Millis(), label.End.Millis()}
		}
		r.newest.add(row, members, r.q.Rows)
	}
	if v, ok := r.valueOf(members); ok {
		r.addValue(group, Point{First: t, Last: t, Summary: Summary{Count: 1, Min: v, Max: v, Sum: v}})
	} else {
		r.result.WithoutValue++
	}
}

// isWindowEnd reports whether the time of a row is the end of its window, or a column that copies that end.
func (r *Reducer) isWindowEnd(record *Record, t time.Time) bool {
	return record.Version.Labeled && !r.q.AllVersions && t.UnixMilli() == record.Version.Label.End.Millis()
}

// inRange reports whether the range has a record, given the time of its row.
func (r *Reducer) inRange(record *Record, t time.Time) bool {
	if r.isWindowEnd(record, t) {
		return r.ends.HasMillis(t.UnixMilli())
	}
	return (r.q.From.IsZero() || !t.Before(r.q.From)) && (r.q.To.IsZero() || t.Before(r.q.To))
}

var null rows.Value

// column returns the value of the last member with a name, or null. A member whose name differs in
// case matches only if no member has the exact name.
func column(members []rows.Member, name string) *rows.Value {
	for i := len(members) - 1; i >= 0; i-- {
		if string(members[i].Name) == name {
			return &members[i].Value
		}
	}
	for i := len(members) - 1; i >= 0; i-- {
		if len(members[i].Name) == len(name) && strings.EqualFold(string(members[i].Name), name) {
			return &members[i].Value
		}
	}
	return &null
}

// groupOf returns the name of a row's group, which is empty if the row has no such column.
func (r *Reducer) groupOf(members []rows.Member) []byte {
	if r.q.By == "" {
		return nil
	}
	switch v := column(members, r.q.By); {
	case v.Kind == rows.Null:
		return nil
	case len(v.Text) > maxName:
		return []byte(cut(v.Text, maxName))
	default:
		return v.Text
	}
}

// valueOf returns the number that a row adds to the chart. True and false count as 1 and 0.
func (r *Reducer) valueOf(members []rows.Member) (float64, bool) {
	if r.q.Value == "" {
		return 1, true
	}
	v := column(members, r.q.Value)
	if v.True() {
		return 1, true
	}
	if f, ok := v.Float64(); ok {
		return f, true
	}
	n, ok := v.Int64()
	return float64(n), ok || v.Kind == rows.Bool
}

func (r *Reducer) addValue(group []byte, p Point) {
	r.first, r.last = min(r.first, p.First), max(r.last, p.Last)
	step := r.result.Step
	for interval(r.last, step)-interval(r.first, step) >= int64(r.q.Points) {
		step = nextStep(step)
	}
	if step != r.result.Step {
		r.result.Step = step
		r.all.widen(step)
		for _, l := range r.lines {
			l.widen(step)
		}
	}
	r.all.add(p, step)
	if r.q.By == "" {
		return
	}
	if l := r.lineOf(group); l != nil {
		l.add(p, step)
	}
	switch s := r.groups[string(group)]; {
	case s != nil:
		s.merge(p.Summary)
	case r.find != "" && !strings.Contains(strings.ToLower(string(group)), r.find):
	case len(r.groups) == maxGroups:
		r.result.MoreGroups = true
	default:
		first := p.Summary
		r.groups[string(group)] = &first
	}
}

// lineOf returns the line of a group, or nil if the group gets no line.
func (r *Reducer) lineOf(group []byte) line {
	if l := r.lines[string(group)]; l != nil || len(r.q.Groups) > 0 {
		return l
	}
	if len(r.lines) == MaxLines {
		if string(group) > r.lastLine {
			return nil
		}
		delete(r.lines, r.lastLine)
	}
	l := line{}
	r.lines[string(group)] = l
	r.lastLine = slices.Max(slices.Collect(maps.Keys(r.lines)))
	return l
}

// Result returns the result for the records that were added.
func (r *Reducer) Result() Result {
	result := r.result
	result.All, result.Rows, result.Lines = r.all.points(), r.newest.sorted(), []Line{}
	for _, name := range slices.Sorted(maps.Keys(r.lines)) {
		result.Lines = append(result.Lines, Line{name, r.lines[name].points()})
	}
	groups := make([]Group, 0, len(r.groups))
	for name, s := range r.groups {
		groups = append(groups, Group{name, *s})
	}
	slices.SortFunc(groups, func(a, b Group) int {
		order := 0
		switch r.q.Sort {
		case "highest":
			order = cmp.Or(cmp.Compare(b.Max, a.Max), cmp.Compare(b.Count, a.Count))
		case "lowest":
			order = cmp.Or(cmp.Compare(a.Min, b.Min), cmp.Compare(a.Count, b.Count))
		}
		return cmp.Or(order, cmp.Compare(a.Group, b.Group))
	})
	result.Groups, result.GroupCount = groups[:min(len(groups), listedGroups)], len(groups)
	return result
}
