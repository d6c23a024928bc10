package sql

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Explain describes in lines what the query does: stages, keys, slice edges
// and the fields that are read.
func (q *Query) Explain() string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("query        %s", q.text)
	line("plan         %s (state %s)", q.Hash(), q.StateHash())
	if q.FromDevices {
		line("source       devices, partitioned by %s", q.partitionKey)
	} else {
		line("source       topic %s, partitioned by %s", quoteName(q.Source), q.partitionKey)
	}
	names := make([]string, 0, len(q.fields))
	for i := range q.fields {
		names = append(names, q.fields[i].text())
	}
	line("fields       %s", strings.Join(names, ", "))
	for _, f := range q.UserFunctions() {
		line("function     %s, JavaScript code %.8s", &f, f.Hash)
	}
	switch {
	case q.Timestamp == nil:
		line("time         arrival time, because the query has no TIMESTAMP BY")
	case len(q.Over) == 0:
		line("time         event time from %s, one watermark per partition", q.Timestamp)
	default:
		line("time         event time from %s, one watermark per (%s)", q.Timestamp, joinExprs(q.Over))
	}
	q.explainJoins(line)
	if q.Where != nil {
		line("filter       %s", q.Where)
	}
	if w := q.Window; w != nil {
		if q.TwoStages {
			line("stages       2: each partition computes partial results, which are then merged per group")
		} else {
			line("stages       1: all records of a group are in the same partition")
		}
		if len(q.Keys) > 0 {
			line("keys         %s", joinExprs(q.Keys))
		}
		window, emit := describeWindow(w), "one row per group when the window closes"
		if q.Operator != nil {
			window, emit = q.explainOperator()
		}
		if zone := q.windowNames.zone; zone != "" {
			window += ", in the time zone " + zone
		}
		if id, named := q.WindowID(); named {
			window += ", id " + quoteString(id)
		}
		line("window       %s", window)
		if q.Operator == nil {
			line("slices       %s", describeSlices(w))
		}
		aggregates := make([]string, len(q.Aggregates))
		for i := range q.Aggregates {
			aggregates[i] = q.AggregateText(i)
		}
		line("aggregates   %s", strings.Join(aggregates, ", "))
		line("retention    state is kept for %s of event time", spanText(q.retention()))
		if q.Grace > 0 {
			line("emit         one row per group when the window closes, then updated rows for %s", spanText(q.Grace))
		} else {
			line("emit         %s", emit)
		}
		if q.Having != nil {
			line("having       %s", q.Having)
		}
	} else {
		line("stages       1: one row per record, without state")
	}
	line("output       %s (%s)", quoteName(q.Into), q.outputNames())
	for _, w := range q.Warnings {
		line("warning      %s", w)
	}
	return b.String()
}

// retention returns for how long a record stays in the state of the query's window.
func (q *Query) retention() windows.Tick {
	if q.Operator != nil {
		return q.Operator.Delay()
	}
	return q.Window.Size + q.Grace
}

func (q *Query) outputNames() string {
	names := make([]string, len(q.outputs))
	for i, out := range q.outputs {
		if names[i] = "*"; !out.star {
			names[i] = quoteName(out.name)
		}
	}
	return strings.Join(names, ", ")
}

func joinExprs(xs []*Expr) string {
	parts := make([]string, len(xs))
	for i, x := range xs {
		parts[i] = x.text
	}
	return strings.Join(parts, ", ")
}

func describeWindow(w *windows.Window) string {
	edges := "start exclusive, end inclusive"
	if w.StartInclusive {
		edges = "start inclusive, end exclusive"
	}
	kind := "hopping " + spanText(w.Size) + " every " + spanText(w.Hop)
	if w.Hop == w.Size {
		kind = "tumbling " + spanText(w.Size)
	}
	if w.Size == 1 {
		return "snapshot: all records with the same timestamp"
	}
	if w.Offset != 0 {
		kind += " offset " + spanText(w.Offset)
	}
	return kind + ", " + edges
}

// describeSlices names the edges at which the timeline is cut (semantics 8.1).
func describeSlices(w *windows.Window) string {
	r := w.Size % w.Hop
	switch {
	case w.Hop > w.Size:
		return "one slice of " + spanText(w.Size) + " every " + spanText(w.Hop) + "; records in the gaps belong to no window"
	case r == 0:
		return "records are aggregated in slices of " + spanText(w.Hop) + ", " + plural(int(w.Size/w.Hop), "slice") + " per window"
	}
	return "records are aggregated in alternating slices of " + spanText(r) + " and " + spanText(w.Hop-r)
}

// spanText writes a span in its largest whole unit.
func spanText(t windows.Tick) string {
	for _, u := range []unit{unitDay, unitHour, unitMinute, unitSecond, unitMillisecond, unitMicrosecond} {
		if f := u.fixed(); t != 0 && t%f == 0 {
			return plural(int(t/f), u.String())
		}
	}
	return decimal(int(t)) + "00 nanoseconds"
}
