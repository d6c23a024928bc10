package history

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// StartName and EndName are SQL's names for the edges of a row's window.
const StartName, EndName = "$start", "$end"

// Periods describes the columns of a file in which all rows have a label. The manifest stores it, so a query can
// rule out the file without opening it.
type Periods struct {
	// FirstStart and LastStart bound the starts of the windows, in Unix milliseconds.
	FirstStart int64 `json:"firstStart"`
	LastStart  int64 `json:"lastStart"`

	// Starts and Ends name the columns whose value is that edge of the window in every row. They include $start,
	// $end and $time, unless a row has a member of that name.
	Starts Names `json:"starts,omitempty"`
	Ends   Names `json:"ends,omitempty"`

	// Fractions says that an edge of some window is not a whole millisecond.
	Fractions bool `json:"fractions,omitempty"`

	// Paged says that the file has columns for fields.
	Paged bool `json:"paged,omitempty"`
}

// HasEdge reports whether a column in lower case is the start or the end of each row's window.
func (p *Periods) HasEdge(column string) bool { return p.Starts.Has(column) || p.Ends.Has(column) }

// Names is a list of columns in lower case, with one name on each line. Unlike a slice, it can be compared.
type Names string

// NamesOf returns a list of names, which must have no line breaks.
func NamesOf(names []string) Names { return Names(strings.ToLower(strings.Join(names, "\n"))) }

// Has reports whether the list has a name in lower case.
func (n Names) Has(name string) bool {
	return n != "" && slices.Contains(strings.Split(string(n), "\n"), name)
}

// TimesOf returns the times that a column can have in the rows of a part.
func (p *PartInfo) TimesOf(column string) windows.Span {
	var first, last int64
	switch {
	case p.Periods.Starts.Has(column):
		first, last = p.Periods.FirstStart, p.Periods.LastStart
	case p.Periods.Ends.Has(column):
		first, last = p.Labels.FirstEnd, p.Labels.LastEnd
	default:
		return windows.AllTime()
	}

	if p.Periods.Fractions {
		return windows.BetweenMillis(first, last)
	}
	return windows.Between(windows.TickOfMillis(first), windows.TickOfMillis(last))
}

// Currency says what a merge has found out about the versions in a file. It holds for the file by itself, so it
// spares a reader the comparison of the rows whose windows no other part has.
type Currency string

// The currencies. With the zero value, nothing is known, or the rows cause a warning that a reader must find again.
const (
	// AllCurrent means that no row is replaced or withdrawn.
	AllCurrent Currency = "all"

	// SomeCurrent means that [CurrentColumn] tells those rows apart.
	SomeCurrent Currency = "some"
)
