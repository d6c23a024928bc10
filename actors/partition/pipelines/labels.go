package pipelines

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// labels makes the rowid.Header of the rows that a pipeline writes. A window can have a million rows, so
// the header is encoded once for each window, and a row adds at most its group.
type labels struct {
	labeler  *sql.Labeler
	stamp    rowid.Stamp
	lookback windows.Tick
	lost     []windows.Span // the event times of the input that restores have lost
	parted   bool           // the query reads a topic, whose keys may be in any partition

	window  labelledWindow // of header
	header  []byte         // without a group
	scratch []byte
}

// labelledWindow is what the header of a group's row depends on, apart from the group.
type labelledWindow struct {
	start, end windows.Tick
	revision   int
	marked     bool
}

// newLabels returns the labels of queries[at], or nil if its rows have none.
func (c *Core) newLabels(d *Definition, queries []*sql.Query, at int) *labels {
	q, labeler := queries[at], sql.NewLabeler(d.Name, queries, at)
	if labeler == nil {
		return nil
	}
	l := &labels{labeler: labeler, parted: !q.FromDevices}
	for _, part := range q.Parts() {
		l.lookback = max(l.lookback, part.Lookback())
	}
	if c.o.Stamp != nil {
		l.stamp = c.o.Stamp(RunOf(d), at)
	}
	if c.o.Lost != nil {
		l.lost = lostEvents(d, q, c.o.Lost)
	}
	return l
}

// lostEvents returns the event times that lost records can have had in the open windows of a query.
func lostEvents(d *Definition, q *sql.Query, arrivalsOf func(leaf *sql.Query) []windows.Span) (events []windows.Span) {
	for _, leaf := range sql.Leaves(q.Parts()) {
		for _, lost := range arrivalsOf(leaf) {
			if leaf.Timestamp != nil {
				lost = lost.Widen(d.Late, 0)
			}
			events = append(events, lost)
		}
	}
	return events
}

// lacks reports whether a row may lack input, if it depends on the event times after first and up to end.
func (l *labels) lacks(first, end windows.Tick) bool {
	overlaps := func(lost windows.Span) bool { return first < lost.Last() && end >= lost.First() }
	return l.stamp.Lacks(first) || slices.ContainsFunc(l.lost, overlaps)
}

// labelRow gives the newest output its label. marked says that the output has device.HeaderIncomplete.
//
// The label does not count in pieces.bytes, which decides what the limits of a step leave out. An earlier
// release may have begun the step.
func (p *pipeline) labelRow(q *sql.Query, env *sql.Env, res *windows.Result, key []byte, marked bool) {
	l, e := p.labels, p.core.effects
	before := e.Bytes()
	if q.Window == nil || len(res.Key) > rowid.MaxGroup {
		label := p.labelOf(q, env, res, marked)
		l.scratch = label.Append(l.scratch[:0], key)
		e.WithCoded(partition.HeaderRow, l.scratch)
	} else {
		if window := (labelledWindow{res.Start, res.End, res.Revision, marked}); window != l.window || l.header == nil {
			label := p.labelOf(q, env, res, marked)
			l.window, l.header = window, label.AppendWindow(l.header[:0])
		}
		if rowid.KeyIsGroup(key, res.Key) {
			e.WithSharedLabel(l.header)
		} else {
			l.scratch = rowid.AppendGroup(append(l.scratch[:0], l.header...), res.Key)
			e.WithCoded(partition.HeaderRow, l.scratch)
		}
	}
	p.core.pieces.cost += int64(e.Bytes() - before)
}

// labelOf returns the label of the row that env shows.
func (p *pipeline) labelOf(q *sql.Query, env *sql.Env, res *windows.Result, marked bool) rowid.Label {
	l := p.labels
	label := l.labeler.Label(env)
	label.Version, label.Revision = l.stamp.Version+uint64(res.Revision), uint32(res.Revision)
	first := label.End - l.lookback
	if q.Window != nil && q.Operator == nil { // the window's own reach includes GRACE and the longest month
		first = label.Start - (l.lookback - q.Reach())
	}
	label.Incomplete, label.Rewritten = marked || l.lacks(first, label.End), l.stamp.Rewrites.Has(label.End)
	if label.Incomplete {
		p.markRows(label.End, label.End)
	}
	switch {
	case !l.parted || label.Loose:
	case q.Window == nil:
		label.Part = uint32(env.RowOrigin) + 1
	case !p.core.o.Merges:
		label.Part = uint32(p.core.o.Partition) + 1
	}
	return label
}
