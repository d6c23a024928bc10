package state

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/gemello/gemello/device"
)

// Session is a client that the log knows. Only [State] changes it.
//
// A session whose Expiry is 0 is stored for takeovers, for its will and for its share groups. Its other
// subscriptions are known only to its node.
type Session struct {
	Ref
	Generation string `json:"generation"`
	Process    string `json:"process,omitempty"` // empty while the client is offline
	Expiry     uint32 `json:"expiry,omitempty"`  // seconds
	Changed    int64  `json:"changed"`           // time of the last connect or disconnect
	Will       *Will  `json:"will,omitempty"`
	Fate       Fate   `json:"fate,omitempty"` // of Will, while the client is offline

	Subscriptions map[string]*Subscription `json:"subscriptions,omitempty"` // by Filter.Text
	// Backlog has the messages with QoS 1 or 2 that the client may not have got yet.
	Backlog Spans `json:"backlog,omitempty"`
	// Inflight are the messages before the backlog that the client has not acknowledged.
	Inflight   []Inflight `json:"inflight,omitempty"`
	Unreleased []uint16   `json:"unreleased,omitempty"`
	Scans      []Scan     `json:"scans,omitempty"` // in rising order of At
	Inherited  []Queue    `json:"inherited,omitempty"`
	LastQueue  int32      `json:"lastQueue,omitempty"` // the last Queue.ID
	// Uncopied has the queued messages that [Copies] had no room for. It is never changed, only replaced.
	Uncopied Spans `json:"uncopied,omitempty"`

	filterBytes int64 // of Subscriptions
	charged     int64 // bytes that State.sessionBytes has for this session
	unsaved     bool
	lastChange  int64 // offset
}

// Inflight is a message that was sent with QoS 1 or 2, and is not complete. Its packet ID follows from
// its offset.
type Inflight struct {
	Offset   int64 `json:"offset"`
	QoS      byte  `json:"qos"`
	Retained bool  `json:"retained,omitempty"` // it was sent because of a new subscription
	Received bool  `json:"received,omitempty"` // the client has sent PUBREC
	Queue    int32 `json:"queue,omitempty"`    // the ID of the inherited queue that had the message
}

// maxBacklogSpans bounds the stored queue of a session.
const maxBacklogSpans = 16

// sessionOverhead is the memory of a session with a full backlog, without its texts and lists.
const sessionOverhead = 640

// Connected reports whether some node serves the client, as far as the log knows.
func (s *Session) Connected() bool { return s.Process != "" }

// Persistent reports whether the session outlives its connection.
func (s *Session) Persistent() bool { return s.Expiry > 0 }

// Ends returns when the session expires, or math.MaxInt64 if it does not.
func (s *Session) Ends() int64 {
	if s.Connected() || s.Expiry == device.NeverExpires {
		return math.MaxInt64
	}
	return s.Changed + 1000*int64(s.Expiry)
}

// Size returns the memory that the session takes.
func (s *Session) Size() int64 {
	size := int64(sessionOverhead+len(s.Name)+len(s.ClientID)+16*len(s.Inflight)+2*len(s.Unreleased)) + s.Will.size() + s.filterBytes
	for _, q := range s.Inherited {
		size += q.Subscription.Size()
	}
	for _, sc := range s.Scans {
		size += int64(len(sc.After))
	}
	return size
}

// SubscriptionBytes returns the part of Size that the subscriptions take.
func (s *Session) SubscriptionBytes() int64 { return s.filterBytes }

func (s *Session) filters() []string { return slices.Sorted(maps.Keys(s.Subscriptions)) }

// current returns the session whose latest connection is ref, or nil.
func (s *State) current(ref Ref) *Session {
	if session := s.sessions[ref.Key]; session != nil && session.Conn == ref.Conn {
		return session
	}
	return nil
}

// connected is current for a connection that has not ended.
func (s *State) connected(ref Ref) *Session {
	if session := s.current(ref); session != nil && session.Connected() {
		return session
	}
	return nil
}

func (s *State) connect(c *Connect, now int64) {
	session := s.sessions[c.Key]
	if session != nil && session.Connected() {
		s.effect.Ended = append(s.effect.Ended, session.Ref)
		s.setProcess(session, "")
		session.Changed, session.Unreleased = now, nil // as in gone
	}
	s.effect.Resumed = session != nil && !c.Clean && session.Generation == c.Generation && session.Persistent() && now < session.Ends()
	if !s.effect.Resumed {
		if session != nil {
			s.bequeathAll(session)
			s.remove(session)
		}
		session = &Session{Ref: c.Ref, Generation: c.Generation}
		s.add(session)
	}
	session.Conn, session.Expiry, session.Changed, session.Will, session.Fate = c.Conn, c.Expiry, now, c.Will, Discarded
	s.setProcess(session, c.Process)
	s.rebalanceAll(session)
	s.settle(session)
}

func (s *State) disconnect(d *Disconnect, now int64) {
	session := s.connected(d.Ref)
	if session == nil {
		return
	}
	session.Expiry = d.Expiry
	// A connection that ends before its node has seen the Connect record knows no better than the state.
	if d.Next > 0 {
		session.Backlog, session.Inflight, session.Unreleased = session.Backlog.From(d.Next), d.Inflight, d.Unreleased
		session.Scans = d.Scans
		session.advanceInherited(d.Inherited)
		if session.Persistent() && !s.sessionBytes.allows(session.Who(), session.Size()-session.charged, s.Limits().SessionBytes) {
			session.requeue(d.Next)
		}
	}
	s.goOffline(session, d.Will, now)
}

