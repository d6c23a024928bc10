package past

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past/vectors"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
)

const (
	// stretchBytes is the size at which a stretch ends, and openBytes bounds the stretches that are merged at once.
	stretchBytes, openBytes = 16 << 10, 1 << 20
	// placeBytes is the size of what leaf.appendPlace writes.
	placeBytes = timeBytes + 18
)

// stretch collects consecutive rows that are already in order, so that they can be sorted as one entry.
//
// A window function usually sorts by device and time, and so does each file. The rows of a stretch have equal sort
// keys apart from the last, which is their time.
//
//  1. A worker ends a stretch when those keys change or the time does not rise. The key of the entry is that of the
//     first row. Its value is a block of a [sortedRun], with the place of each row as its key.
//  2. The graph merges the stretches that have equal keys, because late readings make them overlap.
type stretch struct {
	keys, rows []byte
	starts     []int // of the rows
	newest     windows.Tick
}

// keysBeforeTime returns the number of sort keys before the time, if the query sorts all of its rows by some keys
// and then by time. Otherwise it returns 0.
func (r *run) keysBeforeTime() int {
	leaf := r.q.leaves[0]
	plan := leaf.ColumnPlan()
	if r.wanted != all || len(r.q.leaves) > 1 || plan == nil {
		return 0
	}
	clock, last := sql.FromArrival, plan.Order[leaf.SortKeys()-1].Value.Term
	if r.o.Measured {
		clock = sql.FromMeasured
	}
	switch {
	case last.Origin == sql.FromSender: // equal rows are in the order of time
		return leaf.SortKeys()
	case last.Path == nil && (last.Origin == clock || last.Origin == sql.FromClock):
		return leaf.SortKeys() - 1
	}
	return 0
}

func (r *run) hasStretches() bool { return r.stretchKeys > 0 }

// projectsOnVectors reports whether the rows of the stretches come straight from vectors.
func (r *run) projectsOnVectors() bool {
	if !r.hasStretches() || r.o.Values == nil {
		return false
	}
	plan := r.q.leaves[0].ColumnPlan()
	return plan.Outputs != nil && plan.Best == nil
}

func (l *leaf) timeDescends() bool { return l.q.ColumnPlan().Order[l.w.run.stretchKeys].Desc }

// takeIntoStretch adds the row of the current event.
func (l *leaf) takeIntoStretch() error {
	w := l.w
	w.key = l.q.AppendFirstSortKeys(w.key[:0], l.env, l.w.run.stretchKeys)
	if !w.render(l.q, l.env) {
		l.failed()
		return nil
	}
	return l.extendStretch()
}

// takeProjected adds a row that comes from vectors.
func (l *leaf) takeProjected(row *vectors.Row) error {
	w, pages := l.w, l.w.source.pages
	if err := pages.page.Row(row.Index, history.Partition|history.Offset, &pages.row); err != nil {
		return err
	}
	w.setPosition(&pages.row)
	l.env.Timestamp, w.rows, w.text = row.Time, 0, w.text[:0]
	if row.Keys != nil {
		w.key = w.key[:0]
	}
	for i, key := range row.Keys {
		w.key = l.q.AppendSortValue(w.key, i, key)
	}
	for i := range row.Values {
		w.text = rowstore.AppendValue(w.text, &row.Values[i])
	}
	return l.extendStretch()
}

// extendStretch adds the row whose keys and values are in the worker's buffers.
func (l *leaf) extendStretch() error {
	w, s, t := l.w, &l.stretch, l.env.Timestamp
	if len(s.rows) == 0 || t <= s.newest || len(s.rows) >= stretchBytes || !bytes.Equal(w.key, s.keys) {
		if err := l.endStretch(); err != nil {
			return err
		}
		s.keys = append(s.keys[:0], w.key...)
	}
	s.starts, s.newest = append(s.starts, len(s.rows)), t
	s.rows = appendField(l.appendPlace(append(s.rows, placeBytes)), w.text)
	return nil
}

// endStretch gives the stretch to the sorter, unless it is empty.
func (l *leaf) endStretch() error {
	if l.series != nil {
		return l.endSeriesStretch()
	}

	s := &l.stretch
	rows, starts := s.rows, s.starts
	if len(rows) == 0 {
		return nil
	}
	s.rows, s.starts = rows[:0], starts[:0]
	if l.timeDescends() {
		reversed := make([]byte, 0, len(rows))
		for _, start := range slices.Backward(starts) {
			place := rows[start+1:]
			appendTime(place[:0], ^timeOf(place))
			reversed, rows = append(reversed, rows[start:]...), rows[:start]
		}
		rows = reversed
	}
	s.keys = append(s.keys, rows[1:][:placeBytes]...)
	return l.w.output.add(s.keys, rows)
}

// emitStretches emits the rows of all stretches in order.
func (g *graph) emitStretches() error {
	open := sorter{codec: &g.codec, pacer: &g.pacer, maxBytes: min(g.output.maxBytes, openBytes), keep: all}
	var current []byte
	err := g.output.drain(nil, func(key, rows []byte) error {
		keys, until := key[:len(key)-placeBytes], key[len(key)-placeBytes:]
		if !bytes.Equal(keys, current) {
			current, until = append(current[:0], keys...), nil
		}
		if err := open.drain(until, g.emit); err != nil {
			return err
		}
		return open.adopt(&sortedRun{rest: slices.Clone(rows), widest: len(rows)})
	})
	if err != nil {
		return err
	}
	return open.drain(nil, g.emit)
}
