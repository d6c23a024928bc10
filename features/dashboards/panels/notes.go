package panels

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// maxWarnings limits the warnings of a query. Those about a cut are always added.
const maxWarnings = 10

// notes are the members that every kind of result has.
type notes struct {
	Truncated bool            `json:"truncated,omitempty"`
	Warnings  []warning.Coded `json:"warnings,omitempty"`
	Doubts    []doubts.Period `json:"doubts,omitempty"`
	SoFar     doubts.SoFar    `json:"soFar,omitzero"`
	Received  time.Time       `json:"received,omitzero"` // the time of the oldest latest value behind the first row
	// Begins is the time of the oldest record in Unix milliseconds, if the range begins well before it.
	Begins   int64          `json:"begins,omitempty"`
	Compared *comparedRange `json:"compared,omitempty"`
}

// missingColumn counts the meters whose readings a row lacks. A panel marks such a row instead of showing the column.
const missingColumn = "$missing"

// lacksMeters reports whether a member says that its row is incomplete.
func lacksMeters(m *rows.Member) bool {
	count, _ := numberOf(&m.Value)
	return string(m.Name) == missingColumn && count > 0
}

// incomplete records that a row lacks a meter. period may be empty.
func (n *notes) incomplete(period windows.Span) {
	const message = "a meter lacks readings or has a wrong one, so the marked values may be wrong; " +
		"find it in a table by device, and import or correct its readings"

	w := warning.Coded{Code: doubts.IncompleteRows, Message: message}
	if !slices.Contains(n.Warnings, w) {
		n.warn(w)
	}
	if period.IsEmpty() {
		return
	}

	from, to := period.After.Millis(), period.Until.Millis()
	if last := len(n.Doubts) - 1; last >= 0 && n.Doubts[last].From <= from && from <= n.Doubts[last].To {
		n.Doubts[last].To = max(n.Doubts[last].To, to)
		return
	}
	n.Doubts = append(n.Doubts, doubts.Period{From: from, To: to, State: doubts.Incomplete, Reason: "a meter lacks readings"})
}

// take keeps what a run says about the rows of its tables.
func (n *notes) take(stats past.Stats) {
	n.Doubts, n.SoFar = append(n.Doubts, stats.Doubts...), doubts.SoFarIn(stats.SoFar)
}

func (n *notes) warn(w warning.Coded) {
	if len(n.Warnings) < maxWarnings {
		n.Warnings = append(n.Warnings, w)
	}
}

// cut records that a limit has cut the result.
func (n *notes) cut(format string, args ...any) {
	n.Truncated = true
	if w := (warning.Coded{Code: "truncated", Message: fmt.Sprintf(format, args...)}); !slices.Contains(n.Warnings, w) {
		n.Warnings = append(n.Warnings, w)
	}
}

func (n *notes) has(code string) bool {
	return slices.ContainsFunc(n.Warnings, func(w warning.Coded) bool { return w.Code == code })
}
