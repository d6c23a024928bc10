package state

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Change is a record of the compacted topic. A nil Value deletes the key.
type Change struct{ Key, Value []byte }

// The first byte of a Change's key.
const (
	keyHead     = 'h'
	keyRetained = 'r'
	keySession  = 's'
)

// head is what the compacted topic holds besides sessions and retained messages.
type head struct {
	Position int64   `json:"position"`
	Limits   Limits  `json:"limits"`
	Void     []int64 `json:"void,omitempty"`
	Upgraded bool    `json:"upgraded,omitempty"`
	Copies   Copies  `json:"copies,omitzero"`
	Growth   int64   `json:"growth,omitempty"`
}

// sessionKey separates name and client ID by a NUL, which neither can contain.
func sessionKey(k Key) []byte {
	return fmt.Appendf([]byte{keySession, byte(k.Kind)}, "%s\x00%s", k.Name, k.ClientID)
}

// touch notes that a session must be saved. It runs for every queued message, so it avoids the map.
func (s *State) touch(session *Session) {
	session.lastChange = s.position - 1
	if !session.unsaved {
		session.unsaved = true
		s.unsavedSessions[session.Key] = session.lastChange
	}
}

func (s *State) saved(position int64) {
	maps.DeleteFunc(s.unsavedTopics, func(_ string, changed int64) bool { return changed < position })
	maps.DeleteFunc(s.unsavedSessions, func(key Key, changed int64) bool {
		if session := s.sessions[key]; session != nil {
			session.unsaved = session.lastChange >= position
			return !session.unsaved
		}
		return changed < position
	})
}

// Unsaved returns the number of sessions and retained messages that Changes would return.
func (s *State) Unsaved() int { return len(s.unsavedSessions) + len(s.unsavedTopics) }

// UnsavedSessionBytes returns the size of the sessions that Changes would return.
func (s *State) UnsavedSessionBytes() (bytes int64) {
	for key := range s.unsavedSessions {
		if session := s.sessions[key]; session != nil {
			bytes += session.charged
		}
	}
	return bytes
}

// Changes returns the records that bring the compacted topic to the state's position. The last record
// holds that position. The caller must write them in one transaction, and then append a [Saved] record.
//
// The records replace only what has changed, so the state must be at least as new as the compacted
// topic: a new writer first fences its predecessor, and then reads the log to its end.
func (s *State) Changes() []Change {
	all := make([]Change, 0, s.Unsaved()+1)
	for key := range s.unsavedSessions {
		c := Change{Key: sessionKey(key)}
		if session := s.sessions[key]; session != nil {
			c.Value = appendJSON([]byte{version1}, session)
		}
		all = append(all, c)
	}
	for topic := range s.unsavedTopics {
		c := Change{Key: append([]byte{keyRetained}, topic...)}
		if m, ok := s.retained.Get(&bus.Message{Topic: topic}); ok {
			c.Value = appendPlaced([]byte{version1}, &Message{Message: *m, Joined: s.joined[topic]})
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b Change) int { return bytes.Compare(a.Key, b.Key) })
	return append(all, Change{[]byte{keyHead}, appendJSON([]byte{version1}, head{s.position, s.limits, s.void, s.upgraded, s.copies, s.growth})})
}

// Load takes the next record of the compacted topic. It keeps neither argument.
func (s *State) Load(key, value []byte) error {
	if err := s.load(key, value); err != nil {
		return fmt.Errorf("cannot read the MQTT broker's stored record %.200q: %w", key, err)
	}
	return nil
}

func (s *State) load(key, value []byte) error {
	if len(key) == 0 || len(value) > 0 && value[0] != version1 {
		return errVersion
	}
	if len(value) > 0 {
		value = value[1:]
	} else {
		value = nil
	}
	switch {
	case key[0] == keyRetained:
		return s.loadRetained(string(key[1:]), value)
	case key[0] == keySession && len(key) > 2:
		name, clientID, _ := bytes.Cut(key[2:], []byte{0})
		return s.loadSession(Key{bus.Kind(key[1]), string(name), string(clientID)}, value)
	case key[0] == keyHead:
		var h head
		err := json.Unmarshal(value, &h)
		s.position, s.limits, s.void = h.Position, h.Limits, h.Void
		s.upgraded, s.copies, s.growth = h.Upgraded, h.Copies, h.Growth
		return err
	}
	return errVersion
}

