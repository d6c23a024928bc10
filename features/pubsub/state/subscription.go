package state

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Filter is the stored form of a [bus.Subscription].
type Filter struct {
	Text              string `json:"filter"` // with the prefix of a shared subscription
	ID                uint32 `json:"id,omitempty"`
	QoS               byte   `json:"qos,omitempty"`
	NoLocal           bool   `json:"noLocal,omitempty"`
	RetainAsPublished bool   `json:"retainAsPublished,omitempty"`
}

// FilterOf returns the stored form of a subscription.
func FilterOf(s bus.Subscription) Filter {
	return Filter{Text: s.Filter, ID: s.ID, QoS: s.QoS, NoLocal: s.NoLocal, RetainAsPublished: s.RetainAsPublished}
}

// Size returns the memory that a subscription takes. Each level may need a node in a tree of filters.
func (f *Filter) Size() int64 {
	size := int64(192 + len(f.Text))
	if strings.HasPrefix(f.Text, "$share/") {
		size += maxTurns * 24
	}
	for i := range len(f.Text) {
		if f.Text[i] == '/' {
			size += 96
		}
	}
	return size
}

// Subscription is a filter that is in force. It is never changed, only replaced.
type Subscription struct {
	Filter
	// Since is the offset at which the client subscribed. Subscribing again does not change it, or a
	// client that subscribes after each reconnect would lose its queued messages.
	Since int64 `json:"since"`
	// Turns say which messages of a shared subscription go to this member, in rising order of From.
	Turns []Turn `json:"turns,omitempty"`
	// Earlier keeps the messages that were queued before the client narrowed its options [MQTT-3.8.4-4].
	Earlier Earlier `json:"earlier,omitzero"`

	Group   string `json:"-"` // empty unless the subscription is shared
	Pattern string `json:"-"` // Text without the prefix of a shared subscription
}

// Earlier holds the widest options that a subscription had before an offset.
type Earlier struct {
	Before int64 `json:"before"`
	QoS    byte  `json:"qos,omitempty"`
	Local  bool  `json:"local,omitempty"` // the client got its own messages
}

// Replace returns the subscription that f makes at an offset. old is nil, or the client's subscription
// with the same text. The error says why the filter is invalid.
func Replace(old *Subscription, f Filter, offset int64) (*Subscription, error) {
	s := &Subscription{Filter: f, Since: offset}
	if old != nil {
		s.Since, s.Turns, s.Earlier = old.Since, old.Turns, old.Earlier
		if f.QoS < old.QoS || f.NoLocal && !old.NoLocal {
			s.Earlier = Earlier{Before: offset, QoS: max(old.QoS, old.Earlier.QoS), Local: !old.NoLocal || old.Earlier.Local}
		}
	}
	var err error
	s.Group, s.Pattern, err = mqtttopic.CutShare(f.Text)
	return s, err
}

// Takes reports whether a message whose topic matches is for the subscriber with the given key.
func (s *Subscription) Takes(m *bus.Message, subscriber *Key) bool {
	if m.Offset < s.Since || s.NoLocal && KeyOf(m.From, m.ClientID) == *subscriber && (m.Offset >= s.Earlier.Before || !s.Earlier.Local) {
		return false
	}
	if s.Group == "" {
		return true
	}
	for _, t := range slices.Backward(s.Turns) {
		if t.From <= m.Offset {
			return t.Of > 0 && pick(m.Offset, t.Of) == t.Index
		}
	}
	return false
}

// QoSOf returns the QoS with which the subscriber gets a message from the log.
func (s *Subscription) QoSOf(m *bus.Message) byte {
	if m.Offset < s.Earlier.Before {
		return min(m.QoS, max(s.QoS, s.Earlier.QoS))
	}
	return min(m.QoS, s.QoS)
}

// Turn says that from an offset on, a member of a share group gets the messages that fall to place
// Index out of Of places. A member with Of 0 gets none.
//
// A counter that deals messages in turn would be simpler. But a member that has fallen behind reads old
// messages from the log, and must tell from the offset alone whether a message was dealt to that member.
type Turn struct {
	From  int64 `json:"from"`
	Index int   `json:"index,omitempty"`
	Of    int   `json:"of,omitempty"`
}

// pick maps an offset to one of n places. Multiples of the golden ratio spread evenly even if the
// group's messages are every second or every tenth record, where offset modulo n would not.
func pick(offset int64, n int) int {
	place, _ := bits.Mul64(uint64(offset)*0x9e3779b97f4a7c15, uint64(n))
	return int(place)
}

// maxTurns bounds the history of a member.
const maxTurns = 32

// withTurn returns the subscription with a further turn, or s itself if the turn changes nothing.
func (s *Subscription) withTurn(t Turn) *Subscription {
	if n := len(s.Turns); n > 0 && s.Turns[n-1].Index == t.Index && s.Turns[n-1].Of == t.Of {
		return s
	}
	next := *s
	next.Turns = append(slices.Clone(s.Turns), t)
	if len(next.Turns) > maxTurns {
		// A member that is this far behind takes all of the oldest messages: a repeat is better than a loss.
		next.Turns[1] = Turn{From: next.Turns[0].From, Of: 1}
		next.Turns = next.Turns[1:]
	}
	return &next
}
