package rowid

import "github.com/gemello/gemello/windows"

// A Stamp is what the labels of one query take from the run of its pipeline. The zero value is the stamp
// of a pipeline that an earlier release has stored.
type Stamp struct {
	// Version is that of the rows with the revision 0.
	Version uint64 `json:"version"`
	// Missed is the latest event time of the input that an earlier run has read and this run has not.
	// It is nil if there is no such input.
	Missed *windows.Tick `json:"missed,omitempty"`
	// Rewrites has the ends of the windows that earlier runs may have written to the query's topic.
	Rewrites windows.Span `json:"rewrites,omitzero"`
}

// Lacks reports whether the run may lack input of a row that depends on the event times after first.
func (s *Stamp) Lacks(first windows.Tick) bool { return s.Missed != nil && first < *s.Missed }