func (s *State) loadRetained(topic string, value []byte) error {
	if old, ok := s.retained.Get(&bus.Message{Topic: topic}); ok {
		s.forget(old)
		delete(s.unsavedTopics, topic)
	}
	if value == nil {
		return nil
	}
	m, err := decodePlaced(slices.Clone(value))
	if err != nil || m.Topic != topic {
		return errMessage
	}
	s.keep(&m.Message, m.Joined)
	return nil
}

// appendPlaced appends a message with its offset and time.
func appendPlaced(b []byte, m *Message) []byte {
	return AppendMessage(binary.AppendVarint(binary.AppendVarint(b, m.Offset), m.Time), m)
}

func decodePlaced(value []byte) (*Message, error) {
	var offsetAndTime [2]int64
	for i := range offsetAndTime {
		n := 0
		if offsetAndTime[i], n = binary.Varint(value); n <= 0 {
			return nil, errMessage
		}
		value = value[n:]
	}
	m, err := decodeMessage(value)
	if err == nil {
		m.Offset, m.Time = offsetAndTime[0], offsetAndTime[1]
	}
	return m, err
}

// loadSession does not rebalance share groups, because the other members' records have their turns.
func (s *State) loadSession(key Key, value []byte) error {
	if old := s.sessions[key]; old != nil {
		for _, filter := range old.filters() {
			if s.take(old, filter).Group != "" {
				s.dropMember(old, filter)
			}
		}
		s.remove(old)
		delete(s.unsavedSessions, key)
	}
	if value == nil {
		return nil
	}
	session := &Session{}
	if err := json.Unmarshal(value, session); err != nil {
		return err
	}
	for _, q := range session.Inherited {
		if q.Subscription == nil {
			return errVersion
		}
		var err error
		if q.Subscription.Group, q.Subscription.Pattern, err = mqtttopic.CutShare(q.Subscription.Text); err != nil {
			return err
		}
	}
	stored, process := session.Subscriptions, session.Process
	session.Key, session.Subscriptions, session.Process = key, nil, ""
	s.add(session)
	s.setProcess(session, process)
	for _, sub := range stored {
		if sub == nil {
			continue
		}
		var err error
		if sub.Group, sub.Pattern, err = mqtttopic.CutShare(sub.Text); err != nil {
			return err
		}
		if s.put(session, sub); sub.Group != "" {
			s.join(session, sub.Text)
		}
	}
	s.charge(session)
	s.effect = Effect{}
	return nil
}

// Rebase prepares a loaded state for a log that does not have the state's history, such as the new log
// of a restored hub. Retained messages and subscriptions stay, and queued messages are forgotten. The
// next record to apply is at position.
func (s *State) Rebase(position int64) {
	s.position, s.void, s.copies, s.growth = position, nil, Copies{}, 0
	clear(s.joined)
	// Negative offsets tell the messages apart, and are older than any subscription.
	offset := int64(0)
	for _, m := range slices.Collect(s.AllRetained()) {
		moved := *m
		offset--
		moved.Offset = offset
		s.retained.ReplaceOrInsert(&moved)
		s.unsavedTopics[m.Topic] = position - 1
	}
	for _, session := range s.sessions {
		session.dropQueues()
		for _, filter := range session.filters() {
			moved := *session.Subscriptions[filter]
			moved.Since, moved.Earlier = 0, Earlier{}
			if n := len(moved.Turns); n > 0 {
				moved.Turns = []Turn{{Index: moved.Turns[n-1].Index, Of: moved.Turns[n-1].Of}}
			}
			s.put(session, &moved)
		}
		s.charge(session)
		s.touch(session)
	}
	s.effect = Effect{}
}
