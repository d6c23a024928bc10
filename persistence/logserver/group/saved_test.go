package group

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestMembersOutliveTheCoordinator(t *testing.T) {
	w := newWorld(t, Options{})
	leader, follower := w.pair()
	w.crash()
	w.state("Stable")
	for _, id := range []string{leader, follower} {
		if err := w.beat(id, 2); err != nil {
			t.Fatalf("heartbeat of %s: %v", id, err)
		}
		if err := w.c.CheckCommit(w.now, Commit{Group: "g", Member: id, Generation: 2}); err != nil {
			t.Fatalf("commit of %s: %v", id, err)
		}
	}
	if got := w.synced(w.sync(follower, 2)); string(got.MemberAssignment) != "b" {
		t.Fatalf("assigned %q", got.MemberAssignment)
	}
	if sub, err := w.c.CheckDelete("g", false); err != nil || !sub("topic-of-range") {
		t.Fatal("the subscription is not known:", err)
	}

	// A rebalance goes on from where the last coordinator was.
	third, j3 := w.enter()
	j1, j2 := w.join(joinReq(leader)), w.join(joinReq(follower))
	for _, j := range []Ticket{j1, j2, j3} {
		if r := w.joined(j); r.ErrorCode != 0 || r.Generation != 3 || r.LeaderID != leader {
			t.Fatalf("%+v", r)
		}
	}
	// Nobody has an assignment of generation 3 yet.
	w.crash()
	w.want(w.synced(w.sync(third, 3)).ErrorCode, kerr.UnknownMemberID)
	w.want(w.synced(w.sync(leader, 3, leader, "c")).ErrorCode, kerr.IllegalGeneration)
	if err := w.beat(follower, 2); err != nil {
		t.Fatal(err)
	}
}

func TestRestoredMembersHaveToShowThemselves(t *testing.T) {
	w := newWorld(t, Options{})
	leader, follower := w.pair()
	w.pass(9 * time.Second) // of a session of ten
	w.crash()
	w.pass(9 * time.Second)
	if err := w.beat(leader, 2); err != nil {
		t.Fatal(err)
	}
	w.pass(2 * time.Second)
	if err := w.beat(follower, 2); !errors.Is(err, kerr.UnknownMemberID) {
		t.Fatalf("a member that was silent: %v", err)
	}
	if err := w.beat(leader, 2); !errors.Is(err, kerr.RebalanceInProgress) {
		t.Fatal(err)
	}
}

func TestAnEmptyGroupIsNotRestored(t *testing.T) {
	w := newWorld(t, Options{})
	leader, follower := w.pair()
	if w.saved[Key{Group: "g"}] == nil {
		t.Fatal("the members are not stored")
	}
	w.leave(leaver(leader, ""), leaver(follower, ""))
	if v, ok := w.saved[Key{Group: "g"}]; ok {
		t.Fatalf("%+v", v)
	}
	w.crash()
	if w.c.Known("g") {
		t.Fatal("the group is there")
	}
}

func TestARestartedInstanceIsStored(t *testing.T) {
	w := newWorld(t, Options{})
	first := w.joined(w.join(staticReq("i", ""))).MemberID
	w.want(w.synced(w.sync(first, 1, first, "a")).ErrorCode, nil)
	second := w.joined(w.join(staticReq("i", ""))).MemberID
	w.crash()
	w.want(w.joined(w.join(staticReq("i", first))).ErrorCode, kerr.FencedInstanceID)
	if err := w.beat(second, 1); err != nil {
		t.Fatal(err)
	}
}

func TestAnInstanceThatWillBeBackIsStored(t *testing.T) {
	w := newConsumerWorld(t, fakeTopics{"a": 4})
	x := w.client("x", "a")
	x.instance = "i"
	x.must(t)
	x.epoch = leaveStaticEpoch
	x.must(t)
	w.crash()
	again := w.client("y", "a")
	again.instance = "i"
	again.must(t)
	if len(again.owned) != 4 {
		t.Errorf("%d of 4 partitions", len(again.owned))
	}
}

