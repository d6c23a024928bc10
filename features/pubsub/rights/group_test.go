package rights

import (
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

func TestAGrantFollowsTheGroupOfItsUser(t *testing.T) {
	r := NewRig(t)
	groups := &apitest.ListedGroups{}
	groups.Set("tags.a", "a")
	groups.Set("tags.b", "b")
	r.o.Groups = groups
	secret := r.CreateUser("ana", users.Operator)
	g := r.connect(bus.User, "ana", secret, func() { t.Error("the connection was closed") })
	limitTo := func(condition string) {
		a := r.accounts["ana"]
		a.Devices = condition
		r.accounts["ana"] = a
		r.changes++
		r.refresh()
	}
	want := func(readable string, undecided bool) {
		t.Helper()
		got := ""
		for _, id := range []string{"a", "b"} {
			if g.MayRead(&bus.Message{From: bus.Principal{Kind: bus.Device, Name: id + "/module"}, Topic: "x"}) {
				got += id
			}
		}
		if got != readable || g.Undecided() != undecided {
			t.Errorf("the user reads %q, and the grant is undecided: %v", got, g.Undecided())
		}
	}
	want("ab", false)
	for _, id := range []string{"a", "b"} {
		limitTo("tags." + id)
		want("", true)
		r.check(r.watchGroup(t.Context(), g))
		want(id, false)
	}
	groups.Fail(device.ErrUnavailable)
	want("", true)
	groups.Fail(nil)

	// A person from single sign-on has no account.
	person, err := r.ForRequest(t.Context(), users.User{Name: "sso:bo", Role: users.Operator, Devices: "tags.a"})
	r.check(err)
	if !person.MayPublish("cmnd/a/POWER") || person.MayPublish("cmnd/b/POWER") {
		t.Error("the person's rights do not follow the group")
	}
	person.Release()
	if g.Release(); groups.Open() != 0 {
		t.Errorf("%d sets are still open", groups.Open())
	}
}

func TestASinksMessageBelongsToTheTopicOfItsRow(t *testing.T) {
	l := limit{sinks: map[string]sinkSource{"live": {topic: "milan", since: 20}}}
	for _, c := range []struct {
		sink, source string
		time         int64
		want         bool
	}{
		{"live", "milan", 19, false}, {"live", "milan", 20, true}, {"live", "rome", 30, false},
		{"live", "", 19, false}, {"live", "", 20, true}, {"other", "", 30, false},
	} {
		if got := l.mayRead(&bus.Message{From: bus.Principal{Kind: bus.Sink, Name: c.sink}, ClientID: c.source, Time: c.time}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
