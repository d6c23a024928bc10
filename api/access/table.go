package access

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
)

const (
	// codeFor is how long a sign-in link works.
	codeFor = 10 * time.Minute
	// codeKept is how long an expired code is remembered, to tell its user what is wrong with it.
	codeKept = time.Hour
	// sessionFor is how long a session lasts at most, and sessionIdle how long without a request.
	sessionFor  = 12 * time.Hour
	sessionIdle = 30 * time.Minute
	// useStoredEvery is how often a node stores the time at which a session was last used.
	useStoredEvery = time.Minute

	// tableFormat is the version of storedTable (docs/internals/formats/users.md).
	tableFormat = 1
)

// table holds the console's sessions and the codes of sign-in links.
//
// Each node has its own copy, and the Store has the shared one. A node applies a change to its
// copy first, and then stores the whole table, merged with the changes of other nodes. If the Store
// is unavailable, the change stays pending and is stored later. Writing to the Store first would be
// simpler, but then nobody could sign in to the console to find out why the log is down.
//
// The merge follows these rules:
//
//   - An entry that was in the Store and is no longer there has been removed by another node.
//   - An entry that this node has removed is never imported again.
//   - The later time of last use wins.
//   - The stored user of a code wins, so only one of two nodes can redeem the code.
//
// In memory, times are durations on the monotonic clock, so setting the wall clock neither ends a
// session nor revives one. The Store has wall-clock times, which are converted once.
type table struct {
	store   Store // may be nil
	now     func() time.Time
	started time.Time
	writing chan struct{} // holds a token while this node writes to the Store

	mu       sync.Mutex // guards the following
	entries  map[string]*entry
	removed  map[string]bool  // the IDs that this node has removed and the Store may still have
	loaded   []byte           // the stored value that was merged last
	signOuts map[string]int64 // of that value
}

// signIn is the stored form of a session or a code.
type signIn struct {
	Code       bool      `json:"code,omitempty"`  // false for a session
	Login      bool      `json:"login,omitempty"` // a session of gemello login, which may be idle
	User       string    `json:"user"`
	Credential string    `json:"credential"` // the ID of the user's secret or of the admin token; see also SignOn
	Expires    time.Time `json:"expires"`
	Used       time.Time `json:"used"`              // when it was created or, for a session, last used
	Session    string    `json:"session,omitempty"` // the session that a code was redeemed for
	Began      time.Time `json:"began,omitzero"`    // of a session
	Address    string    `json:"address,omitempty"` // the IP address from which a session began

	parent string // the ID of the session or code that a new entry comes from, or ""
}

type storedTable struct {
	Format   int               `json:"format"`
	SignIns  map[string]signIn `json:"signIns"`
	SignOuts map[string]int64  `json:"signOuts,omitempty"` // by owner; see table.signOut
}

type entry struct {
	signIn
	expires, used time.Duration
	added         time.Duration // when this node created the entry
	stored        *signIn       // as the Store has it; nil until the entry has been seen there
	storedUse     time.Duration // the time of last use that the Store has
}

func (e *entry) isLiveSession(at time.Duration) bool {
	return !e.Code && at < e.expires && (e.Login || at-e.used < sessionIdle)
}

// isObsolete reports whether an entry can be deleted. An idle session is kept a little longer,
// because another node may not have stored its last use yet.
func (e *entry) isObsolete(at time.Duration) bool {
	if e.Code {
		return at >= e.expires+codeKept
	}
	return at >= e.expires || !e.Login && at-e.used >= sessionIdle+2*useStoredEvery
}

// isPending reports whether the entry has a change that must be stored now.
func (e *entry) isPending(at time.Duration) bool {
	return e.stored == nil || e.stored.Session != e.Session || e.used > e.storedUse && at-e.storedUse >= useStoredEvery
}

func newTable(store Store, now func() time.Time) *table {
	return &table{
		store: store, now: now, started: now(), writing: make(chan struct{}, 1),
		entries: map[string]*entry{}, removed: map[string]bool{},
	}
}

// elapsed returns the time on the monotonic clock.
func (t *table) elapsed() time.Duration { return t.now().Sub(t.started) }

// wall converts a time on the monotonic clock to the wall clock as it is set at present.
func (t *table) wall(d time.Duration) time.Time {
	now := t.now()
	return now.Add(d - now.Sub(t.started)).UTC().Truncate(time.Second)
}

// lock locks the table, merges the stored value if it has changed, and returns the time.
func (t *table) lock() (at time.Duration) {
	t.mu.Lock()
	now := t.now()
	at = now.Sub(t.started)
	if t.store == nil {
		return at
	}
	value := t.store.SignIns()
	if bytes.Equal(value, t.loaded) {
		return at
	}
	t.loaded = value
	var stored storedTable
	if json.Unmarshal(value, &stored) != nil || stored.Format != tableFormat {
		stored.SignIns = nil // the users sign in again, which replaces the value
	}
	for id, e := range t.entries {
		if _, ok := stored.SignIns[id]; !ok && e.stored != nil {
			delete(t.entries, id)
		}
	}
	for id, s := range stored.SignIns {
		if t.removed[id] {
			continue
		}
		e := t.entries[id]
		if e == nil {
			e = &entry{signIn: s, expires: at + min(s.Expires.Sub(now), sessionFor), used: at - 2*sessionFor}
			t.entries[id] = e
		}
		if e.stored == nil || !e.stored.Used.Equal(s.Used) {
			e.storedUse = at + min(s.Used.Sub(now), 0)
			if e.used-e.storedUse < time.Second { // stored times are whole seconds
				e.used = max(e.used, e.storedUse)
				e.storedUse = e.used
			}
		}
		e.stored, e.Session = &s, cmp.Or(s.Session, e.Session)
	}
	t.mergeSignOutsLocked(stored.SignOuts, at)
	return at
}

