package trial

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// maxNamed bounds the records that an explanation names one by one.
const maxNamed = 10

// Why says of a row which records are in its window, and which are not although their own
// time lies there. The row may be one of the output or one that was expected. It is empty
// where rows don't tell their window and key.
func (r *Result) Why(output string, row []byte) string {
	var members map[string]json.RawMessage
	if json.Unmarshal(row, &members) != nil {
		return ""
	}
	for _, q := range r.queries {
		if q.Into != output || q.Window == nil || !pipelines.HasWindowID(q, members) {
			continue
		}
		if d := q.First().Dedup; d != nil && d.Deferred {
			return "DEDUPLICATE BY compares several partitions; to see the records of this window, run the test with one partition"
		}
		if q.Input != nil && !gathersRecords(q) {
			return "this window aggregates the rows of an earlier step; to see those rows, select them INTO a separate output"
		}
		key, hasKey := keyOf(q, members)
		end, hasEnd := timeOf(q, members)
		switch session, isSession := q.Operator.(sql.Session); {
		case hasKey && isSession:
			return r.explainSessions(q, session, key, end, hasEnd)
		case hasKey && hasEnd:
			return r.explain(q, key, end)
		}
	}
	return ""
}

// gathersRecords reports whether a window with an operator gets one row for each record.
func gathersRecords(q *sql.Query) bool {
	return q.Operator != nil && !slices.ContainsFunc(q.Input.Inputs, func(in sql.Input) bool {
		return !in.Query.IsLeaf() || in.Query.Window != nil || in.Query.Applies()
	})
}

// leavesOf returns the queries that read the records of a window.
func leavesOf(q *sql.Query) []*sql.Query {
	if q.Operator != nil {
		return q.Leaves()
	}
	return q.Parts()
}

func (r *Result) sourceOf(leaf *sql.Query) *source {
	return r.sources[slices.IndexFunc(r.sources, func(s *source) bool { return slices.Contains(s.queries, leaf) })]
}

