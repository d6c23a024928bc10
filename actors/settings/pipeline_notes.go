package settings

import (
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// maxNotes bounds [Stamps.Notes]. Only a pipeline that has written to very many topics reaches the limit.
const maxNotes = 64

// A Note says that a change of a pipeline, or a restore, has put windows of a result topic in doubt.
//
// The note is stored in the transaction of its cause, so no crash can separate the two. The leader of the repairs
// then moves the windows into the table's set, and stores the note's stamp there. Until then, readers add the note
// to the set themselves.
type Note struct {
	Stamp uint64 `json:"stamp"` // [Stamps.Newest] of the change
	Topic string `json:"topic"`
	// Ends are those of the windows. If they have no beginning, they begin with the table.
	Ends  windows.Span `json:"ends"`
	Cause reasons.Code `json:"cause"`
	// Obstacle, if it is not empty, is why no repair can complete the windows.
	Obstacle reasons.Code `json:"obstacle,omitempty"`
	// Pending says that the hub repairs the windows by itself.
	Pending bool `json:"pending,omitempty"`
}

// Time returns when the note was made.
func (n Note) Time() windows.Tick { return windows.TickOf(time.UnixMicro(int64(n.Stamp))) }

// Meaning identifies how a pipeline computes the rows of one topic.
type Meaning struct {
	Plan string `json:"plan"`
	// Shape changes with the windows and the grouping, after which new rows no longer replace the old ones.
	Shape uint32 `json:"shape"`
	// References is a digest of the reference data that the queries join, or empty if they join none.
	References string `json:"references,omitempty"`
}

// Hole is a span of rows that a source of a pipeline may lack since a restore by an earlier release.
type Hole struct {
	windows.Span
	Topic    string    `json:"topic"`
	Restored time.Time `json:"restored"`
}

// AddNote adds a note with the newest stamp. It replaces an earlier note of the same kind, which either has been
// taken, or is about fewer windows. Only the notes of restores can be about separate windows.
func (s *Stamps) AddNote(n Note) {
	n.Stamp = s.Newest
	s.Notes = slices.DeleteFunc(s.Notes, func(old Note) bool {
		isSameKind := old.Topic == n.Topic && old.Cause == n.Cause && old.Pending == n.Pending
		isOfOtherRestore := n.Cause == reasons.Restored && old.Ends.After < n.Ends.After
		return isSameKind && !isOfOtherRestore
	})

	s.Notes = append(s.Notes, n)
	s.Notes = s.Notes[max(len(s.Notes)-maxNotes, 0):]
}

// AddNotes adds a note for the windows of each topic, unless the topic has none.
func (s *Stamps) AddNotes(n Note, ends map[string]windows.Span) {
	for _, topic := range slices.Sorted(maps.Keys(ends)) {
		n.Topic, n.Ends = topic, ends[topic]
		if !n.Ends.IsEmpty() {
			s.AddNote(n)
		}
	}
}

// NotesAfter returns the notes about a topic that are newer than a stamp.
func (s *Stamps) NotesAfter(topic string, stamp uint64) []Note {
	return slices.DeleteFunc(slices.Clone(s.Notes), func(n Note) bool { return n.Topic != topic || n.Stamp <= stamp })
}

// Begin returns a time before all rows that the pipeline's runs have written to a topic, apart from repaired rows.
// It returns [windows.Never] if no such time is known.
func (s *Stamps) Begin(topic string) windows.Tick {
	begin := windows.Never
	if s.RowsAfter != nil {
		begin = *s.RowsAfter
	}

	if written := s.Written[topic]; !written.IsEmpty() && written.After > windows.MinTick {
		begin = min(begin, written.After)
	}
	return begin
}
