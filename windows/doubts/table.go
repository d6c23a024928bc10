package doubts

import (
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// QuietFor is how long a repair may be pending before a query warns.
const QuietFor = windows.Minute

// Table is what a reader knows of the doubtful windows of a topic. The zero value has none. It is immutable.
type Table struct {
	Topic   string
	Writers []Writer
	// Remarks are about rows without windows, which no repair can compute.
	Remarks []Remark
	// Now is the time of the read.
	Now windows.Tick
	// Concealed says that the reader may not see pipelines, and so gets only windows and reasons.
	Concealed bool
}

// Remark says what is wrong with the rows that were written in some time.
type Remark struct {
	Code    string // of the warning
	Written windows.Span
	Text    string
	// Pipeline is the one whose rows the owner can accept. It is empty for a remark that stays.
	Pipeline string
}

// Writer has the doubtful windows among the rows of one pipeline.
type Writer struct {
	Layout
	Pipeline string
	Label    uint32 // the rowid.Label.Writer of its rows
	// Entries has the pipeline's own windows, and those that depend on a doubtful window further up the chain.
	Entries Set
	// Open says that the entries are about the rows that a query has computed for the open windows. Those rows have
	// none of the doubts about stored rows, such as a late reading that awaits its repair.
	Open bool
}

// Layout says how the rows of a pipeline relate to devices and windows.
type Layout struct {
	// DeviceKeys says which value of a row's group is its device, by the row's branch. It is nil unless each row
	// depends on one device. DeviceColumn is then the column with that value, if all rows have the same column.
	DeviceKeys   []int  `json:"deviceKeys,omitempty"`
	DeviceColumn string `json:"deviceColumn,omitempty"`
	// EndColumn has the end of a row's window, if the rows have such a column.
	EndColumn string `json:"endColumn,omitempty"`
	// Length is that of the longest window.
	Length windows.Tick `json:"length,omitempty"`
	// Delay is how long after its end a window closes.
	Delay windows.Tick `json:"delay,omitempty"`
}

// DeviceOf returns the only device that a row depends on, or "".
func (l *Layout) DeviceOf(label *rowid.Label) string {
	if int(label.Branch) >= len(l.DeviceKeys) {
		return ""
	}

	key := l.DeviceKeys[label.Branch]
	group, err := windows.DecodeTuple(label.Group, nil)
	if err != nil || key < 0 || key >= len(group) || group[key].Kind() != windows.String {
		return ""
	}
	return group[key].Str()
}

// With returns a copy of the table with further writers.
func (t *Table) With(writers []Writer) Table {
	extended := *t
	extended.Writers = slices.Concat(t.Writers, writers)
	return extended
}

// StateOf returns the state of a row.
func (t *Table) StateOf(label *rowid.Label) State {
	state, accepted := Final, false
	if label.Open {
		state = Open
	}

	t.eachEntryOf(label, func(e *Entry) {
		if e.Accepted {
			accepted = true
		} else {
			state = state.Worse(e.State)
		}
	})

	// A row can be marked without an entry, for example after a restart of its pipeline.
	if label.Incomplete && !accepted {
		return state.Worse(Incomplete)
	}
	return state
}

// Explains reports whether the set says what is wrong with a marked row, or that the owner has accepted the row.
func (t *Table) Explains(label *rowid.Label) (found bool) {
	t.eachEntryOf(label, func(e *Entry) { found = found || e.State != Pending })
	return found
}

func (t *Table) eachEntryOf(label *rowid.Label, visit func(*Entry)) {
	for i := range t.Writers {
		w := &t.Writers[i]
		if w.Label != label.Writer || w.Open != label.Open {
			continue
		}

		device := w.DeviceOf(label)
		for j := 0; j < len(w.Entries) && w.Entries[j].Ends.After < label.End; j++ {
			if e := &w.Entries[j]; e.Ends.Has(label.End) && e.concerns(device) {
				visit(e)
			}
		}
	}
}

// Selection is the part of a table that a reader asks for.
type Selection struct {
	Ends windows.Span
	// Values returns the only strings that a column can have in the wanted rows, in order. It reports false if
	// the column can have any value. It may be nil.
	Values func(column string) ([]string, bool)
}

// Reported returns the entries of a selection that are worth a warning. It leaves out the open windows that
// have no rows yet, and the windows that the owner has accepted, or whose repair has only just become due.
func (t *Table) Reported(s Selection) (found Set) {
	for i := range t.Writers {
		w := &t.Writers[i]
		wants := s.wantsDevice(w.DeviceColumn)

		for _, e := range w.Entries {
			closed := t.Now - w.Delay
			if e.State == Pending {
				closed -= QuietFor
			} else if e.Cause.Code.IsOfUpgrade() { // a busy partition writes its rows long before the delay has passed
				closed = t.Now
			}
			e.Ends = e.Ends.Common(s.Ends)
			if !w.Open {
				e.Ends = e.Ends.Common(windows.UpTo(closed))
			}

			justDue := e.State == Pending && e.Since > t.Now-QuietFor
			isWanted := !e.Ends.IsEmpty() && wants(e.Device)
			if e.IsOpen() && isWanted && !justDue {
				found = append(found, e)
			}
		}
	}

	slices.SortStableFunc(found, byFirstEnd)
	return found
}

// wantsDevice returns a function that reports whether the selection can have rows of a device, or of any for "".
func (s *Selection) wantsDevice(column string) func(device string) bool {
	var devices []string
	limited := false
	if s.Values != nil && column != "" {
		devices, limited = s.Values(column)
	}

	return func(device string) bool {
		_, listed := slices.BinarySearch(devices, device)
		return listed || device == "" || !limited
	}
}
