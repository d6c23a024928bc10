package peers

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// View is what this process believes about the hub at one time.
type View struct {
	Version uint64   // grows with each change, from 1
	Members []Member // by Process, this one included
}

// Member finds a member by the name of its process.
func (v View) Member(process string) (Member, bool) {
	i, ok := slices.BinarySearchFunc(v.Members, process, func(m Member, p string) int { return strings.Compare(m.Process, p) })
	if !ok {
		return Member{}, false
	}
	return v.Members[i], true
}

// views keeps the members and tells subscribers about changes. The gossip reports
// changes under its own lock, so telling is left to the goroutine that follows
// changed; views that come faster than it tells are skipped.
type views struct {
	changed chan struct{} // holds one

	// deliver is held while subscribers run, so that they see views in order and
	// none after their cancel has returned. It is taken before mu.
	deliver sync.Mutex

	mu      sync.Mutex // guards the following; no callback runs under it
	members map[string]Member
	view    View
	next    int
	subs    map[int]*subscriber
	// suspects are the members that gossip has declared dead, each with the number of beats
	// in which its link has received something since.
	suspects map[string]int
}

type subscriber struct {
	f    func(View)
	seen uint64 // version of the last view it got; guarded by views.deliver
}

func (s *subscriber) tell(v View) {
	if v.Version != s.seen {
		s.seen = v.Version
		s.f(v)
	}
}

func newViews() *views {
	return &views{changed: make(chan struct{}, 1), members: map[string]Member{}, subs: map[int]*subscriber{}, suspects: map[string]int{}}
}

func (v *views) current() View {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.view
}

// alone reports whether this process sees no other.
func (v *views) alone() bool { return len(v.current().Members) <= 1 }

func (v *views) set(m Member) {
	v.change(func() bool {
		delete(v.suspects, m.Process)
		if v.members[m.Process] == m {
			return false
		}
		v.members[m.Process] = m
		return true
	})
}

// suspect records that gossip has declared a member dead. The next set clears the suspicion.
func (v *views) suspect(process string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if _, member := v.members[process]; member {
		v.suspects[process] = 0
	}
}

func (v *views) suspected(process string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	_, suspected := v.suspects[process]
	return suspected
}

// heard counts a beat in which a member's link received something. It removes a suspect after more
// than limit such beats.
func (v *views) heard(process string, limit int) {
	v.change(func() bool {
		if _, suspected := v.suspects[process]; suspected {
			v.suspects[process]++
		}
		return v.suspects[process] > limit && v.removeSuspectLocked(process)
	})
}

// removeSuspect removes a member if it is a suspect.
func (v *views) removeSuspect(process string) {
	v.change(func() bool { return v.removeSuspectLocked(process) })
}

func (v *views) removeSuspectLocked(process string) bool {
	_, suspected := v.suspects[process]
	if suspected {
		delete(v.suspects, process)
		delete(v.members, process)
	}
	return suspected
}

func (v *views) change(f func() bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !f() {
		return
	}
	members := make([]Member, 0, len(v.members))
	for _, process := range slices.Sorted(maps.Keys(v.members)) {
		members = append(members, v.members[process])
	}
	v.view = View{Version: v.view.Version + 1, Members: members}
	select {
	case v.changed <- struct{}{}:
	default:
	}
}

// tell gives the current view to the subscribers that have not seen it.
func (v *views) tell() {
	v.deliver.Lock()
	defer v.deliver.Unlock()
	v.mu.Lock()
	view, subs := v.view, slices.Collect(maps.Values(v.subs))
	v.mu.Unlock()
	for _, s := range subs {
		s.tell(view)
	}
}

func (v *views) subscribe(f func(View)) (cancel func()) {
	v.deliver.Lock()
	defer v.deliver.Unlock()
	v.mu.Lock()
	id := v.next
	v.next++
	s := &subscriber{f: f}
	v.subs[id] = s
	view := v.view
	v.mu.Unlock()
	s.tell(view)
	return func() {
		v.deliver.Lock()
		defer v.deliver.Unlock()
		v.mu.Lock()
		defer v.mu.Unlock()
		delete(v.subs, id)
	}
}
