package group

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// veteran is a consumer of the classic protocol as clients behave: it gives up what
// it has before it joins, and assigns when it leads.
type veteran struct {
	w          *world
	id         string
	instance   string
	generation int32
	topics     []string
	owned      partitions
	join, sync Ticket
}

func (w *world) veteran(topics ...string) *veteran {
	return &veteran{w: w, topics: topics, owned: make(partitions)}
}

// begin sends a JoinGroup request.
func (v *veteran) begin() {
	req := joinReq(v.id)
	meta := kmsg.ConsumerMemberMetadata{Version: 1, Topics: v.topics}
	req.Protocols[0].Metadata = meta.AppendTo(nil)
	if v.instance != "" {
		req.InstanceID = &v.instance
	}
	v.owned, v.sync = make(partitions), 0
	v.join = v.w.join(req)
}

// step does what is next, and returns what it was told if that is an error.
func (v *veteran) step() error {
	var err error
	switch {
	case v.join != 0:
		r, ok := v.w.got[v.join].(*kmsg.JoinGroupResponse)
		if !ok {
			return nil
		}
		v.join = 0
		if err = kerr.ErrorForCode(r.ErrorCode); err == nil {
			v.id, v.generation = r.MemberID, r.Generation
			req := syncReq(v.id, v.generation)
			if v.instance != "" {
				req.InstanceID = &v.instance
			}
			if r.LeaderID == r.MemberID {
				req.GroupAssignment = v.assign(r.Members)
			}
			v.sync = v.w.syncReq(req)
			return nil
		}
		if errors.Is(err, kerr.MemberIDRequired) {
			v.id = r.MemberID
			v.begin()
			return nil
		}
	case v.sync != 0:
		r, ok := v.w.got[v.sync].(*kmsg.SyncGroupResponse)
		if !ok {
			return nil
		}
		v.sync = 0
		if err = kerr.ErrorForCode(r.ErrorCode); err == nil {
			var a kmsg.ConsumerMemberAssignment
			if err := a.ReadFrom(r.MemberAssignment); err != nil {
				v.w.t.Fatal(err)
			}
			for _, t := range a.Topics {
				for _, i := range t.Partitions {
					v.owned[partition{topicID(t.Topic), i}] = struct{}{}
				}
			}
			return nil
		}
	case v.generation == 0:
		v.begin()
		return nil
	default:
		if err = v.w.beat(v.id, v.generation); err == nil {
			return nil
		}
	}
	switch {
	case errors.Is(err, kerr.RebalanceInProgress), errors.Is(err, kerr.IllegalGeneration):
		v.begin()
	default:
		v.id, v.generation, v.owned = "", 0, make(partitions)
	}
	return err
}

// assign deals the partitions out in turn.
func (v *veteran) assign(members []kmsg.JoinGroupResponseMember) []kmsg.SyncGroupRequestGroupAssignment {
	given := make([]kmsg.ConsumerMemberAssignment, len(members))
	next := 0
	for _, name := range v.topics {
		_, n, _ := v.w.opts.Topics.TopicByName(name)
		for i := range n {
			a := &given[next%len(members)]
			a.Topics = append(a.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: name, Partitions: []int32{i}})
			next++
		}
	}
	var out []kmsg.SyncGroupRequestGroupAssignment
	for i, m := range members {
		a := kmsg.NewSyncGroupRequestGroupAssignment()
		a.MemberID, a.MemberAssignment = m.MemberID, given[i].AppendTo(nil)
		out = append(out, a)
	}
	return out
}

func (v *veteran) mayCommit() bool {
	return v.generation > 0 && v.w.c.CheckCommit(v.w.now, Commit{Group: "g", Member: v.id, Generation: v.generation, Version: 8}) == nil
}

// settle lets all members go on until they have had time for every rebalance.
func (w *world) settle(members ...func()) {
	for range 20 {
		for _, step := range members {
			step()
		}
		w.pass(time.Second)
	}
}

func (w *world) sizes(sets ...partitions) string {
	var n []int
	all := make(partitions)
	for _, s := range sets {
		n = append(n, len(s))
		for p := range s {
			if all.has(p) {
				w.t.Fatalf("%v is two members'", p)
			}
			all[p] = struct{}{}
		}
	}
	return fmt.Sprint(n)
}