func TestWhatCannotBeRestored(t *testing.T) {
	w := newWorld(t, Options{MaxGroups: 1})
	w.pair()
	good := w.saved[Key{Group: "g"}]
	for name, b := range map[string][]byte{
		"g": good, "one-too-many": good, "no-members": []byte(`{"kind":"classic"}`), "no-consumers": []byte(`{"kind":"consumer"}`),
		"another-kind": []byte(`{"kind":"share"}`), "no-json": []byte("{"), "nothing": nil,
	} {
		if w.c.Restore(w.now, map[Key][]byte{{Group: name}: b}) == nil {
			t.Errorf("%s was restored", name)
		}
	}
	w.state("Stable")
	if g := w.c.classic("g"); w.c.bytes() != g.members[0].cost+g.members[1].cost {
		t.Errorf("%d bytes are counted", w.c.bytes())
	}
}

func TestConsumersOutliveTheCoordinator(t *testing.T) {
	topics := fakeTopics{"a": 4}
	w := newConsumerWorld(t, topics)
	x, y := w.client("x", "a"), w.client("y", "a")
	for range 4 {
		x.must(t)
		y.must(t)
	}
	epoch, had := x.epoch, x.owned
	w.crash()
	x.must(t)
	if x.epoch != epoch || !maps.Equal(x.owned, had) {
		t.Errorf("epoch %d with %v, then %d with %v", epoch, had, x.epoch, x.owned)
	}
	w.c.ConsumerHeartbeat(w.now, Client{ID: "app", Host: "/10.0.0.1"}, x.request())
	if again := w.c.Unsaved(); len(again) != 0 {
		t.Errorf("what had not changed was stored again: %v", again)
	}
	// A topic that grew in the meantime is noticed.
	topics["a"] = 8
	w.crash()
	for range 4 {
		x.must(t)
		y.must(t)
	}
	if len(x.owned) != 4 || len(y.owned) != 4 {
		t.Errorf("%d and %d of 8 partitions", len(x.owned), len(y.owned))
	}
	x.epoch, y.epoch = leaveEpoch, leaveEpoch
	x.must(t)
	y.must(t)
	if len(w.saved) != 0 {
		t.Errorf("%d are still stored", len(w.saved))
	}
}

// TestFormatPageIsWhatIsStored compares with the examples of docs/internals/formats/log.md.
func TestFormatPageIsWhatIsStored(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/formats/log.md")
	if err != nil {
		t.Fatal(err)
	}
	classic := newWorld(t, Options{})
	id, j := classic.enter()
	classic.want(classic.joined(j).ErrorCode, nil)
	classic.sync(id, 1, id, "all")
	consumer := newConsumerWorld(t, fakeTopics{"a": 2})
	consumer.client("m", "a").must(t)
	mixed := newConsumerWorld(t, fakeTopics{"a": 2})
	mixed.client("m", "a").must(t)
	old := mixed.veteran("a")
	_ = old.step()
	_ = old.step()
	for example, got := range map[string][]byte{
		"classic member of a consumer group": mixed.saved[Key{"g", old.id}],
		"classic group":                      classic.saved[Key{Group: "g"}], "consumer group": consumer.saved[Key{Group: "g"}],
		"member of a consumer group": consumer.saved[Key{"g", "m"}],
	} {
		m := regexp.MustCompile("(?s)```json " + example + "\n(.*?)```").FindSubmatch(page)
		if m == nil {
			t.Errorf("%s: the page has no example", example)
			continue
		}
		var want bytes.Buffer
		if err := json.Compact(&want, m[1]); err != nil || want.String() != string(got) {
			t.Errorf("%s: %v: the page has\n%s\nand what is stored is\n%s", example, err, want.Bytes(), got)
		}
	}
}
