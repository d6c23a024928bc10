package pubsubapi

import (
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/features/pubsub/router"
)

func TestEveryNodeAppliesTheGroupToItsClients(t *testing.T) {
	g := newRig(t)
	groups := &apitest.ListedGroups{}
	groups.Set("tags.a", "in-1", "in-2")
	g.connect(g.first, deviceHello("in-1"))
	g.connect(g.first, deviceHello("out-1"))
	g.connect(g.second, deviceHello("in-2/module"))
	g.connect(g.second, deviceHello("out-2"))
	g.connect(g.second, userHello("another-user"))
	g.peer = Calls(Options{Router: func() *router.Router { return g.second }, Groups: groups})

	h := handlers{Options: Options{Peers: g, Groups: groups}}
	q := &clientQuery{Limit: 10, Group: &groupQuery{Condition: "tags.a", User: "ana"}}
	var found Clients
	check(t, h.withMembers(t.Context(), q, func() (err error) {
		found, err = h.findClients(t.Context(), g.first, q, "")
		return err
	}))
	if found.Total != 2 || len(found.Clients) != 2 || found.Clients[1].Name != "in-2/module" || groups.Open() != 0 {
		t.Errorf("the clients are %+v, and %d sets are open", found, groups.Open())
	}
}
