package statusapi

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

type fixedHistory struct{ merges []bool }

func (*fixedHistory) Status(context.Context) Status {
	at := time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)
	return Status{
		Enabled: true, Location: "/PATH", Node: "a",
		Sources:  []Source{{Source: "devices", Keep: "30d", From: at, To: at, Gaps: []Gap{{at, at}}, Unknown: true}},
		Problems: []Problem{{Code: Failing, Source: "devices", Message: "waiting", Detail: "cannot write to /PATH", Next: "repair"}},
	}
}

func (h *fixedHistory) Flush(_ context.Context, merge bool) error {
	h.merges = append(h.merges, merge)
	return nil
}

func TestOnlyAdminsSeePathsAndFlush(t *testing.T) {
	h := &fixedHistory{}
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(a *api.Admin) []rest.Route { return Routes(h, a.Endless) },
	})
	if err != nil {
		t.Fatal(err)
	}
	c := apitest.NewAdminClient(t, admin)
	viewer, limited := c.CreateUser("vera", users.Viewer), c.CreateUser("lina", users.Viewer, "t")
	for _, call := range []struct {
		secret, method, path string
		status, paths        int
	}{
		{apitest.Token, "GET", "history", http.StatusOK, 2},
		{viewer, "GET", "history", http.StatusOK, 0},
		{limited, "GET", "history", http.StatusForbidden, 0},
		{viewer, "POST", "history/flush", http.StatusForbidden, 0},
		{apitest.Token, "POST", "history/flush?merge=yes", http.StatusBadRequest, 0},
		{apitest.Token, "POST", "history/flush", http.StatusOK, 2},
		{apitest.Token, "POST", "history/flush?merge=true", http.StatusOK, 2},
	} {
		if w := c.As(call.secret, call.method, call.path, ""); w.Code != call.status || strings.Count(w.Body.String(), "/PATH") != call.paths {
			t.Errorf("%s %s: %d %s", call.method, call.path, w.Code, w.Body)
		}
	}
	if len(h.merges) != 2 || h.merges[0] || !h.merges[1] {
		t.Errorf("the flushes have merged: %v", h.merges)
	}
}
