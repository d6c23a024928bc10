package trial

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/payload"
	"github.com/gemello/gemello/windows/sql"
)

// maxNamed bounds the records that an explanation names one by one.
const maxNamed = 10

// Why says of a row which records are in its window, and which are not although their own
// time lies there. The row may be one of the output or one that was expected. It is empty
// where rows don't tell their window and key.
func (r *Result) Why(output string, row []byte) string {
	for _, q := range r.queries {
		if q.Into != output || q.Window == nil {
			continue
		}
		if q.Input != nil {
			return "this window aggregates the rows of an earlier step; to see those rows, select them INTO a separate output"
		}
		if key, end, ok := windowOf(q, row); ok {
			return r.explain(q, key, end)
		}
	}
	return ""
}

func (r *Result) explain(q *sql.Query, key string, end windows.Tick) string {
	parts := q.Union
	if len(parts) == 0 {
		parts = []*sql.Query{q}
	}
	var in, other, sources []string
	for _, part := range parts {
		s := r.sources[slices.IndexFunc(r.sources, func(s *source) bool { return slices.Contains(s.queries, part) })]
		counted, others := s.explain(part, &r.definition, key, end)
		if len(counted) > 0 {
			in = append(in, fmt.Sprintf("record %s of %s", named(counted, ", "), s.name))
		}
		other = append(other, others...)
		if !slices.Contains(sources, s.name) {
			sources = append(sources, s.name)
		}
	}
	window := fmt.Sprintf("the window of the group %q that ends at %s", key, end)
	if len(q.Keys) == 0 {
		window = "the window that ends at " + end.String()
	}
	first := fmt.Sprintf("no record of %s is in %s", strings.Join(sources, " or "), window)
	if len(in) > 0 {
		first = fmt.Sprintf("%s contains %s", window, strings.Join(in, ", "))
	}
	if len(other) == 0 {
		return first
	}
	return first + "; " + named(other, "; ")
}

// windowOf reads from a row the key of its group, as the row's record has it, and the end
// of its window.
func windowOf(q *sql.Query, row []byte) (key string, end windows.Tick, ok bool) {
	var members map[string]json.RawMessage
	if json.Unmarshal(row, &members) != nil {
		return "", 0, false
	}
	if end, ok = timeOf(q, members); !ok {
		return "", 0, false
	}
	texts := make([][]byte, len(q.Keys))
	for i := range q.Keys {
		column := q.KeyColumn(i)
		if texts[i], ok = members[column]; !ok || column == "" {
			return "", 0, false
		}
	}
	if len(texts) != 1 {
		return "[" + string(bytes.Join(texts, []byte(","))) + "]", end, true
	}
	if json.Unmarshal(texts[0], &key) != nil {
		key = string(texts[0])
	}
	return key, end, true
}

// timeOf reads the column that has the time of a row.
func timeOf(q *sql.Query, members map[string]json.RawMessage) (windows.Tick, bool) {
	var at time.Time
	if json.Unmarshal(members[q.Column("System.Timestamp()", "System.WindowEnd()")], &at) != nil || at.IsZero() {
		return 0, false
	}
	return windows.TickOf(at), true
}

// Time returns the time of a row: the end of its window, or that of its record. Only a query
// that selects System.Timestamp() tells it.
func (r *Result) Time(output string, row []byte) (windows.Tick, bool) {
	var members map[string]json.RawMessage
	if json.Unmarshal(row, &members) != nil {
		return 0, false
	}
	for _, q := range r.queries {
		if q.Into == output {
			if t, ok := timeOf(q, members); ok {
				return t, true
			}
		}
	}
	return 0, false
}

// explain goes through the records again with timelines like those of the cores. It returns
// those in the window, and what became of others whose own time lies there.
func (s *source) explain(q *sql.Query, d *pipelines.Definition, key string, end windows.Tick) (in, other []string) {
	timelines := make([]*windows.Timeline, len(s.cores))
	for p := range timelines {
		timelines[p] = timelineOf(q, d)
	}
	scanner, group := sql.NewScanner(q), q.NewEnv()
	var envelope sql.Envelope
	var tuple, over, text []byte
	var decoder payload.Decoder
	format, env := payload.NewFormat(d.Payload()), scanner.Env(0)
	env.Functions = s.calls
	// look follows the event that the scanner shows, which is of the record with the index i.
	look := func(i int) {
		rec := &s.records[i]
		line := timelines[rec.Partition]
		e, timed := rec.Arrival, true
		if q.Timestamp != nil {
			e, timed = q.EventTime(env)
		}
		if !timed {
			return
		}
		over = q.AppendOver(over[:0], env)
		ts, verdict := line.Admit(over, e, rec.Arrival)
		env.Timestamp = ts
		tuple = q.AppendKey(tuple[:0], env)
		if group.SetResult(tuple, nil, 0, 0) != nil {
			return
		}
		text = q.AppendRowKey(text[:0], group)
		own, counts := inWindow(q.Window, e, end), inWindow(q.Window, ts, end)
		name := fmt.Sprintf("record %d", s.index(i)+1)
		switch {
		case string(text) != key || !own && !counts:
		case !verdict.Processed():
			other = append(other, fmt.Sprintf("%s (event time %s) was dropped or sent to the late topic as %s", name, e, verdict.Reason))
		case !q.Accept(env):
			other = append(other, name+" does not match the WHERE condition")
		case !counts:
			other = append(other, fmt.Sprintf("%s (event time %s) was moved to %s as %s", name, e, ts, verdict.Reason))
		case !own:
			in = append(in, fmt.Sprintf("%d (event time %s, moved here as %s)", s.index(i)+1, e, verdict.Reason))
		default:
			in = append(in, fmt.Sprint(s.index(i)+1))
		}
	}
	for i := range s.records {
		rec := &s.records[i]
		rec.describe(&envelope, q, rec.Arrival)
		decoder.Scan(&format, rec.Payload, scanner, &envelope, func() bool {
			look(i)
			return true
		})
		timelines[rec.Partition].Advance(rec.Arrival) // also if the record has no event with a time
	}
	return slices.Compact(in), slices.Compact(other)
}

func named(list []string, between string) string {
	if more := len(list) - maxNamed; more > 0 {
		list = append(list[:maxNamed:maxNamed], fmt.Sprintf("%d more", more))
	}
	return strings.Join(list, between)
}

func inWindow(w *windows.Window, t, end windows.Tick) bool {
	if w.StartInclusive {
		return end-w.Size <= t && t < end
	}
	return end-w.Size < t && t <= end
}

// timelineOf makes the timeline of a query's core.
func timelineOf(q *sql.Query, d *pipelines.Definition) *windows.Timeline {
	mode := windows.ByArrival
	switch {
	case len(q.Over) > 0:
		mode = windows.ByEventPerKey
	case q.Timestamp != nil:
		mode = windows.ByEvent
	}
	return windows.NewTimeline(windows.Policy{
		Late: d.Late, OutOfOrder: d.OutOfOrder, Early: d.Early,
		OnLate: actionOf(d.OnLate), OnOutOfOrder: actionOf(d.OnOutOfOrder), OnEarly: actionOf(d.OnEarly),
	}, mode)
}

func actionOf(name string) windows.Action {
	for a := windows.Default; a <= windows.Clamp; a++ {
		if a.String() == name {
			return a
		}
	}
	return windows.Default
}
