package definition

import "slices"

// Comparison says with which earlier time a panel compares its values.
type Comparison string

// The comparisons. The previous period is the window before that of each row, or else the range before the panel's.
const (
	PreviousPeriod Comparison = "previous-period"
	PreviousMonth  Comparison = "previous-month"
	PreviousYear   Comparison = "previous-year"
)

func (p *Panel) checkComparison(d *Dashboard) *Error {
	switch {
	case p.Compare == "":
		return nil
	case !slices.Contains([]Comparison{PreviousPeriod, PreviousMonth, PreviousYear}, p.Compare):
		return invalid("compare", "%.40q is not a comparison; use %s, %s or %s", p.Compare, PreviousPeriod, PreviousMonth, PreviousYear)
	case !slices.Contains([]Kind{TimeSeries, Columns, Bar, Table, Number}, p.Kind):
		return invalid("compare", "only a panel of the kind timeseries, columns, bar, table or number can compare")
	case p.SQL == "":
		return invalid("compare", "a device query has no past, so a comparison needs sql")
	case d.TimeZone == "": // the range would begin at the viewer's midnight, and move by the calendar of UTC
		return invalid("compare", "a comparison needs the dashboard's time zone; set timeZone to a name such as Europe/Rome, or UTC")
	}
	return nil
}
