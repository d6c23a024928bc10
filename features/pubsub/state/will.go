package state

import "github.com/gemello/gemello/ingest/mqtt/bus"

// Will is the stored form of a [bus.Will].
type Will struct {
	// Record is the record that publishes the will.
	Record    []byte `json:"record"`
	Delay     uint32 `json:"delay,omitempty"`
	Bag       string `json:"bag,omitempty"`
	Telemetry []byte `json:"telemetry,omitempty"`
}

// NewWill returns the will of a connection, or nil if w is nil.
func NewWill(ref Ref, w *bus.Will) *Will {
	if w == nil {
		return nil
	}
	m := Message{Message: w.Message, Conn: ref.Conn, Will: true}
	m.From, m.ClientID = ref.Who(), ref.ClientID
	return &Will{Record: AppendMessage(nil, &m), Delay: w.Delay, Bag: w.Bag, Telemetry: w.Telemetry}
}

// Message returns the record that publishes the will.
func (w *Will) Message() (*Message, error) { return decodeMessage(w.Record) }

func (w *Will) size() int64 {
	if w == nil {
		return 0
	}
	return int64(96 + len(w.Record) + len(w.Bag) + len(w.Telemetry))
}

// Fate says why the will of a client that has disconnected is still waiting.
type Fate string

// The fates of a will. A client that connects again cancels a Displaced or Orphaned will even if it
// starts a new session, because the interruption was the hub's doing.
const (
	Discarded Fate = ""          // the will was published or dropped
	Delayed   Fate = "delayed"   // the will has a delay
	Displaced Fate = "displaced" // the hub closed the connection, for example to stop the node
	Orphaned  Fate = "orphaned"  // the node was killed, so the will is not yet the device's telemetry either
)

// maxVoid bounds the list of wills that came too late. Such a will needs a race of a few milliseconds.
const maxVoid = 1024

// takeWill reports whether a will's record takes effect. The record is void if the client has connected
// again in the meantime, or if another node has published the will. Checking before the record is
// written would not do: a late "offline" could then replace the retained "online" of the new connection.
func (s *State) takeWill(m *Message) bool {
	session := s.current(Ref{KeyOf(m.From, m.ClientID), m.Conn})
	if session != nil && s.upgraded && s.Superseded(session, m.Topic) {
		s.dropWill(session)
	}
	if session == nil || session.Will == nil {
		s.void = append(s.void[max(0, len(s.void)-maxVoid+1):], m.Offset)
		return false
	}
	s.dropWill(session)
	return true
}

// noticeTime bounds the milliseconds between the end of a connection and the record that says so.
const noticeTime = 60_000

// Superseded reports whether the hub has delayed a session's will to a topic, and the session's owner has
// retained a message on that topic since. A program that has a new client ID for each connection cannot
// cancel its will by connecting again.
func (s *State) Superseded(session *Session, topic string) bool {
	if session.Fate != Displaced && session.Fate != Orphaned {
		return false
	}
	m, found := s.retained.Get(&bus.Message{Topic: topic})
	if !found || m.From != session.Who() || m.ClientID == session.ClientID {
		return false
	}
	if m.ClientID != "" && s.joined[topic] == 0 {
		return false // the message is the will of another connection
	}
	// The program may have reached another node before the cluster noticed that its node was gone.
	back := s.sessions[KeyOf(m.From, m.ClientID)]
	return m.Time >= session.Changed || back != nil && back.Connected() && m.Time >= max(back.Changed, session.Changed-noticeTime)
}

func (s *State) dropWill(session *Session) {
	session.Will, session.Fate = nil, Discarded
	s.settle(session)
}
