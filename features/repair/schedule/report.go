package schedule

import (
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	maxReports     = 8
	maxTotals      = 64
	maxReasonRunes = 600
)

// Result says what repairs have done with the rows that they compared.
type Result struct {
	Added     int64 `json:"added"`
	Changed   int64 `json:"changed"`
	Withdrawn int64 `json:"withdrawn"`
	Unchanged int64 `json:"unchanged"`
	// Kept is that of a request. Only earlier releases store it for automatic repairs too.
	Kept       []Report `json:"kept,omitempty"`
	Incomplete int64    `json:"incomplete,omitempty"`
	Emptied    int64    `json:"emptied,omitempty"`
}

// Report describes windows that could not be repaired, and whose rows therefore stay as they are.
type Report struct {
	Reason reasons.Reason
	Ends   windows.Span
	Rows   int64     // 0 if the number is unknown
	At     time.Time // of the newest attempt
}

// withReport returns a new list that has one report for each reason.
func withReport(list []Report, k Report) []Report {
	list = slices.Clone(list)
	k.Reason.Subject = shortened(k.Reason.Subject)
	k.Reason.Device = shortened(k.Reason.Device)

	sameReason := func(old Report) bool { return old.Reason == k.Reason }
	if len(list) >= maxReports && !slices.ContainsFunc(list, sameReason) {
		k.Reason = reasons.Reason{Code: reasons.Further}
	}
	i := slices.IndexFunc(list, sameReason)
	if i < 0 {
		return append(list, k)
	}

	old := list[i]
	if k.Ends.Overlaps(old.Ends) { // another attempt may have counted the same rows
		k.Rows = max(k.Rows, old.Rows)
	} else {
		k.Rows += old.Rows
	}
	k.Ends = k.Ends.Join(old.Ends)
	list[i] = k
	return list
}

func shortened(text string) string {
	if runes := []rune(text); len(runes) > maxReasonRunes {
		return string(runes[:maxReasonRunes]) + "…"
	}
	return text
}

// AddTotals adds the sums of a piece to its request.
func (r *Request) AddTotals(totals []recompute.Total) {
	r.Totals = slices.Clone(r.Totals) // a published status may have the old list
	for _, t := range totals {
		at := slices.IndexFunc(r.Totals, func(sum pipelineapi.ColumnTotal) bool { return sum.Table == t.Topic && sum.Column == t.Column })
		if at < 0 && len(r.Totals) >= maxTotals {
			continue
		}
		if at < 0 {
			at = len(r.Totals)
			r.Totals = append(r.Totals, pipelineapi.ColumnTotal{Table: t.Topic, Column: t.Column})
		}

		sum := &r.Totals[at]
		sum.Before, sum.After = finite(sum.Before+t.Before), finite(sum.After+t.After)
	}
}

// finite limits a sum to what JSON can store.
func finite(n float64) float64 {
	if math.IsNaN(n) {
		return 0
	}
	return min(max(n, -math.MaxFloat64), math.MaxFloat64)
}
