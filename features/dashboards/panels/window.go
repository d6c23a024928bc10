package panels

import (
	"math"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// window describes a time series whose points are the tumbling windows of its query.
//
// Such a series is incremental if each point depends only on the messages that arrived in its window, and
// if those never change. The older points of the previous result can then be kept. That excludes:
//
//   - TIMESTAMP BY, topics and a range by measurement, where a new record can have any time.
//   - $twin and $tags, because a changed twin or a backdated tag affects earlier messages of its device.
//   - Joins, analytic functions and steps with windows, whose rows depend on other windows.
//   - TOP and ORDER BY, which choose among the rows of all windows.
type window struct {
	windows.Window
	// labelsStart says that the time column has the start of the window instead of its end.
	labelsStart bool
	incremental bool
}

// windowOf returns nil unless the time column of a query is an edge of a tumbling window.
func windowOf(q *past.Query, timeColumn string) *window {
	out := q.Outputs[0]
	w, content := out.FixedWindow(), out.ContentOf(timeColumn)
	if len(q.Outputs) > 1 || w == nil || out.Total || w.Size != w.Hop ||
		w.Size%windows.Millisecond != 0 || w.Offset%windows.Millisecond != 0 ||
		content != sql.WindowStartContent && content != sql.WindowEndContent {
		return nil
	}
	return &window{
		Window: *w, labelsStart: content == sql.WindowStartContent,
		incremental: out.IsLeaf() && out.Union == nil && out.FromDevices && out.Timestamp == nil && !q.ReadsTwin && !q.Staged && !q.ReadsClock &&
			!out.Sorted() && out.Top == math.MaxInt64 && out.Skip == 0,
	}
}

// usualPeriod returns one of the windows, in a week without a change of the clocks.
func (w *window) usualPeriod() windows.Span {
	end := w.FirstEnd(windows.TickOf(time.Date(2026, time.July, 15, 12, 0, 0, 0, time.UTC)))
	return windows.Span{After: w.Start(end), Until: end}
}

// isEdge reports whether a window ends at a time.
func (w *window) isEdge(ms int64) bool { return w.EndFrom(windows.TickOfMillis(ms)).Millis() == ms }

// firstOf returns the first millisecond of the window that contains a time.
func (w *window) firstOf(ms int64) int64 {
	return max(w.lastOf(w.Start(w.FirstEnd(windows.TickOfMillis(ms))).Millis())+1, 0)
}

// lastOf returns the last millisecond of the window that ends at an edge.
func (w *window) lastOf(edge int64) int64 {
	if w.StartInclusive {
		return edge - 1
	}
	return edge
}

// endOf returns the end of the window that a row's time column names.
func (w *window) endOf(label int64) int64 {
	if w.labelsStart {
		return w.FirstEnd(windows.TickOfMillis(label) + 1).Millis()
	}
	return label
}
