package api

import (
	"context"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

func TestAGatewayServesOnlyTheAddedRoutesThatOptIn(t *testing.T) {
	handle := func(_ context.Context, c *rest.Call) error { return c.Empty(204) }
	routes := []rest.Route{
		{Method: "GET", Path: "things", Name: "list_things", Right: users.ReadHub, Handle: handle, OnGateway: true},
		{Method: "DELETE", Path: "things", Name: "delete_things", Right: users.Operate, Handle: handle},
	}
	for _, gateway := range []bool{false, true} {
		b := newAdminBench(t, func(o *AdminOptions) { o.IsGateway, o.Routes = gateway, func(*Admin) []rest.Route { return routes } })
		apitest.Expect(t, b.Call("GET", "/api/v1/things", ""), 204)
		deleted, session := b.Call("DELETE", "/api/v1/things", ""), b.Call("GET", "/api/v1/session", "")
		if gateway {
			apitest.Expect(t, deleted, 501, "this node is an edge gateway")
			apitest.Expect(t, session, 200, "list_things", "!delete_things")
		} else {
			apitest.Expect(t, deleted, 204)
			apitest.Expect(t, session, 200, "list_things", "delete_things")
		}
	}
}
