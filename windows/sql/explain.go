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
	switch {
	case q.Timestamp == nil:
		line("time         arrival")
	case len(q.Over) == 0:
		line("time         %s, one timeline a partition", q.Timestamp)
	default:
		line("time         %s, a timeline for each (%s)", q.Timestamp, joinExprs(q.Over))
	}
	if q.Where != nil {
		line("filter       %s", q.Where)
	}
	if w := q.Window; w != nil {
		if q.TwoStages {
			line("stages       2: each partition sends partials, which are merged by group")
		} else {
			line("stages       1, no shuffle: every group lies in one partition")
		}
		if len(q.Keys) > 0 {
			line("keys         %s", joinExprs(q.Keys))
		}
		line("window       %s", describeWindow(w))
		line("slices       %s", describeSlices(w))
		aggregates := make([]string, len(q.Aggregates))
		for i := range q.Aggregates {
			aggregates[i] = q.AggregateText(i)
		}
		line("aggregates   %s", strings.Join(aggregates, ", "))
		line("retention    %s of event time", spanText(w.Size+q.Grace))
		if q.Grace > 0 {
			line("emit         final, then revisions for %s", spanText(q.Grace))
		} else {
			line("emit         final")
		}
		if q.Having != nil {
			line("having       %s", q.Having)
		}
	} else {
		line("stages       1, a row for each record, no state")
	}
	line("output       %s (%s)", quoteName(q.Into), q.outputNames())
	for _, w := range q.Warnings {
		line("warning      %s", w)
	}
	return b.String()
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
		return "snapshot: what has the same time"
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
		return "one of " + spanText(w.Size) + " in every " + spanText(w.Hop) + ", records between belong to no window"
	case r == 0:
		return "edges every " + spanText(w.Hop) + ", " + decimal(int(w.Size/w.Hop)) + " slices a window"
	}
	return "edges in pairs, slices of " + spanText(r) + " and " + spanText(w.Hop-r) + " by turns"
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