func (r *Result) explain(q *sql.Query, key string, end windows.Tick) string {
	var in, other, sources []string
	hold, _ := q.Operator.(sql.Hold)
	start, held, heldAt := q.Window.Start(end), "", windows.Unset
	changes := q.FixedWindow() != nil // a sliding window has a row only when it changes
	for _, leaf := range leavesOf(q) {
		s := r.sourceOf(leaf)
		var counted, others []string
		s.follow(leaf, q, &r.definition, func(e *event) {
			own, counts := inWindow(q.Window, e.own, end), inWindow(q.Window, e.time, end)
			changes = changes || e.key == key && e.leftOut == "" && (e.time == end || e.time == end-q.Window.Size)
			if e.key == key && e.leftOut == "" && !counts && e.time >= heldAt && e.time <= start && e.time+hold.Valid > start {
				held, heldAt = fmt.Sprintf("; HOLD carries record %d (time %s) into the window", e.number, e.time), e.time
			}
			switch {
			case e.key != key || !own && !counts:
			case e.leftOut != "":
				others = append(others, e.leftOut)
			case !counts:
				others = append(others, fmt.Sprintf("record %d (event time %s) was moved to %s as %s", e.number, e.own, e.time, e.reason))
			case !own:
				counted = append(counted, fmt.Sprintf("%d (event time %s, moved here as %s)", e.number, e.own, e.reason))
			default:
				counted = append(counted, fmt.Sprint(e.number))
			}
		})
		counted, others = slices.Compact(counted), slices.Compact(others)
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
	first += held
	switch {
	case !changes:
		first = fmt.Sprintf("no record enters or leaves %s at that time, so it has no row", window)
	case (!q.Window.Regular() || q.InWindowList()) && q.FixedWindow() != nil && q.Window.EndFrom(end) != end:
		return fmt.Sprintf("no window ends at %s; the next one ends at %s", end, q.Window.FirstEnd(end))
	}
	if len(other) == 0 {
		return first
	}
	return first + "; " + named(other, "; ")
}

// keyOf reads from a row the key of its group, as the row's record has it.
func keyOf(q *sql.Query, members map[string]json.RawMessage) (key string, ok bool) {
	texts := make([][]byte, len(q.Keys))
	for i := range q.Keys {
		column := q.KeyColumn(i)
		if texts[i], ok = members[column]; !ok || column == "" {
			return "", false
		}
	}
	if len(texts) != 1 {
		return "[" + string(bytes.Join(texts, []byte(","))) + "]", true
	}
	if json.Unmarshal(texts[0], &key) != nil {
		key = string(texts[0])
	}
	return key, true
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

// event is what became of one event of a record on its way into a window.
type event struct {
	number    int // of its record in the source, from 1
	own, time windows.Tick
	reason    windows.Reason // why time is not its own
	tuple     []byte         // of its group; valid during the visit
	key       string         // of its group, as the key of an output record
	leftOut   string         // says why it is in no window, or is empty
}

// follow goes through the records again with timelines like those of the cores, and visits each
// event that has a time. The query q is the window itself, or it carries rows to the window.
func (s *source) follow(q, window *sql.Query, d *pipelines.Definition, visit func(*event)) {
	timelines := make([]*windows.Timeline, len(s.cores))
	keys := make([]*rowstore.Seen, len(s.cores))
	for p := range timelines {
		timelines[p], keys[p] = timelineOf(q, d), rowstore.NewSeen(stage.Storage{}, q.Within())
	}
	if window.Operator == nil {
		window = q // a part of a union has its own keys
	}
	scanner, group, carried := sql.NewScanner(q), window.NewEnv(), window.NewEnv()
	var row []windows.Value
	var envelope sql.Envelope
	var tuple, over, text []byte
	decoder := payload.Decoder{Functions: s.calls}
	format, env := s.format, scanner.Env(0)
	env.Functions, carried.Functions = s.calls, s.calls
	// look follows the event that the scanner shows, which is of the record with the index i.
	look := func(i int) {
		rec := &s.records[i]
		line := timelines[rec.Partition]
		repeats := false
		if q.Dedup != nil {
			tuple = q.Dedup.Key(tuple, env)
			repeats = len(tuple) > 0 && keys[rec.Partition].Repeats(tuple, rec.Arrival)
		}
		e, timed := rec.Arrival, true
		if q.Timestamp != nil {
			e, timed = q.EventTime(env)
		}
		if !timed {
			return
		}
		over = q.AppendOver(over[:0], env)
		ts, verdict := e, windows.Verdict{}
		if !repeats {
			ts, verdict = line.Admit(over, e, rec.Arrival)
		}
		env.Timestamp = ts
		if window == q {
			tuple = q.AppendKey(tuple[:0], env)
		} else {
			row = q.AppendValues(row[:0], env)
			carried.SetRow(row, ts, nil)
			carried.ResetWork()
			tuple = window.AppendKey(tuple[:0], carried)
		}
		if group.SetResult(tuple, nil, 0, 0) != nil {
			return
		}
		text = window.AppendRowKey(text[:0], group)
		seen := event{number: s.index(i) + 1, own: e, time: ts, reason: verdict.Reason, tuple: tuple, key: string(text)}
		switch {
		case repeats:
			seen.leftOut = fmt.Sprintf("record %d was dropped as a duplicate", seen.number)
		case !verdict.Processed():
			seen.leftOut = fmt.Sprintf("record %d (event time %s) was dropped or sent to the late topic as %s", seen.number, e, verdict.Reason)
		case !q.Accept(env):
			seen.leftOut = fmt.Sprintf("record %d does not match the WHERE condition", seen.number)
		}
		visit(&seen)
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
}

func named(list []string, between string) string {
	if more := len(list) - maxNamed; more > 0 {
		list = append(list[:maxNamed:maxNamed], fmt.Sprintf("%d more", more))
	}
	return strings.Join(list, between)
}

func inWindow(w *windows.Window, t, end windows.Tick) bool {
	if w.StartInclusive {
		return w.Start(end) <= t && t < end
	}
	return w.Start(end) < t && t <= end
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
	policy := windows.Policy{
		Late: d.Late, OutOfOrder: d.OutOfOrder, Early: d.Early,
		OnLate: actionOf(d.OnLate), OnOutOfOrder: actionOf(d.OnOutOfOrder), OnEarly: actionOf(d.OnEarly),
		Leads: windows.Leads{Limited: true, From: windows.Unset},
	}
	if d.Repair > 0 {
		policy.OnLate, policy.OnOutOfOrder = windows.SideOutput, windows.SideOutput
	}
	return windows.NewTimeline(policy, mode)
}

func actionOf(name string) windows.Action {
	for a := windows.Default; a <= windows.Clamp; a++ {
		if a.String() == name {
			return a
		}
	}
	return windows.Default
}