// add adds a session or a code, and returns when it expires. If s.Expires is set, it can shorten the
// usual lifetime. If s.parent has ended, add changes nothing and returns the zero time.
func (t *table) add(id string, s signIn) time.Time {
	at := t.lock()
	defer t.mu.Unlock()
	return t.addLocked(id, s, at)
}

// addOnce is like add, but returns false and changes nothing if the ID is taken or s.parent has ended.
func (t *table) addOnce(id string, s signIn) bool {
	at := t.lock()
	defer t.mu.Unlock()
	if t.entries[id] != nil {
		return false
	}
	return !t.addLocked(id, s, at).IsZero()
}

func (t *table) addLocked(id string, s signIn, at time.Duration) time.Time {
	if t.isOrphanLocked(s) {
		return time.Time{}
	}
	lifetime := sessionFor
	if s.Code {
		lifetime = codeFor
	}
	if !s.Expires.IsZero() {
		lifetime = min(lifetime, s.Expires.Sub(t.now()))
	}
	e := &entry{signIn: s, expires: at + lifetime, used: at, added: at}
	e.Expires = t.wall(e.expires)
	t.entries[id] = e
	t.trimLocked(at)
	return e.Expires
}

func (t *table) removeLocked(id string) {
	delete(t.entries, id)
	if t.store != nil && len(t.removed) < 4*maxSignIns {
		t.removed[id] = true
	}
}

// remove ends a session.
func (t *table) remove(id string) {
	t.lock()
	defer t.mu.Unlock()
	t.removeLocked(id)
}

// session returns a session that has not ended.
func (t *table) session(id string) (signIn, bool) {
	at := t.lock()
	defer t.mu.Unlock()
	e := t.entries[id]
	if e == nil || !e.isLiveSession(at) {
		return signIn{}, false
	}
	s := e.signIn
	s.Expires = t.wall(e.expires)
	return s, true
}

// live returns the sessions and codes that still work.
func (t *table) live() (all []signIn) {
	at := t.lock()
	defer t.mu.Unlock()
	for _, e := range t.entries {
		if e.isLiveSession(at) || e.Code && e.Session == "" && at < e.expires {
			s := e.signIn
			s.Used, s.Expires = t.wall(e.used), t.wall(e.expires)
			all = append(all, s)
		}
	}
	return all
}

// use notes that a request is using a session. It returns false if the session has ended.
func (t *table) use(id string) bool {
	if id == "" {
		return false
	}
	at := t.lock()
	defer t.mu.Unlock()
	e := t.entries[id]
	if e == nil || at >= e.expires {
		return false
	}
	e.used = at
	return true
}

// codeState is the result of redeeming a code.
type codeState int

const (
	codeGood codeState = iota
	codeUsed
	codeOld
	codeUnknown
)

// redeem assigns a code to a session, unless another session has it. Calling redeem again after
// flush tells whether another node was faster.
func (t *table) redeem(id, session string) (signIn, codeState) {
	at := t.lock()
	defer t.mu.Unlock()
	e := t.entries[id]
	switch {
	case e == nil || !e.Code:
		return signIn{}, codeUnknown
	case e.Session == session:
	case e.Session != "":
		return signIn{}, codeUsed
	case at >= e.expires:
		return signIn{}, codeOld
	}
	e.Session = session
	return e.signIn, codeGood
}

// flush stores the pending changes, if there are any.
func (t *table) flush(ctx context.Context) error {
	if t.store == nil {
		return nil
	}
	select {
	case t.writing <- struct{}{}:
		defer func() { <-t.writing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if !t.hasPending() {
		return nil
	}
	var removed []string
	err := t.store.StoreSignIns(ctx, func() (value []byte) {
		value, removed = t.encode()
		return value
	})
	if err != nil {
		return err
	}
	t.lock()
	defer t.mu.Unlock()
	for _, id := range removed {
		delete(t.removed, id)
	}
	return nil
}

func (t *table) hasPending() bool {
	at := t.lock()
	defer t.mu.Unlock()
	for _, e := range t.entries {
		if e.isPending(at) {
			return true
		}
	}
	return len(t.removed) > 0
}

// encode returns the value to store, and the IDs whose removal that value includes.
func (t *table) encode() (value []byte, removed []string) {
	at := t.lock()
	defer t.mu.Unlock()
	value = rest.Marshal(t.storedLocked(at))
	return value, slices.Collect(maps.Keys(t.removed))
}

// storedLocked trims the table, and returns its stored form.
func (t *table) storedLocked(at time.Duration) storedTable {
	t.trimLocked(at)
	stored := storedTable{tableFormat, make(map[string]signIn, len(t.entries)), t.recentSignOutsLocked()}
	for id, e := range t.entries {
		s := e.signIn
		if s.Used = t.wall(e.used); e.stored != nil && e.used <= e.storedUse {
			s.Used = e.stored.Used
		}
		stored.SignIns[id] = s
	}
	return stored
}