func TestAGroupMovesMemberByMember(t *testing.T) {
	w := newConsumerWorld(t, fakeTopics{"a": 6})
	x, y := w.veteran("a"), w.veteran("a")
	old := func(v *veteran) func() { return func() { _ = v.step() } }
	current := func(c *client) func() { return func() { c.must(t) } }
	w.settle(old(x), old(y))
	if got := w.sizes(x.owned, y.owned); got != "[3 3]" {
		t.Fatalf("classic members have %s", got)
	}
	// There: y starts again as a member of the new protocol, then x.
	w.leave(leaver(y.id, ""))
	p := w.client("p", "a")
	w.settle(current(p), old(x))
	if got := w.sizes(x.owned, p.owned); got != "[3 3]" {
		t.Fatalf("one of each has %s", got)
	}
	if !x.mayCommit() {
		t.Error("the classic member may not commit")
	}
	w.crash()
	w.settle(current(p), old(x))
	if got := w.sizes(x.owned, p.owned); got != "[3 3]" {
		t.Fatalf("after a crash: %s", got)
	}
	w.leave(leaver(x.id, ""))
	q := w.client("q", "a")
	w.settle(current(p), current(q))
	if got := w.sizes(p.owned, q.owned); got != "[3 3]" {
		t.Fatalf("members of the new protocol have %s", got)
	}
	// And back.
	p.epoch = leaveEpoch
	p.must(t)
	x = w.veteran("a")
	w.settle(current(q), old(x))
	if got := w.sizes(q.owned, x.owned); got != "[3 3]" {
		t.Fatalf("one of each, on the way back, has %s", got)
	}
	q.epoch = leaveEpoch
	q.must(t)
	w.state("PreparingRebalance")
	y = w.veteran("a")
	w.settle(old(x), old(y))
	if got := w.sizes(x.owned, y.owned); got != "[3 3]" {
		t.Fatalf("classic members again have %s", got)
	}
	w.state("Stable")
	w.leave(leaver(x.id, ""), leaver(y.id, ""))
	w.pass(time.Hour)
	if len(w.saved) != 0 || w.c.bytes() != 0 {
		t.Errorf("%d are still stored, %d bytes counted", len(w.saved), w.c.bytes())
	}
}

func TestAnInstanceMovesWithItsPartitions(t *testing.T) {
	w := newConsumerWorld(t, fakeTopics{"a": 4})
	x, y := w.veteran("a"), w.veteran("a")
	x.instance, y.instance = "i", "j"
	w.settle(func() { _ = x.step() }, func() { _ = y.step() })
	had := x.owned
	p := w.client("p", "a")
	p.instance = "i"
	p.must(t)
	if !equalSets(p.owned, had) {
		t.Errorf("has %v, had %v", p.owned, had)
	}
	if err := kerr.ErrorForCode(w.joined(w.join(staticReq("i", x.id))).ErrorCode); !errors.Is(err, kerr.FencedInstanceID) {
		t.Errorf("the old one: %v", err)
	}
	back := w.veteran("a")
	back.instance = "i"
	w.settle(func() { _ = back.step() }, func() { _ = y.step() })
	if got := w.sizes(back.owned, y.owned); got != "[2 2]" {
		t.Errorf("back again: %s", got)
	}
}

func equalSets(a, b partitions) bool { return slices.Equal(a.sorted(), b.sorted()) }

func TestWhoeverWaitsHearsOfTheMove(t *testing.T) {
	w := newConsumerWorld(t, fakeTopics{"a": 4})
	x, y := w.veteran("a"), w.veteran("a")
	w.settle(func() { _ = x.step() })
	y.begin()
	_ = y.step()
	w.waits(y.join)
	w.client("p", "a").must(t)
	w.want(w.joined(y.join).ErrorCode, kerr.RebalanceInProgress)
}

// TestOnlyAnAssignorOfTheirOwnKeepsAGroup: librdkafka puts notes of its sticky
// assignor into assignments.
func TestOnlyAnAssignorOfTheirOwnKeepsAGroup(t *testing.T) {
	for assignor, want := range map[string]error{"cooperative-sticky": nil, "by-region": kerr.GroupIDNotFound} {
		w := newConsumerWorld(t, fakeTopics{"a": 4})
		noted := kmsg.ConsumerMemberAssignment{UserData: []byte("notes")}
		id, j := w.enter(assignor)
		w.want(w.joined(j).ErrorCode, nil)
		req := syncReq(id, 1, id, string(noted.AppendTo(nil)))
		req.Protocol = &assignor
		w.want(w.synced(w.syncReq(req)).ErrorCode, nil)
		p := w.client("p", "a")
		r := p.send(p.request())
		w.want(r.ErrorCode, want)
		if want == nil {
			continue
		}
		if r.ErrorMessage == nil {
			t.Error("no word about why")
		}
		w.state("Stable")
		if err := w.beat(id, 1); err != nil {
			t.Errorf("its member: %v", err)
		}
	}
}

