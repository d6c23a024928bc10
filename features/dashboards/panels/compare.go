package panels

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// comparedRange is the member compared of a result.
type comparedRange struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Begins is as in notes, and BeginsAt is its counterpart in the panel's own range.
	Begins   int64 `json:"begins,omitempty"`
	BeginsAt int64 `json:"beginsAt,omitempty"`
}

// comparison places the values of an earlier range beside those of the panel's range.
type comparison struct {
	shift
	shown windows.Span // the panel's range, up to now
}

// place returns the period beside which a compared period is shown, and false if the panel has none. w may be nil.
func (c comparison) place(p windows.Span, w *window) (windows.Span, bool) {
	moved, exists := c.movePeriod(p, w)
	return moved, exists && moved.Until > c.shown.After && moved.After <= c.shown.Until
}

// compare runs the query again for an earlier range, and adds those values to an answer.
//
// Both edges of the range move, so a period that is still open is compared with the same part of the earlier period.
func (p panelRun) compare(ctx context.Context, present answer, s *state, r pastsql.Range, now time.Time) error {
	from, to := r.FromMillis(), min(r.ToMillis(), now.UnixMilli())
	if to <= from {
		return nil
	}
	c := comparison{p.job.shiftFor(r.Span, present.period()), windows.SpanOfMillis(from, to)}

	start, end := c.reversed().moveBounds(windows.TickOfMillis(from), windows.TickOfMillis(to))
	r.Span = windows.SpanOfMillis(max(start.Millis(), 0), max(end.Millis(), 0))
	n := present.noted()
	n.Compared = &comparedRange{From: r.FromMillis(), To: r.ToMillis()}
	if r.IsEmpty() { // such as 29 February of the previous year
		return nil
	}

	earlier, err := p.read(ctx, s, r)
	if err != nil {
		return fmt.Errorf("cannot read the compared period: %w", err)
	}
	present.join(earlier, c)
	n.addCompared(earlier, c)
	return nil
}

// addCompared takes over all that may be wrong with the compared values.
func (n *notes) addCompared(earlier answer, c comparison) {
	other := earlier.noted()
	n.Truncated = n.Truncated || other.Truncated
	if other.Begins != 0 {
		moved, _ := c.move(windows.TickOfMillis(other.Begins))
		n.Compared.Begins, n.Compared.BeginsAt = other.Begins, moved.Millis()
	}

	for _, w := range other.Warnings {
		// That an empty period lacks a field is no mistake in the query.
		saysNothing := w.Code == history.BeginsLater || (w.Code == past.QueryWarning && !earlier.hasValues())
		if !saysNothing && !slices.Contains(n.Warnings, w) {
			n.Warnings = append(n.Warnings, warning.Coded{Code: w.Code, Message: "in the compared period, " + w.Message})
		}
	}

	for _, d := range other.Doubts {
		start, end := c.moveBounds(windows.TickOfMillis(max(d.From, n.Compared.From)), windows.TickOfMillis(min(d.To, n.Compared.To)))
		d.From, d.To = start.Millis(), end.Millis()
		d.Reason += " (in the compared period)"
		n.Doubts = append(n.Doubts, d)
	}
}