// requeue makes a session that has no room for its lists look as if its node had been killed: the backlog
// begins again with the first message that the client has not acknowledged. All messages before next were sent.
func (s *Session) requeue(next int64) {
	first := next
	for _, f := range s.Inflight {
		if !f.Retained && f.Queue == 0 {
			first = min(first, f.Offset)
		}
	}
	if first < next {
		backlog := Spans{{first, next}}
		for _, span := range s.Backlog {
			backlog = backlog.Add(span, maxBacklogSpans)
		}
		s.Backlog = backlog
	}
	for i, q := range s.Inherited {
		s.Inherited[i].Backlog = q.Backlog.Union(spansOf(s.Inflight, func(f Inflight) bool { return f.Queue == q.ID }), maxBacklogSpans)
	}
	for i := range s.Scans {
		s.Scans[i].After = ""
	}
	s.Inflight, s.Unreleased = nil, nil
}

func (s *State) gone(process string, now int64) {
	var lost []*Session
	for _, session := range s.sessions {
		if session.Connected() && session.Process == process {
			lost = append(lost, session)
		}
	}
	slices.SortFunc(lost, func(a, b *Session) int { return slices.Compare(sessionKey(a.Key), sessionKey(b.Key)) })
	for _, session := range lost {
		s.effect.Ended = append(s.effect.Ended, session.Ref)
		// The client may have released these IDs since, and a new message with such an ID would be dropped.
		session.Unreleased = nil
		s.goOffline(session, Orphaned, now)
	}
}

func (s *State) goOffline(session *Session, fate Fate, now int64) {
	s.setProcess(session, "")
	session.Changed, session.Fate = now, fate
	if fate == Discarded || session.Will == nil {
		session.Will, session.Fate = nil, Discarded
	}
	if !session.Persistent() {
		s.bequeathAll(session)
		s.unsubscribe(session, session.filters())
		session.dropQueues()
	}
	s.rebalanceAll(session)
	s.settle(session)
}

func (s *Session) dropQueues() {
	s.Backlog, s.Inflight, s.Unreleased, s.Scans, s.Inherited, s.Uncopied = nil, nil, nil, nil, nil, nil
}

func (s *State) subscribe(r *Subscribe) {
	session := s.connected(r.Ref)
	if session == nil {
		return
	}
	unsent := slices.Clone(session.Backlog).From(r.Next)
	for _, filter := range r.Remove {
		s.bequeath(session, session.Subscriptions[filter], unsent)
	}
	s.unsubscribe(session, r.Remove)
	s.startScans(session, r)
	for _, f := range r.Add {
		sub, err := Replace(session.Subscriptions[f.Text], f, s.position)
		if err != nil {
			continue // the node has checked the filter before it wrote the record
		}
		s.put(session, sub)
		if sub.Group != "" {
			s.join(session, f.Text)
			s.rebalance(groupOf(session.Key, f.Text))
		}
	}
	s.settle(session)
}

// put adds or replaces a subscription.
func (s *State) put(session *Session, sub *Subscription) {
	s.take(session, sub.Text)
	if session.Subscriptions == nil {
		session.Subscriptions = map[string]*Subscription{}
	}
	session.Subscriptions[sub.Text] = sub
	session.filterBytes += sub.Size()
	if sub.QoS > 0 {
		s.queued.Add(sub.Pattern, subscriber{session, sub})
	}
	s.effect.Subscribed = append(s.effect.Subscribed, Subscribed{session.Conn, sub})
}

// take removes a subscription and returns it, or nil.
func (s *State) take(session *Session, filter string) *Subscription {
	sub := session.Subscriptions[filter]
	if sub != nil {
		delete(session.Subscriptions, filter)
		session.filterBytes -= sub.Size()
		s.queued.Remove(sub.Pattern, subscriber{session, sub})
	}
	return sub
}

func (s *State) unsubscribe(session *Session, filters []string) {
	for _, filter := range filters {
		if sub := s.take(session, filter); sub != nil && sub.Group != "" {
			s.leave(session, filter)
		}
	}
}

func (s *State) progress(p Position) {
	if session := s.connected(p.Ref); session != nil {
		session.Backlog = session.Backlog.From(p.Next)
		session.Inflight = slices.DeleteFunc(session.Inflight, func(f Inflight) bool {
			return f.Offset < cmp.Or(p.Inherited[f.Queue], p.Next) && (!f.Retained || !p.Scanning)
		})
		session.Scans = slices.DeleteFunc(session.Scans, func(sc Scan) bool { return sc.At <= p.Next && !p.Scanning })
		if len(p.Inherited) > 0 {
			session.advanceInherited(p.Inherited)
			s.effect.Heirs = append(s.effect.Heirs, p.Ref)
		}
		s.settle(session)
	}
}

func (s *State) add(session *Session) {
	s.sessions[session.Key] = session
	s.clients.add(session.Who(), 1)
}

func (s *State) remove(session *Session) {
	s.unsubscribe(session, session.filters())
	s.setProcess(session, "")
	delete(s.sessions, session.Key)
	s.clients.add(session.Who(), -1)
	s.sessionBytes.add(session.Who(), -session.charged)
	s.unsavedSessions[session.Key] = s.position - 1
}

// settle follows each change of a session. It deletes a session that has no reason left to exist.
func (s *State) settle(session *Session) {
	if !session.Connected() && !session.Persistent() && session.Will == nil {
		s.remove(session)
		return
	}
	s.charge(session)
	s.touch(session)
}

func (s *State) charge(session *Session) {
	size := session.Size()
	s.sessionBytes.add(session.Who(), size-session.charged)
	session.charged = size
}

func (s *State) setProcess(session *Session, process string) {
	if session.Connected() {
		if s.processes[session.Process]--; s.processes[session.Process] == 0 {
			delete(s.processes, session.Process)
		}
	}
	if session.Process = process; process != "" {
		s.processes[process]++
	}
}
