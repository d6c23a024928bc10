package rowfile

import (
	"math"
	"slices"

	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// topicWriter is what a [Writer] has in addition for the file of a topic.
type topicWriter struct {
	record  newest.Record // the current row
	offsets lowestOffsets
	periods history.Periods

	// edges has the columns that have been an edge of the window in all rows so far.
	edges []edgeColumn
}

// edgeColumn is a field or a built-in column that may be the start or the end of each row's window.
//
// The rows decide that, and not the query of the pipeline. That query may have been edited or deleted since the rows
// were written, and several pipelines can share a topic.
type edgeColumn struct {
	name           string
	isStart, isEnd bool

	// A built-in column is an edge as long as no row has a member of its name.
	isBuiltin bool
	source    shred.Source
}

func newTopicWriter(columns []history.Field) *topicWriter {
	t := &topicWriter{periods: history.Periods{FirstStart: math.MaxInt64, LastStart: math.MinInt64, Paged: len(columns) > 0}}
	if len(columns) == 0 {
		return t
	}

	for i, c := range columns {
		if c.Type == history.Text && len(c.Path) == 1 {
			t.edges = append(t.edges, edgeColumn{name: c.Path[0], isStart: true, isEnd: true, source: shred.Source{Column: i}})
		}
	}

	layout := shred.NewLayout(columns)
	for _, name := range []string{syntax.StartColumn, syntax.EndColumn, syntax.MeasuredText} {
		if source := layout.Find([]string{name}); source.Column < 0 && !source.Always {
			isStart := name == syntax.StartColumn
			t.edges = append(t.edges, edgeColumn{name: name, isStart: isStart, isEnd: !isStart, isBuiltin: true, source: source})
		}
	}
	return t
}

// enter makes a row the current row, and returns its time of measurement in Unix milliseconds.
func (t *topicWriter) enter(r *history.Row, s *Summary) (measuredAt int64) {
	r.Describe(&t.record)
	s.Labels.Add(&t.record)
	t.offsets.add(r.Partition, r.Offset)

	if !t.record.Labeled {
		lag, _ := measured.Lag(r, true)
		return r.Time + lag.Millis()
	}

	label := &t.record.Label
	if label.Start%windows.Millisecond != 0 || label.End%windows.Millisecond != 0 {
		t.periods.Fractions = true
	}

	start := label.Start.Millis()
	t.periods.FirstStart, t.periods.LastStart = min(t.periods.FirstStart, start), max(t.periods.LastStart, start)
	return label.End.Millis()
}

// mark completes the marks of the current row, which has been split, and returns the length of its window.
func (t *topicWriter) mark(r *history.Row, s *shred.Splitter) windows.Tick {
	if !t.record.Labeled {
		return 0
	}

	label := &t.record.Label
	s.Marks.Lag = int64(label.End - windows.TickOfMillis(r.Time)) // a table needs the time of an unsplit row too

	for i := len(t.edges) - 1; i >= 0; i-- {
		if c := &t.edges[i]; !c.check(s, label.Start, label.End) {
			t.edges = slices.Delete(t.edges, i, i+1)
		}
	}
	return label.End - label.Start
}

// check compares the column with the window of a row, and reports whether the column can still be an edge.
func (c *edgeColumn) check(s *shred.Splitter, start, end windows.Tick) bool {
	if c.isBuiltin {
		return s.Marks.Others&(c.source.Others|shred.Unsplit) == 0
	}

	at, isTime := windows.RecognizeTime(s.Values[c.source.Column].Str())
	c.isStart, c.isEnd = c.isStart && at == start, c.isEnd && at == end
	return isTime && (c.isStart || c.isEnd)
}

// addPeriod fills the columns for the window of the current row.
func (t *topicWriter) addPeriod(start, end *columnWriter) {
	if !t.record.Labeled {
		start.addNull()
		end.addNull()
		return
	}

	start.addWord(t.record.Label.Start.Millis())
	end.addWord(t.record.Label.End.Millis())
}

// finish completes the summary of the file.
func (t *topicWriter) finish(s *Summary) {
	s.FirstOffsets = t.offsets.encode()
	if s.Labels.Labeled == 0 || s.Labels.Unlabeled > 0 {
		return
	}

	var starts, ends []string
	for _, c := range t.edges {
		if c.isEnd {
			ends = append(ends, c.name)
		} else {
			starts = append(starts, c.name)
		}
	}

	s.Periods = t.periods
	s.Periods.Starts, s.Periods.Ends = history.NamesOf(starts), history.NamesOf(ends)
}
