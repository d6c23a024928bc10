package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Limits bound the memory that the state takes on every node. They are a record, because all nodes must
// retain the same messages even while their configurations differ. A zero field means DefaultLimit.
type Limits struct {
	RetainedBytes int64 `json:"retainedBytes"`
	SessionBytes  int64 `json:"sessionBytes"`
}

// DefaultLimit applies until the log has a Limits record.
const DefaultLimit = 64 << 20

// MaxClientsPerUser is the number of client IDs with which one user can have sessions.
const MaxClientsPerUser = 10_000

// freeWillBytes is the size up to which a will needs no room if its session exists.
const freeWillBytes = 1024

// Usage says how much the state holds.
type Usage struct {
	Sessions, Connected int
	SessionBytes        int64
	Retained            int
	RetainedBytes       int64
}

// Limits returns the limits that are in force.
func (s *State) Limits() Limits {
	return Limits{cmp.Or(s.limits.RetainedBytes, DefaultLimit), cmp.Or(s.limits.SessionBytes, DefaultLimit)}
}

// Usage returns how much the state holds.
func (s *State) Usage() Usage {
	u := Usage{Sessions: len(s.sessions), SessionBytes: s.sessionBytes.total, Retained: s.retained.Len(), RetainedBytes: s.retainedBytes.total}
	for _, n := range s.processes {
		u.Connected += n
	}
	return u
}

// CheckConnect returns an error that wraps bus.ErrQuota if there is no room for a connection's session.
func (s *State) CheckConnect(c *Connect) error {
	next := Session{Ref: c.Ref, Will: c.Will}
	if old := s.sessions[c.Key]; old != nil {
		// The will of the last connection is gone by now. A client must not be locked out because others
		// have taken its room since, so a small will is free unless its owner holds most of the room.
		if c.Will.size() <= freeWillBytes && s.sessionBytes.held[c.Who()] <= s.Limits().SessionBytes/2 {
			return nil
		}
		return s.CheckGrowth(c.Key, c.Will.size()-old.Will.size())
	}
	if s.clients.held[c.Who()] >= MaxClientsPerUser {
		return fmt.Errorf(`%w: %s has sessions for %d client IDs; use the same client ID for each connection of a program, or delete sessions that "gemello mqtt clients" lists`, bus.ErrQuota, c.Who(), MaxClientsPerUser)
	}
	return s.CheckGrowth(c.Key, next.Size())
}

// MakeRoom is CheckConnect, except that the oldest offline sessions of a shared login give way to its new
// client. Otherwise one device with random client IDs would lock out all others. The records end those sessions.
func (s *State) MakeRoom(c *Connect) (ends []Record, err error) {
	err = s.CheckConnect(c)
	if err == nil || c.Kind != bus.Login || s.sessions[c.Key] != nil {
		return nil, err
	}

	var offline []*Session
	for _, old := range s.sessions {
		if old.Who() == c.Who() && !old.Connected() && old.Will == nil { // ending a session would drop its will
			offline = append(offline, old)
		}
	}
	slices.SortFunc(offline, func(a, b *Session) int {
		return cmp.Or(cmp.Compare(a.Changed, b.Changed), cmp.Compare(a.lastChange, b.lastChange))
	})

	clients, bytes := s.clients.held[c.Who()], (&Session{Ref: c.Ref, Will: c.Will}).Size()
	for _, old := range offline {
		ends, clients, bytes = append(ends, &End{Ref: old.Ref}), clients-1, bytes-old.charged
		if clients < MaxClientsPerUser && s.sessionBytes.allows(c.Who(), bytes, s.Limits().SessionBytes) {
			return ends, nil
		}
	}
	return nil, err
}

// CheckGrowth returns an error that wraps bus.ErrQuota if a session may not take further bytes. A node
// asks before it writes a record, so simultaneous requests can exceed the limit a little.
func (s *State) CheckGrowth(key Key, bytes int64) error {
	limit := s.Limits().SessionBytes
	if s.sessionBytes.allows(key.Who(), bytes, limit) {
		return nil
	}
	return fmt.Errorf(`%w: stored sessions take %d of %d bytes, and %s has %d bytes of them; delete sessions that "gemello mqtt clients" lists, or raise mqtt.session_memory`,
		bus.ErrQuota, s.sessionBytes.total, limit, key.Who(), s.sessionBytes.held[key.Who()])
}

// account adds up what each principal holds.
type account struct {
	total int64
	held  map[bus.Principal]int64
}

func (a *account) add(who bus.Principal, n int64) {
	if a.held == nil {
		a.held = map[bus.Principal]int64{}
	}
	a.total += n
	if a.held[who] += n; a.held[who] == 0 {
		delete(a.held, who)
	}
}

// modestBytes is what a principal may always hold while there is room.
const modestBytes = 8 << 10

// allows follows the rule of share.Pool: a principal holds at most seven bytes for each byte that is
// still free. Devices are many and less trusted, so a device holds at most one byte for three free bytes.
func (a *account) allows(who bus.Principal, more, limit int64) bool {
	free, held := limit-a.total-more, a.held[who]+more
	switch {
	case more <= 0:
		return true
	case held <= modestBytes:
		return free >= 0
	case who.Kind == bus.Device:
		return 3*held <= free
	}
	return held <= 7*free
}
