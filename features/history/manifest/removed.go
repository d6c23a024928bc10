package manifest

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	maxRemovals = 64
	// joinImportsWithin is the distance in milliseconds below which two removals of imported rows become one.
	joinImportsWithin = 24 * 60 * 60 * 1000
)

// Removal describes rows that the history no longer has. [Begin] says only that anything older may be
// missing, which would forbid the repair of readings that are imported from before the hub's first message.
type Removal struct {
	Arrived  history.Period `json:"arrived"`
	Measured history.Period `json:"measured,omitzero"` // zero if it is unknown
	Imported bool           `json:"imported,omitempty"`
	Cause    Cause          `json:"cause"`
}

// Removals returns what is missing apart from the gaps. The caller must not change the result.
func (m *Manifest) Removals() []Removal {
	if m.Removed != nil || m.Begin.Cause == "" || m.Begin.Cause == NothingOlder {
		return m.Removed
	}
	// The history began late, or an earlier release has deleted files.
	return []Removal{{Arrived: history.Period{To: m.Begin.Time}, Cause: m.Begin.Cause}}
}

// AddRemoval records a removal. The caller moves Begin afterwards. All removals of copied rows are joined,
// because those rows go oldest first. Beyond maxRemovals the oldest imports are joined too, which overstates
// what is missing but hides nothing.
func (m *Manifest) AddRemoval(added Removal) {
	var copied, imported []Removal
	for _, r := range slices.Concat(m.Removals(), []Removal{added}) {
		switch {
		case r.Imported:
			imported = append(imported, r)
		case copied == nil:
			copied = []Removal{r}
		default:
			copied[0].join(r)
		}
	}
	slices.SortFunc(imported, func(a, b Removal) int { return cmp.Compare(a.Arrived.From, b.Arrived.From) })
	m.Removed = copied
	for i, r := range imported {
		n := len(m.Removed)
		if i > 0 && (r.Arrived.From < m.Removed[n-1].Arrived.To+joinImportsWithin || n+len(imported)-i > maxRemovals) {
			m.Removed[n-1].join(r)
		} else {
			m.Removed = append(m.Removed, r)
		}
	}
}

func (r *Removal) join(other Removal) {
	if other.Arrived.To > r.Arrived.To {
		r.Cause = other.Cause
	}
	r.Arrived.Extend(other.Arrived.Span())

	if r.Measured.IsZero() || other.Measured.IsZero() {
		r.Measured = history.Period{}
	} else {
		r.Measured.Extend(other.Measured.Span())
	}
}

// Arrived returns the arrival times of the file's rows.
func (f *File) Arrived() windows.Span { return windows.BetweenMillis(f.MinTime, f.MaxTime) }
