package actors_test

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/share"
)

func TestTheRowsOfLiveQueriesAreShared(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.startWith(func(o *actors.Options) { o.Live = queries.LiveOptions{Rows: 100} })
	defer func() { h.stop() }()
	h.ready()
	for n := range 10 {
		h.put(n)
	}
	q, err := query.Parse("SELECT deviceId FROM devices")
	if err != nil {
		t.Fatal(err)
	}
	// follows reports whether the caller gets all ten rows, which then stay charged to the caller.
	follows := func(caller share.Holder) (open bool) {
		live, err := h.node.Follow(share.NewContext(t.Context(), caller), q, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(live.Close)
		h.eventually("the rows or the end of the query", func() bool {
			var events []query.Event
			events, _, open = live.Take()
			return !open || slices.ContainsFunc(events, func(e query.Event) bool { return e.Kind == query.Ready })
		})
		return open
	}
	greedy := 0
	for follows(share.User("ana")) {
		greedy++
	}
	if other, admin := follows(share.User("bob")), follows(share.Admin("root")); greedy != 8 || !other || !admin {
		t.Errorf("ana has %d queries, want 8; another user is served: %v; an admin is served: %v", greedy, other, admin)
	}
}
