package state

import (
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/google/btree"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// State is the broker's sessions and retained messages as of a position in its log. Methods that do not
// change the State may run at the same time.
//
// A message with QoS 1 or 2 is not copied for each subscriber. Apply only adds the message's offset to
// the backlog of each persistent session that has a matching subscription, whether or not the client is
// connected. The client's node removes offsets again with Progress and Disconnect records. So whenever a
// node dies, every other node knows what its clients may still need.
//
// A single position for each session would be simpler. But a device that has slept for a day would then
// have to search a day of other clients' messages, usually to find none.
type State struct {
	position int64
	limits   Limits
	void     []int64 // offsets of wills that came too late, in rising order
	upgraded bool
	copies   Copies
	growth   int64

	sessions  map[Key]*Session
	queued    mqtttopic.Tree[subscriber] // the subscriptions with QoS 1 or 2
	groups    map[groupKey][]*Session
	processes map[string]int // number of connected sessions

	retained   *btree.BTreeG[*bus.Message]
	joined     map[string]int64 // Message.Joined of the retained messages that have it, by topic
	nextExpiry int64

	clients, sessionBytes, retainedBytes account

	// The offsets of the last changes that may not be in the compacted topic yet.
	unsavedSessions map[Key]int64
	unsavedTopics   map[string]int64

	effect Effect // of the record that is being applied
}

type subscriber struct {
	session *Session
	sub     *Subscription
}

// Effect is what a node must do about a record.
type Effect struct {
	// Void says that a will came too late, and must reach no subscriber.
	Void bool
	// NotRetained says that the limits left no room to retain a message. Subscribers still get it.
	NotRetained bool
	// Resumed says that a Connect goes on with an earlier session.
	Resumed bool
	// Ended are connections that their nodes must close.
	Ended []Ref
	// Subscribed are the subscriptions that are new or have changed.
	Subscribed []Subscribed
	// Heirs are the connections whose inherited queues have changed.
	Heirs []Ref
}

// Subscribed is a subscription of a connection.
type Subscribed struct {
	Conn         uint64
	Subscription *Subscription
}

// New returns the state of an empty log.
func New() *State {
	return &State{
		sessions: map[Key]*Session{}, groups: map[groupKey][]*Session{}, processes: map[string]int{},
		retained: btree.NewG(16, func(a, b *bus.Message) bool { return a.Topic < b.Topic }),
		joined:   map[string]int64{}, nextExpiry: math.MaxInt64, unsavedSessions: map[Key]int64{}, unsavedTopics: map[string]int64{},
	}
}

// Apply takes the record at an offset, as Decode returns it, and sets the Offset and Time of a message.
// A nil record only moves the position.
func (s *State) Apply(offset, now int64, record Record) Effect {
	s.position, s.effect = offset+1, Effect{}
	switch r := record.(type) {
	case *Message:
		r.Offset, r.Time = offset, now
		s.publish(r)
	case *Connect:
		s.connect(r, now)
	case *Evict:
		s.effect.Ended = []Ref{r.Ref}
	case *Disconnect:
		s.disconnect(r, now)
	case *Subscribe:
		s.subscribe(r)
	case *Progress:
		for _, p := range r.Sessions {
			s.progress(p)
		}
	case *Gone:
		s.gone(r.Process, now)
	case *End:
		s.effect.Ended = []Ref{r.Ref}
		if session := s.current(r.Ref); session != nil {
			s.bequeathAll(session)
			s.remove(session)
		}
	case *Discard:
		if session := s.current(r.Ref); session != nil {
			s.dropWill(session)
		}
	case *Expire:
		s.expire(r.At)
	case *Saved:
		s.saved(r.Position)
	case *Limits:
		s.limits = *r
	case *Upgrade:
		s.upgrade()
	case *Copies:
		if r.Previous == s.copies.Before {
			s.copies, s.growth = *r, max(0, s.growth-r.Growth)
		}
	case *Uncopied:
		if session := s.sessions[r.Key]; session != nil && r.Previous == s.copies.Before {
			session.Uncopied = r.Spans
			s.touch(session)
		}
	}
	return s.effect
}

func (s *State) publish(m *Message) {
	if m.Will && !s.takeWill(m) {
		s.effect.Void = true
		return
	}
	if m.Retain {
		s.effect.NotRetained = !s.retain(m)
	}
	if m.QoS == 0 {
		return
	}
	for to := range s.queued.Match(m.Topic) {
		// The backlog of a share group's member outlives even a clean session, because another member inherits it.
		if (to.session.Persistent() || s.upgraded && to.sub.Group != "") && to.sub.Takes(&m.Message, &to.session.Key) {
			to.session.Backlog = to.session.Backlog.Add(Span{m.Offset, m.Offset + 1}, maxBacklogSpans)
			s.touch(to.session)
		}
	}
}

// Position returns the offset of the next record to apply.
func (s *State) Position() int64 { return s.position }

// Session returns a stored session, or nil. The caller must neither change nor keep it.
func (s *State) Session(key Key) *Session { return s.sessions[key] }

// Sessions yields the stored sessions in no particular order.
func (s *State) Sessions() iter.Seq[*Session] { return maps.Values(s.sessions) }

// Processes returns the processes that serve connections, as far as the log knows.
func (s *State) Processes() []string { return slices.Sorted(maps.Keys(s.processes)) }

// IsVoid reports whether the record at an offset is a will that came too late.
func (s *State) IsVoid(offset int64) bool {
	_, found := slices.BinarySearch(s.void, offset)
	return found
}
