package state

import (
	"encoding/binary"
	"math"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Copy is a record with messages that sessions wait for, written again so that retention can delete the
// originals. The messages keep their offsets and times. A Copy has no effect until [Copies] list it.
type Copy struct {
	Round   uint64 // random; lets the writer recognize its records
	Entries []byte
}

// Add appends a message, whose offset must be greater than those before it.
func (c *Copy) Add(m *bus.Message) {
	value := appendPlaced(nil, &Message{Message: *m})
	c.Entries = append(binary.AppendUvarint(c.Entries, uint64(len(value))), value...)
}

// CopySize returns about how many bytes Add appends for a message.
func CopySize(m *bus.Message) int64 { return SizeOf(m) - messageOverhead + 24 }

// Messages returns the messages, which share memory with the record.
func (c *Copy) Messages() (all []*bus.Message, err error) {
	for rest := c.Entries; len(rest) > 0; {
		length, n := binary.Uvarint(rest)
		if n <= 0 || length > uint64(len(rest)-n) {
			return nil, errMessage
		}
		m, err := decodePlaced(rest[n : n+int(length)])
		if err != nil {
			return nil, err
		}
		all, rest = append(all, &m.Message), rest[n+int(length):]
	}
	return all, nil
}

// Copies is the record that ends a round of copying, and replaces the copies of the previous round. Each
// message before the offset Before that a stored session waits for is then in one of the Parts, or in
// that session's Uncopied.
type Copies struct {
	// Previous is Before of the previous round. The record has no effect if another round came between.
	Previous int64 `json:"previous,omitempty"`
	Before   int64 `json:"before"`
	// Complete is the offset of the first message for which there was no room, or Before.
	Complete int64  `json:"complete"`
	Parts    []Part `json:"parts,omitempty"`
	Oldest   int64  `json:"oldest,omitempty"` // time of the first copied message
	Growth   int64  `json:"growth,omitempty"` // State.Growth at Before
	Filler   string `json:"filler,omitempty"` // who has written the most, for nodes that start later
}

// Part says that the [Copy] at the offset At has the messages from the previous Part's To up to To.
type Part struct {
	To int64 `json:"to"`
	At int64 `json:"at"`
}

// Uncopied is the record that sets Session.Uncopied. Previous is as in [Copies].
type Uncopied struct {
	Key
	Previous int64 `json:"previous,omitempty"`
	Spans    Spans `json:"spans,omitempty"`
}

// MaxUncopiedSpans bounds Session.Uncopied.
const MaxUncopiedSpans = 4

// Copies returns the result of the last round of copying. The caller must not change its Parts.
func (s *State) Copies() Copies { return s.copies }

// Grow counts the bytes of a record that is about to be applied.
func (s *State) Grow(bytes int64) { s.growth += bytes }

// Growth returns by how many bytes the log has grown since Copies.Before.
func (s *State) Growth() int64 { return s.growth }

// Upgraded reports whether the log has had an [Upgrade] record.
func (s *State) Upgraded() bool { return s.upgraded }

func (s *State) upgrade() {
	if !s.upgraded {
		// Older builds count no bytes, so each of their records may have had their largest size.
		s.upgraded, s.growth = true, (s.position-1)*(256<<10)
	}
}

// Missing returns the offsets that are neither in a log that begins at start, nor in the copies for a
// stored session with the given Uncopied.
func (c *Copies) Missing(uncopied Spans, start int64) Spans {
	deleted := Span{}
	for _, part := range c.Parts {
		if part.At >= start {
			break
		}
		deleted.To = part.To
	}
	return uncopied.Union(Spans{deleted, {c.Before, math.MaxInt64}}, math.MaxInt).Intersect(Spans{{0, start}})
}

// Waiting returns the offsets among which are all messages that the session still needs from the log.
func (s *Session) Waiting() Spans { return Waiting(s.Backlog, s.Inherited, s.Inflight) }

// Waiting returns the offsets in a session's queues, and those of its messages that may be sent again.
func Waiting(backlog Spans, inherited []Queue, inflight []Inflight) Spans {
	more := spansOf(inflight, func(f Inflight) bool { return !f.Received })
	for _, q := range inherited {
		more = append(more, q.Backlog...)
	}
	return backlog.Union(more, math.MaxInt)
}

// Oldest returns the first offset of Waiting, or math.MaxInt64 if there is none.
func (s *Session) Oldest() int64 {
	waiting := s.Backlog
	if len(s.Inherited)+len(s.Inflight) > 0 {
		waiting = s.Waiting()
	}
	if len(waiting) == 0 {
		return math.MaxInt64
	}
	return waiting[0].From
}

// spansOf returns the offsets of the wanted messages in no particular order. It leaves out retained
// messages, which do not come from the log.
func spansOf(inflight []Inflight, wanted func(Inflight) bool) (all Spans) {
	for _, f := range inflight {
		if !f.Retained && wanted(f) {
			all = append(all, Span{f.Offset, f.Offset + 1})
		}
	}
	return all
}
