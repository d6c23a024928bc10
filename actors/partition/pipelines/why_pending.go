package pipelines

import (
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// whyPending explains a stage whose rows come at times that depend on the key: a session window, a
// sliding window, a window with HOLD, a left join, a pattern or analytic functions. end is the time of
// the row that the user expects, or zero.
func (p *pipeline) whyPending(say func(string, ...any), w *Why, n *node, explainer stage.Explainer, clocks windows.Clocks, key string, end windows.Tick) {
	q := n.query
	if end != 0 && q.FixedWindow() != nil {
		p.whyWindow(say, w, q, clocks, false, key, end)
		if w.Suspended == "" {
			findPending(say, w, q, explainer, key)
		}
		return
	}
	say("The %s%s of pipeline %q on partition %d of %s:", q.Operator.Name(), idText(q), p.def.Name, w.Partition, p.core.o.Source)
	if w.Suspended != "" {
		say("The pipeline is suspended: %s", w.Suspended)
		return
	}
	if end != 0 && q.Window != nil {
		w.End, w.EndTime, w.Closed = end, instant(end), w.Mark > end
	}
	if w.Closed {
		say("The watermark %s has passed %s, so any row for that time has been produced.", instant(w.Mark), instant(end))
	}
	due := findPending(say, w, q, explainer, key)
	if !w.Pending || due == windows.Unset {
		return
	}
	if !w.Closed {
		w.End, w.EndTime = due, instant(due)
	}
	say("The row is due when the watermark passes %s. The watermark is now %s.", instant(due), instant(w.Mark))
	p.hold(say, w, clocks, due, false, key)
}

// findPending says what a stage holds for a key. If a row is pending, it sets w.Pending and returns
// the time of that row, or windows.Unset if the row needs more input.
func findPending(say func(string, ...any), w *Why, q *sql.Query, explainer stage.Explainer, key string) windows.Tick {
	tuples := TuplesOf(q, key)
	if len(tuples) == 0 {
		say(`The query has %d keys, so give the key as a JSON array of %[1]d values, such as ["a", 1].`, keyCount(q))
		return 0
	}
	for _, tuple := range tuples {
		pending, ok, err := explainer.Explain(tuple)
		if err != nil {
			say("The node cannot tell whether a result is still pending: %v", err)
			return 0
		}
		if ok {
			w.Pending = true
			if say("%s", pending.Text); pending.NeedsInput {
				return windows.Unset
			}
			return pending.Time
		}
	}
	nothing := q.Waiting().NothingPending
	if key != "" && keyCount(q) > 0 {
		say("%s for the key %q. The watermark is now %s.", nothing, key, instant(w.Mark))
	} else {
		say("%s. The watermark is now %s.", nothing, instant(w.Mark))
	}
	return 0
}

// keyCount returns how many values the keys of an operator's stage have.
func keyCount(q *sql.Query) int {
	if q.Window != nil {
		return len(q.Keys)
	}
	return q.KeyColumns
}

// TuplesOf returns the keys of an operator's stage that a text can mean, because 7 can be a text or
// a number. The text is one value, or a JSON array like the key of an output record. A nil tuple
// stands for any key.
func TuplesOf(q *sql.Query, key string) (tuples [][]byte) {
	count := keyCount(q)
	switch {
	case count == 0:
		return [][]byte{{}}
	case key == "":
		return [][]byte{nil}
	}
	enough := q.Waiting().Keys
	for _, values := range readingsOf(key) {
		if len(values) == len(enough) { // such as the keys of a session's PARTITION BY
			all := make([]windows.Value, count)
			for i, at := range enough {
				all[at] = values[i]
			}
			values = all
		}
		if len(values) == count {
			tuples = append(tuples, q.AppendOperatorKey(nil, values))
		}
	}
	return tuples
}

// readingsOf returns the lists of values that a key's text can stand for.
func readingsOf(key string) [][]windows.Value {
	readings := [][]windows.Value{{windows.StringOf(key)}}
	if t, ok := windows.RecognizeTime(key); ok {
		readings = append(readings, []windows.Value{windows.DatetimeOf(t)})
	}
	list := []json.RawMessage{json.RawMessage(key)}
	if strings.HasPrefix(key, "[") && json.Unmarshal([]byte(key), &list) != nil {
		return readings
	}
	var values []windows.Value
	for _, raw := range list {
		var text string
		switch number, isNumber := windows.ParseNumber(string(raw)); {
		case isNumber:
			values = append(values, number)
		case string(raw) == "null":
			values = append(values, windows.Value{})
		case string(raw) == "true" || string(raw) == "false":
			values = append(values, windows.BitOf(string(raw) == "true"))
		case json.Unmarshal(raw, &text) == nil:
			values = append(values, windows.StringOf(text))
		default:
			return readings
		}
	}
	if len(values) == 0 {
		return readings
	}
	return append(readings, values)
}

// HasWindowID reports whether a row is known to be of the query's window, and not of another window
// of the same Windows(…).
func HasWindowID(q *sql.Query, row map[string]json.RawMessage) bool {
	if !q.InWindowList() {
		return true
	}
	var found string
	id, named := q.WindowID()
	return named && json.Unmarshal(row[q.WindowIDColumn()], &found) == nil && found == id
}
