package past

import (
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// filter returns the rows and columns of a source that the query needs for some times. measured is
// [Options.Measured].
func (q *Query) filter(source string, times windows.Span, measured bool) history.Filter {
	var needs sql.Needs
	if before := q.readsBefore(source); before > 0 {
		times, needs = times.Widen(before, 0), sql.NeedsArrival
	}

	from, to := arrivalsIn(times)
	// The key is always read, because a warning about a bad record must name its device.
	f := history.Filter{From: from, To: to, Columns: history.Key | history.Body}
	if q.payload.Format == pipeline.Bytes || q.payload.Format == pipeline.Sparkplug {
		needs |= sql.NeedsProperties | sql.NeedsArrival | sql.NeedsPosition // these formats look at the envelope
	}
	if measured {
		f = MeasuredFilter(times.Millis())
		f.Measured = times
		f.Columns |= history.Key | history.Body
	}
	if source == history.Devices {
		f.Columns |= history.Readings
	}
	for _, leaf := range q.leavesOf(source) {
		needs |= leaf.Needs()
		if leaf.Timestamp == nil && !leaf.Total {
			needs |= sql.NeedsArrival
		}
		if leaf.Window == nil { // rows with the same time are in the order of the log
			needs |= sql.NeedsPosition
		}
	}
	for _, c := range [...]struct {
		needs   sql.Needs
		columns history.Columns
	}{
		{sql.NeedsModule, history.Module}, {sql.NeedsArrival, history.Time},
		{sql.NeedsPosition, history.Partition | history.Offset}, {sql.NeedsProperties, history.Properties},
	} {
		if needs&c.needs != 0 {
			f.Columns |= c.columns
		}
	}
	if ids, limited := sql.Senders(q.Outputs); limited && source == history.Devices {
		f.Keys = append([]string{}, ids...)
	}
	return f
}

// fields returns Filter.Paged and Filter.Fields for a source. The columns for fields have only what JSON gives.
func (r *run) fields(source string) (paged bool, paths [][]string) {
	if !r.q.payload.IsJSON() {
		return false, nil
	}
	scanner, _ := r.newScanner(r.q.leavesOf(source))
	return true, scanner.Paths()
}

// leavesOf returns the plans that read a source.
func (q *Query) leavesOf(source string) []*sql.Query {
	return slices.DeleteFunc(slices.Clone(q.leaves), func(l *sql.Query) bool { return l.Source != source })
}

// newScanner returns a scanner for the leaves of one source. If the source is a topic that is read by $time,
// it also returns the environment of run.topicClock.
func (r *run) newScanner(leaves []*sql.Query) (s *sql.Scanner, clock *sql.Env) {
	if r.topicClock == nil || leaves[0].FromDevices {
		return sql.NewScanner(leaves...), nil
	}
	s = sql.NewScanner(append(slices.Clip(leaves), r.topicClock)...)
	return s, s.Env(len(leaves))
}
