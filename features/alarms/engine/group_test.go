package engine

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/alarms/tracker"
)

func TestTheOwnerAppliesTheGroupOfAnotherNodesRequest(t *testing.T) {
	slow(t)
	t.Parallel()
	r := newRig(t, true)
	r.apply(hot(30))
	g, err := group.Parse("tags.a")
	r.must(err)
	groups := &apitest.ListedGroups{}
	groups.Set(g.String(), "a")
	owner := r.start(func(o *Options) { o.Groups = groups })
	view := r.start(func(o *Options) {
		o.Owns = func() bool { return false }
		o.AskOwner = func(_ context.Context, request []byte) ([]byte, error) {
			if !strings.Contains(string(request), `"alarms":"group-`) {
				t.Errorf("the request %s lacks the prefix that release 0.7 sends", request)
			}
			return owner.Calls().Answer(request)
		}
	}).In(g)
	r.send("a", 31)
	r.wantEvents("hot a raised")
	r.send("b", 31)
	r.wantEvents("hot a raised", "hot b raised")

	for _, id := range []string{"a", "b"} { // the second list must not come from the kept answers
		groups.Set(g.String(), id)
		if page, err := view.List(r.Context(), tracker.Filter{}); err != nil || page.Total != 1 || page.Alarms[0].Key != id {
			t.Errorf("the list of %s is %+v, %v", id, page, err)
		}
	}
	if count, err := view.AcknowledgeAll(r.Context(), "hot", "ada", ""); count != 1 || err != nil {
		t.Errorf("acknowledged %d alarms, %v", count, err)
	}
	if status, err := view.Status(r.Context()); err != nil || status.Rules[0].Active != 1 || status.Rules[0].Unacknowledged != 0 {
		t.Errorf("the status is %+v, %v", status, err)
	}
	groups.Fail(errCrash)
	if _, err := view.List(r.Context(), tracker.Filter{}); !errors.Is(err, ErrUnavailable) || groups.Open() != 0 {
		t.Errorf("with unknown members: %v, and %d sets are open", err, groups.Open())
	}
}