func TestClassicMembersOfAConsumerGroupHaveToComeOn(t *testing.T) {
	w := newConsumerWorld(t, fakeTopics{"a": 4})
	p, x := w.client("p", "a"), w.veteran("a")
	w.settle(func() { p.must(t) }, func() { _ = x.step() })
	w.client("q", "a").must(t)
	// It says that it is alive, but does not join again.
	for range 8 {
		if err := w.beat(x.id, x.generation); !errors.Is(err, kerr.RebalanceInProgress) {
			t.Fatal(err)
		}
		w.pass(9 * time.Second)
		p.must(t)
		if w.c.consumer("g").members[x.id] == nil {
			return
		}
	}
	t.Error("it keeps its partitions")
}

// TestRandomMembersOfBothProtocols lets members of both kinds come, go and be silent,
// and the coordinator crash: no partition is ever two members' who both may commit,
// and when all is quiet the members have all partitions.
func TestRandomMembersOfBothProtocols(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 5))
		w := newConsumerWorld(t, fakeTopics{"a": 5, "b": 3})
		type slot struct {
			old *veteran
			new *client
		}
		names := 0
		fresh := func() slot {
			if r.IntN(2) == 0 {
				return slot{old: w.veteran("a", "b")}
			}
			names++
			return slot{new: w.client(fmt.Sprint("m", names), "a", "b")}
		}
		slots := make([]slot, 2+r.IntN(3))
		for i := range slots {
			slots[i] = fresh()
		}
		step := func(i int) {
			s := slots[i]
			if s.old != nil {
				_ = s.old.step()
				return
			}
			switch err := s.new.beat(); {
			case err == nil:
			case errors.Is(err, kerr.UnknownMemberID), errors.Is(err, kerr.FencedMemberEpoch):
				names++
				slots[i].new = w.client(fmt.Sprint("m", names), "a", "b")
			default:
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
		check := func() {
			owners := make(map[partition]int)
			for i, s := range slots {
				var owned partitions
				switch {
				case s.old != nil && s.old.mayCommit():
					owned = s.old.owned
				case s.new != nil && s.new.epoch > 0 && w.c.CheckCommit(w.now, Commit{Group: "g", Member: s.new.id, Generation: s.new.epoch, Version: 9}) == nil:
					owned = s.new.owned
				}
				for p := range owned {
					if other, ok := owners[p]; ok {
						t.Fatalf("seed %d: %d and %d both have %v", seed, other, i, p)
					}
					owners[p] = i
				}
			}
		}
		for range 200 {
			i := r.IntN(len(slots))
			switch n := r.IntN(30); {
			case n == 0:
				slots[i] = fresh() // crashed
			case n == 1 && slots[i].old != nil && slots[i].old.generation > 0:
				w.leave(leaver(slots[i].old.id, ""))
				slots[i] = fresh()
			case n == 1 && slots[i].new != nil && !slots[i].new.rejoining:
				slots[i].new.epoch = leaveEpoch
				_ = slots[i].new.beat()
				slots[i] = fresh()
			case n == 2:
				w.crash()
				for _, s := range slots {
					if s.old != nil && s.old.join+s.old.sync != 0 {
						s.old.begin() // its connection broke
					}
				}
			default:
				step(i)
			}
			check()
			if r.IntN(3) == 0 {
				w.pass(time.Duration(r.IntN(5_000)) * time.Millisecond)
				check()
			}
		}
		for range 100 {
			w.pass(2 * time.Second)
			for i := range slots {
				step(i)
			}
			check()
		}
		total := 0
		for _, s := range slots {
			if s.old != nil {
				total += len(s.old.owned)
			} else {
				total += len(s.new.owned)
			}
		}
		if total != 8 {
			t.Fatalf("seed %d: %d of 8 partitions", seed, total)
		}
		w.pass(time.Hour)
		if groups, _ := w.c.Members(); groups != 0 || w.c.bytes() != 0 || len(w.c.due) != 0 || len(w.saved) != 0 {
			t.Fatalf("seed %d: %d groups, %d bytes, %d stored", seed, groups, w.c.bytes(), len(w.saved))
		}
	}
}
