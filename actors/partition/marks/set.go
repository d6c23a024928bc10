package marks

import (
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// MaxMarks is how many marks a Set keeps apart. Beyond those, it has one mark for each pipeline and cause.
	MaxMarks = 4096
	// PerRecord is how many marks fit into a record of the log, even if JSON escapes all of their bytes.
	PerRecord = 128

	// maxExact is how many marks a Set keeps apart by their windows. Later marks of a device also cover the
	// windows between them.
	maxExact = MaxMarks / 4

	maxNameBytes = 256
)

// A Set merges the marks that have the same pipeline, device, sender, cause and window. It never drops a mark:
// a mark that does not fit concerns all devices. The zero value is empty.
type Set struct {
	list   []Mark
	places map[subject]int
}

type subject struct {
	pipeline, device, sender string
	cause                    reasons.Code
	window                   windows.Tick
}

func subjectOf(m *Mark) subject { return subject{m.Pipeline, m.Device, m.Sender, m.Cause, m.Window} }

// Add adds a mark. It copies the device and the sender, which may point into a record.
func (s *Set) Add(m Mark) {
	// Decode accepts only valid times, and at least one.
	first := min(max(m.Events.First(), windows.MinTick), windows.MaxTick)
	last := min(max(m.Events.Last(), first), windows.MaxTick)
	m.Events = windows.Between(first, last)

	m.Device, m.Sender = storable(m.Device), storable(m.Sender)
	at, found := s.places[subjectOf(&m)]
	if !found && len(s.list) >= maxExact {
		m.Window = 0
		at, found = s.places[subjectOf(&m)]
	}
	if !found && len(s.list) >= MaxMarks {
		m.Device, m.Sender = "", ""
		at, found = s.places[subjectOf(&m)]
	}

	if found {
		merged := &s.list[at]
		merged.Events = merged.Events.Join(m.Events)
		merged.Count += m.Count
		return
	}

	if s.places == nil {
		s.places = map[subject]int{}
	}
	m.Device, m.Sender = strings.Clone(m.Device), strings.Clone(m.Sender)
	s.places[subjectOf(&m)] = len(s.list)
	s.list = append(s.list, m)
}

// storable returns "" for a name that is too long or that JSON would change. A topic's key can be anything.
func storable(name string) string {
	if len(name) > maxNameBytes || !utf8.ValidString(name) {
		return ""
	}
	return name
}

// Take empties the set, and returns its marks in the order of their first Add.
func (s *Set) Take() []Mark {
	list := s.list
	*s = Set{}
	return list
}
