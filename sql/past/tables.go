package past

import (
	"slices"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// A topic is read as a table, unless Options.AllVersions is set. Package table selects the rows that have a
// label, so the workers take all of those. The end of a row's window is its $time. It also takes the place
// of the arrival time as the row's timestamp, unless the user asks for the arrival time.

// open opens a source. byWindow says that the source has rows which go by their windows.
func (r *run) open(source string, f history.Filter, measured windows.Span) (s *history.Snapshot, byWindow bool, err error) {
	if source == history.Devices || source == syntax.TwinsSource || r.o.AllVersions || r.wanted == 0 {
		s, err = r.o.Reader.Open(r.ctx, source, f)
		if err == nil && r.o.AllVersions { // the range then stands for the windows that end in it
			s.Warnings = s.Doubts.AddWarning(s.Warnings, s.Doubts.Reported(doubts.Selection{Ends: f.Arrived()}))
		}
		return s, false, err
	}
	o := table.Options{MaxMemory: r.o.MaxMemory / 4, Pace: r.o.Pace} // the share of the workers, which start later
	o.Values = func(column string) ([]string, bool) { return sql.WantedValues(r.q.Outputs, source, column) }
	if r.o.Measured {
		o.Windows = measured
	} else if !r.o.ByArrival {
		o.Windows = f.Arrived()
	}
	o.Windows = r.windowEnds(source, o.Windows)
	if replay := r.o.replay; replay != nil && slices.Contains(replay.Followed, source) {
		o.Windows = o.Windows.WithToMillis(replay.events.ToMillis())
	}
	t, err := table.Open(r.ctx, r.o.Reader, source, f, o)
	if err != nil {
		return nil, false, err
	}
	r.stats.Doubts = append(r.stats.Doubts, t.Doubts.Periods(t.Reported)...)

	byWindow = t.Labeled && !o.Windows.IsZero()
	if byWindow && r.o.replay == nil && (r.dayEndsAt(r.o.From, source, o) || r.dayEndsAt(r.o.To, source, o)) {
		r.warn(warning.Coded{Code: QueryWarning, Message: newest.EdgeWarning(source).Message + ", or select by a column with the window's start"})
	}
	return t.Snapshot, byWindow, nil
}

// windowEnds applies Options.WholeWindows to the times that the query reads. A bound that WHERE has narrowed stays.
func (r *run) windowEnds(source string, p windows.Span) windows.Span {
	if !r.o.WholeWindows || p.IsZero() || r.q.readsBefore(source) > 0 {
		return p
	}
	if p.FromMillis() == r.o.From {
		p = p.WithFromMillis(r.o.From + 1)
	}
	if p.ToMillis() == r.o.To {
		p = p.WithToMillis(r.o.To + 1)
	}
	return p
}

// dayEndsAt reports whether [newest.EndsDayAt] applies to any row of a source. It opens a table of its own,
// because the query's table lacks the rows at the end of the range, and has far more than those at its start.
func (r *run) dayEndsAt(edge int64, source string, o table.Options) (found bool) {
	const zoneStep = 15 * windows.Minute
	isBound := edge == o.Windows.FromMillis() || edge == o.Windows.ToMillis()
	mayBeMidnight := edge > 0 && edge%zoneStep.Millis() == 0
	if !isBound || !mayBeMidnight {
		return false
	}

	o.Windows = windows.WholeMillisecond(edge)
	t, err := table.Open(r.ctx, r.o.Reader, source, history.Filter{From: edge, To: edge + 1}, o)
	if err != nil {
		return false
	}
	defer t.Close()
	// The query reads the same rows, and reports any error.
	_ = t.Each(r.ctx, func(_ *history.Row, l *rowid.Label) error {
		found = found || (l != nil && newest.EndsDayAt(l, tickOf(edge).Time()))
		return nil
	})
	return found
}

// asksForArrival reports whether the query selects or windows the records of a topic by their arrival time.
func (q *Query) asksForArrival() bool {
	return slices.ContainsFunc(q.Plans, func(plan *sql.Query) bool {
		return slices.ContainsFunc(plan.Nodes(), (*sql.Query).GoesByTopicArrival)
	})
}

// goesByWindow reports whether the range has selected the current record by its window.
func (w *worker) goesByWindow() bool { return w.window != windows.Unset && w.part.byWindow }

// recordTime returns the end of the current record's window if the record goes by that, or else its arrival.
func (w *worker) recordTime() windows.Tick {
	if w.goesByWindow() {
		return w.window
	}
	return w.envelope.Enqueued
}

// stateOf returns the column $state of the current record, whose properties must have been read.
func (w *worker) stateOf(row *history.Row) string {
	header := w.metadata.headers.Header(rowid.Header)
	if header == nil || w.label.Parse(header, row.Key) != nil {
		return "" // the record is not the row of a window
	}
	return string(w.part.doubts.StateOf(&w.label))
}
