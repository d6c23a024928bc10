package state

import (
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Retained yields the retained messages that match a valid filter and whose topics sort behind after,
// in the order of their topics. Some may have expired. The caller may keep the messages.
func (s *State) Retained(filter, after string) iter.Seq[*bus.Message] {
	return func(yield func(*bus.Message) bool) {
		for m := range s.RetainedNear(filter, after) {
			if mqtttopic.Match(filter, m.Topic) && !yield(m) {
				return
			}
		}
	}
}

// RetainedNear is Retained without the comparison of each topic, so that the caller can bound its work.
// It also yields other messages whose topics begin like the filter.
func (s *State) RetainedNear(filter, after string) iter.Seq[*bus.Message] {
	prefix := mqtttopic.Prefix(filter)
	return func(yield func(*bus.Message) bool) {
		s.retained.AscendGreaterOrEqual(&bus.Message{Topic: max(prefix, after)}, func(m *bus.Message) bool {
			if !strings.HasPrefix(m.Topic, prefix) || prefix == filter && m.Topic != filter {
				return false
			}
			return m.Topic == after || yield(m)
		})
	}
}

// AllRetained yields all retained messages, also those whose topics begin with $.
func (s *State) AllRetained() iter.Seq[*bus.Message] {
	return func(yield func(*bus.Message) bool) { s.retained.Ascend(yield) }
}

// NextExpiry returns a time before which no retained message expires.
func (s *State) NextExpiry() int64 { return s.nextExpiry }

// retain stores or deletes the retained message of a topic. It reports false if there is no room.
func (s *State) retain(m *Message) bool {
	old, _ := s.retained.Get(&m.Message)
	if s.isStale(m, old) {
		return true
	}
	more := SizeOf(&m.Message)
	if old != nil && old.From == m.From {
		more -= SizeOf(old)
	}
	// An old value that stayed would be wrong, so it goes even if the new value does not fit.
	fits := len(m.Payload) == 0 || s.retainedBytes.allows(m.From, more, s.Limits().RetainedBytes)
	if old != nil {
		s.forget(old)
	}
	if len(m.Payload) > 0 && fits {
		// The record's bytes belong to a whole fetch, which must not stay in memory.
		kept := m.Message
		kept.Payload, kept.Properties = slices.Clone(m.Payload), slices.Clone(m.Properties)
		s.keep(&kept, m.Joined)
		s.unsavedTopics[kept.Topic] = s.position - 1
	}
	return fits
}

// isStale reports whether a stalled node has written m after its client moved on, and perhaps published
// a newer message. old is the topic's retained message, or nil.
func (s *State) isStale(m *Message, old *bus.Message) bool {
	if session := s.sessions[KeyOf(m.From, m.ClientID)]; m.Conn != 0 && session != nil {
		return session.Conn != m.Conn
	}
	// Without a stored session, only the retained message can tell of a later connection.
	return m.Joined != 0 && old != nil && old.From == m.From && old.ClientID == m.ClientID && m.Joined < s.joined[m.Topic]
}

func (s *State) keep(m *bus.Message, joined int64) {
	if joined != 0 {
		s.joined[m.Topic] = joined
	}
	s.retained.ReplaceOrInsert(m)
	s.retainedBytes.add(m.From, SizeOf(m))
	s.noteExpiry(m)
}

func (s *State) forget(m *bus.Message) {
	s.retained.Delete(m)
	delete(s.joined, m.Topic)
	s.retainedBytes.add(m.From, -SizeOf(m))
	s.unsavedTopics[m.Topic] = s.position - 1
}

func (s *State) noteExpiry(m *bus.Message) {
	if m.Expires {
		s.nextExpiry = min(s.nextExpiry, m.Time+1000*max(int64(m.Expiry), 1))
	}
}

func (s *State) expire(now int64) {
	s.nextExpiry = math.MaxInt64
	for _, m := range slices.Collect(s.AllRetained()) {
		if _, alive := m.Remaining(time.UnixMilli(now)); alive {
			s.noteExpiry(m)
		} else {
			s.forget(m)
		}
	}
}
