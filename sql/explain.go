package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Explain describes in lines what the query does: stages, keys, slice edges and the fields that are
// read. Of the steps before the last one, it names only the sources; [Graph] describes all steps.
func (q *Query) Explain() string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	if !q.HasOperator() { // otherwise, the text is only the part of the query after the operator
		line("query        %s", q.text)
	}
	line("plan         %s (state %s)", q.Hash(), q.StateHash())
	var sources []string
	for _, leaf := range q.Leaves() {
		if text := leaf.sourceLines(); !slices.Contains(sources, text) {
			sources = append(sources, text)
			b.WriteString(text)
		}
	}
	for _, f := range q.UserFunctions() {
		line("function     %s, JavaScript code %.8s", &f, f.Hash)
	}
	for _, n := range q.Nodes() {
		for i := range n.applies {
			if a := &n.applies[i]; a.table != nil {
				line("reference    %s", detailsOf(n).plain(a.referenceText()))
			}
		}
	}
	plain := detailsOf(q).plain
	if q.Where != nil && !q.HasOperator() { // an operator splits WHERE among its stages
		line("filter       %s", plain(q.Where.text))
	}
	line("stages       %s", q.stagesText())
	if w := q.Window; w != nil {
		if len(q.Keys) > 0 {
			line("keys         %s", plain(joinExprs(q.Keys)))
		}
		window, emit := q.windowText()
		line("window       %s", plain(window))
		if q.Operator == nil {
			line("slices       %s", describeSlices(w))
		}
		line("aggregates   %s", plain(q.aggregatesText()))
		line("retention    state is kept for %s of event time", spanText(q.retention()))
		line("emit         %s", emit)
		if q.Having != nil {
			line("having       %s", plain(q.Having.text))
		}
	}
	line("output       %s (%s)", syntax.QuoteName(q.Into), q.outputNames())
	for _, w := range q.Warnings {
		line("warning      %s", w)
	}
	return b.String()
}

// sourceLines are the lines of Explain about the records that a leaf reads.
func (q *Query) sourceLines() string {
	source := "topic " + syntax.QuoteName(q.Source)
	if q.FromDevices {
		source = "devices"
	}
	names := make([]string, len(q.fields))
	for i := range q.fields {
		names[i] = q.fields[i].text()
	}
	lines := fmt.Sprintf("source       %s, partitioned by %s\nfields       %s\ntime         %s\n", source, q.partitionKey, strings.Join(names, ", "), q.timeText())
	if q.Dedup != nil {
		lines += "deduplicate  " + q.Dedup.String() + "\n"
	}
	return lines
}

// timeText says where a leaf gets the times of its records.
func (q *Query) timeText() string {
	switch {
	case q.Timestamp == nil:
		return "arrival time, because the query has no TIMESTAMP BY"
	case q.Dedup != nil && q.Dedup.Deferred:
		return fmt.Sprintf("event time from %s; the watermark is the arrival time minus late, because duplicates can be in several partitions", q.Timestamp)
	case len(q.Over) == 0:
		return fmt.Sprintf("event time from %s, one watermark per partition", q.Timestamp)
	}
	return fmt.Sprintf("event time from %s, one watermark per (%s)", q.Timestamp, joinExprs(q.Over))
}

// stagesText says whether the query needs the shuffle topic.
func (q *Query) stagesText() string {
	switch {
	case q.HasOperator() && q.Shuffles():
		return "several, with a shuffle between partitions; see the graph"
	case q.HasOperator():
		return "several, which each partition runs in place, without a shuffle; see the graph"
	case q.TwoStages:
		return "2: each partition computes partial results, which are then merged per group"
	case q.Window != nil:
		return "1: all records of a group are in the same partition"
	case q.Input != nil:
		return "1: one row per row of the step before; see the graph"
	case q.Dedup != nil:
		return "1: one row per record that is no duplicate"
	}
	return "1: one row per record, without state"
}

// windowText describes the query's window, and when its rows come out.
func (q *Query) windowText() (window, emit string) {
	window, emit = describeWindow(q.Window), "one row per group when the window closes"
	if q.Operator != nil {
		window, emit = q.explainOperator()
	}
	if zone := q.windowNames.zone; zone != "" {
		window += ", in the time zone " + zone
	}
	if id, named := q.WindowID(); named {
		window += ", id " + syntax.QuoteString(id)
	}
	if q.Grace > 0 {
		emit += ", then updated rows for " + spanText(q.Grace)
	}
	return window, emit
}

func (q *Query) aggregatesText() string {
	aggregates := make([]string, len(q.Aggregates))
	for i := range q.Aggregates {
		aggregates[i] = q.AggregateText(i)
	}
	return strings.Join(aggregates, ", ")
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
			names[i] = syntax.QuoteName(out.name)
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
		kind = "tumbling " + sizeText(w)
	}
	if w.Size == 1 {
		return "snapshot: all records with the same timestamp"
	}
	if w.MonthOffset != 0 {
		kind += " offset " + plural.Count(w.MonthOffset, "month")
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
	case w.Months > 0:
		return "records are aggregated in slices of " + sizeText(w) + ", 1 slice per window"
	case w.Hop > w.Size:
		return "one slice of " + spanText(w.Size) + " every " + spanText(w.Hop) + "; records in the gaps belong to no window"
	case r == 0:
		return "records are aggregated in slices of " + spanText(w.Hop) + ", " + plural.Count(int(w.Size/w.Hop), "slice") + " per window"
	}
	return "records are aggregated in alternating slices of " + spanText(r) + " and " + spanText(w.Hop-r)
}

// spanText writes a span in its largest whole unit.
func spanText(t windows.Tick) string {
	for _, u := range []syntax.Unit{syntax.UnitDay, syntax.UnitHour, syntax.UnitMinute, syntax.UnitSecond, syntax.UnitMillisecond, syntax.UnitMicrosecond} {
		if f := u.Fixed(); t != 0 && t%f == 0 {
			return plural.Count(int(t/f), u.String())
		}
	}
	return decimal(int(t)) + "00 nanoseconds"
}
