package panels

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// maxSeriesRows stops a query that has far more rows than a chart can show.
const maxSeriesRows = 200_000

// seriesState has the finished windows of an incremental series. It takes the place of a memo if the range
// is too short for a memo, or if the partial aggregates are too large, as those of COUNT(DISTINCT) can be.
type seriesState struct {
	lines map[lineKey][]point
	notes notes
	read  pastsql.Range
	bytes int
	// updateShare is the share of the range that an update reads at most.
	updateShare float64
}

// seriesRun computes a time series.
type seriesRun struct {
	job   *Job
	place pastsql.Place
	query *compiled
	state *state
	// ofStates makes the last column a state instead of a number.
	ofStates bool
}

// run computes the series for a range.
func (s seriesRun) run(ctx context.Context, r pastsql.Range) (*series, error) {
	timeColumn, err := definition.TimeColumn(s.query.written, s.job.IsPostgres())
	if err != nil {
		return nil, fmt.Errorf("%w%.0w", err, rest.ErrSQL)
	}

	w, earlier := windowOf(s.query.written, timeColumn), s.state.series
	r, beginsWhole := s.rangeFor(w, r)
	incremental := beginsWhole && w.incremental && !r.Measured && !s.ofStates // each run numbers the states anew

	c := newSeries(s.query.Query, timeColumn, w)
	c.labeler = s.labelerOf(timeColumn, w)
	for i, column := range s.query.Result {
		if s.job.IsPostgres() && column.Type.IsTime() {
			c.otherTimes[s.query.Columns[i]] = true
		}
	}
	if s.ofStates {
		c.stateColumn = s.query.Columns[len(s.query.Columns)-1]
		if err := s.findEarlier(ctx, c, r); err != nil {
			return nil, err
		}
	}
	request := pastsql.Request{Range: r, Limit: maxSeriesRows, Row: c.add, Warn: c.notes.warn, Memo: &s.state.memo}
	movesForward := earlier != nil && earlier.read.FromMillis() <= r.FromMillis() && earlier.read.ToMillis() <= r.ToMillis()
	isUpdate := incremental && movesForward
	if isUpdate {
		request.Span = request.WithFromMillis(max(w.firstOf(earlier.read.ToMillis()-overlap.Milliseconds()), r.FromMillis()))
		request.Warn = c.warnInUpdate
		c.keep(earlier, r.FromMillis(), request.FromMillis())
	}
	stats, err := s.place.Run(ctx, s.query.Query, request)
	if err != nil {
		return nil, err
	}
	c.notes.take(stats)
	if s.ofStates {
		if err := s.findUnknown(ctx, c, r); err != nil {
			return nil, err
		}
		c.beginWith(s.state.earlier)
	}
	c.finish(stats.Truncated)
	if s.state.series = nil; incremental && !c.notes.Truncated && len(c.lines) > 0 && (isUpdate || !s.state.memo.Complete()) {
		share := float64(w.Size.Millis()+overlap.Milliseconds()) / float64(max(r.ToMillis()-r.FromMillis(), 1))
		s.state.series = &seriesState{lines: c.lines, notes: notes{Warnings: slices.Clone(c.notes.Warnings)}, read: r, bytes: c.size(), updateShare: min(share, 1)}
	}
	return c, nil
}

// rangeFor returns the range to read, and whether it begins with the first millisecond of a window. w may be nil.
func (s seriesRun) rangeFor(w *window, r pastsql.Range) (_ pastsql.Range, beginsWhole bool) {
	if w == nil {
		return r, false
	}
	from := r.FromMillis()
	fits := w.Size.Millis() <= r.ToMillis()-from

	// What lies on an edge belongs to the previous window, unless the range is by arrival: see package past.
	if w.isEdge(from) && (w.StartInclusive || !r.Arrival) {
		if !w.StartInclusive && (s.ofStates || (w.incremental && !r.Measured)) { // both count in whole milliseconds
			r.Span = r.WithFromMillis(from + 1)
		}
		return r, fits
	}

	// Reading the whole first window keeps a line from dipping at its start. But columns must add up to the total of
	// the range, and a year of daily rows must not begin with the last days of December.
	isTotal := s.job.Kind == definition.Columns || len(s.query.periods.list) > 0
	if !s.ofStates && (isTotal || !fits) {
		return r, false
	}
	r.Span = r.WithFromMillis(w.firstOf(from))
	return r, true
}

// labelerOf returns the labeler for the times of the points, or nil if their windows say all. w may be nil.
func (s seriesRun) labelerOf(timeColumn string, w *window) *labeler {
	switch {
	case s.ofStates || (w != nil && len(s.query.periods.list) == 0):
		return nil
	case w == nil:
		return s.query.labelerOf(timeColumn)
	}
	return &labeler{timeColumn, true, func(end windows.Tick) (windows.Span, bool) { return s.query.periodOfWindow(w, end.Millis()), true }}
}

// keep takes over the warnings of an earlier run, and its windows that lie in [from, to).
func (c *series) keep(earlier *seriesState, from, to int64) {
	c.notes.Warnings = slices.Clone(earlier.notes.Warnings)
	outside := func(p point) bool { last := c.window.lastOf(p.time); return last < from || last >= to }
	for key, points := range earlier.lines {
		if kept := slices.DeleteFunc(slices.Clone(points), outside); len(kept) > 0 {
			c.lines[key] = kept
		}
	}
}

// warnInUpdate adds only new kinds of warnings. That the newest messages lack a field is no mistake in the
// query.
func (c *series) warnInUpdate(w warning.Coded) {
	if w.Code != past.QueryWarning && !c.notes.has(w.Code) {
		c.notes.warn(w)
	}
}
