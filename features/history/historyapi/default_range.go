package historyapi

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// widenRange moves the start of a default range back to the earliest time that the query asks
// for, and adds a warning if another condition may ask for earlier records. It never narrows the range,
// because joins and analytic functions also read the records that WHERE rejects.
func (run *sqlRun) widenRange() {
	millis := func(t windows.Tick) int64 { return int64(max(t, 0) / windows.Millisecond) }
	earliest := sql.EarliestOf(run.query.Plans)
	start, read := earliest.Arrival, "records that arrived"
	if run.Measured {
		start, read = earliest.Measured, "readings that were measured"
	}
	usual := run.FromMillis()
	if start != windows.Unset {
		run.Span = run.WithFromMillis(min(usual, millis(start)))
		run.fromCondition = millis(start) <= usual
	}
	isCut := func(t windows.Tick) bool { return t != windows.Unset && millis(t) < run.FromMillis() }
	var cause string
	switch mentioned, open := sql.Mentioned(run.query.Plans); {
	case !slices.ContainsFunc(run.query.Sources, func(source string) bool { return source != pastsql.Twins }):
		return
	case isCut(earliest.Other):
		cause = "WHERE has a condition on a time"
	case open && isCut(mentioned):
		cause = "The query refers to an earlier time"
	case open && run.query.Staged && run.FromMillis() < usual:
		cause = "A source has no condition on its time"
	default:
		return
	}
	run.warnings = append(run.warnings, warning.Coded{Code: "defaultRange", Message: fmt.Sprintf(
		"%s, but the query has read only the %s since %s; to include earlier records, choose a range, for example with --from 30d",
		cause, read, pastsql.AppendTime(nil, run.FromMillis()))})
}
