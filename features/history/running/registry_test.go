package running

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/past"
)

func newRegistry(t *testing.T, o Options) *Registry {
	t.Helper()
	o.Timeout, o.Now = 10*time.Minute, time.Now
	r, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAQueryEndsAtItsTimeLimit(t *testing.T) {
	for _, c := range []struct {
		asked, limit time.Duration
		admitted     bool
		advice       string
	}{
		{0, 10 * time.Minute, true, "limit of 10m; choose a shorter time range"},
		{time.Hour, 10 * time.Minute, true, "raise history.query_timeout"},
		{time.Minute, time.Minute, true, "raise the query's timeout, up to 10m"},
		{time.Minute, time.Minute, false, "other queries keep the node busy"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, e := newRegistry(t, Options{}).Add(t.Context(), &pastsql.Task{Timeout: c.asked})
			defer e.Close()
			if c.admitted {
				e.Admitted()
			}
			<-ctx.Done()
			if err := Stopped(ctx); !errors.Is(err, rest.ErrQueryTimeout) || !strings.Contains(err.Error(), c.advice) || time.Since(began) != c.limit {
				t.Errorf("%+v ends after %v with %v", c, time.Since(began), err)
			}
		})
	}
}

func TestTheDownloadOfAFinishedQueryHasNoTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(t, Options{})
		ctx, e := r.Add(t.Context(), &pastsql.Task{})
		e.Admitted()
		if e.Finish(); !pause.For(ctx, time.Hour) || len(r.own().Queries) > 0 {
			t.Errorf("the context has ended with %v, and the list is %+v", context.Cause(ctx), r.own())
		}
		if e.Close(); ctx.Err() == nil || Stopped(ctx) != nil {
			t.Errorf("the context has the cause %v", context.Cause(ctx))
		}
		for _, state := range []string{Waiting, Running} {
			if n := testutil.ToFloat64(r.active.WithLabelValues(state)); n != 0 {
				t.Errorf("%v queries count as %s", n, state)
			}
		}
	})
}

func TestTheListIsBoundedAndBeginsWithTheRunningQueries(t *testing.T) {
	r := newRegistry(t, Options{})
	for range maxListed + 4 {
		_, e := r.Add(t.Context(), &pastsql.Task{})
		defer e.Close()
	}
	_, e := r.Add(t.Context(), &pastsql.Task{Text: "x" + strings.Repeat("é", maxText)})
	defer e.Close()
	e.Admitted()
	e.Report(past.Progress{Read: 1, Total: 4})
	list := r.own()
	if q := list.Queries[0]; len(list.Queries) != maxListed || list.Omitted != 5 || q.Done != 0.25 || !q.TextTruncated || len(q.Text) != maxText-1 || !utf8.ValidString(q.Text) {
		t.Errorf("the list has %d queries, omits %d, and begins with %+v", len(list.Queries), list.Omitted, q)
	}
}

// otherNodes has one node that answers, and the names of those that do not.
type otherNodes struct {
	*Registry
	missing []string
}

func (o *otherNodes) CollectReports(_ context.Context, request []byte) ([][]byte, []string) {
	answer, _ := o.Calls().Answer(request)
	return [][]byte{answer}, o.missing
}

func TestAnAdminListsAndCancelsTheQueriesOfAllNodes(t *testing.T) {
	var audited []device.SettingChange
	var auditErr error
	other := &otherNodes{Registry: newRegistry(t, Options{Node: "b"})}
	own := newRegistry(t, Options{Node: "a", Peers: other, Audit: func(_ context.Context, changes ...device.SettingChange) error {
		audited = append(audited, changes...)
		return auditErr
	}})
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(*api.Admin) []rest.Route { return own.Routes() },
	})
	if err != nil {
		t.Fatal(err)
	}
	client := apitest.NewAdminClient(t, admin)
	apitest.Expect(t, client.Call("GET", "/api/v1/sql/queries", ""), 200, `{"queries":[]}`)

	here, waiting := own.Add(t.Context(), &pastsql.Task{User: users.User{Name: "ana"}, Origin: "api", Text: "SELECT 1"})
	defer waiting.Close()
	there, running := other.Add(t.Context(), &pastsql.Task{User: users.User{Name: "bob"}, Origin: "dashboard", Client: "plant", Text: "SELECT 2"})
	defer running.Close()
	running.Admitted()
	other.missing = []string{"c"}
	var list List
	w := apitest.Expect(t, client.Call("GET", "/api/v1/sql/queries", ""), 200, `"client":"plant"`, `"missingNodes":["c"]`)
	if err := json.Unmarshal(w.Body.Bytes(), &list); err != nil || len(list.Queries) != 2 || list.Queries[0].Node != "b" || list.Queries[1].State != Waiting {
		t.Fatalf("the list is %s (%v)", w.Body, err)
	}

	apitest.Expect(t, client.Call("DELETE", "/api/v1/sql/queries/"+list.Queries[0].ID, ""), 200, "SELECT 2")
	if !errors.Is(Stopped(there), rest.ErrQueryCanceled) || here.Err() != nil || len(audited) != 1 || !strings.Contains(audited[0].Object, "user=bob node=b") {
		t.Errorf("the queries have ended with %v and %v, and the audit trail has %+v", Stopped(there), here.Err(), audited)
	}
	running.Close()
	apitest.Expect(t, client.Call("DELETE", "/api/v1/sql/queries/"+list.Queries[0].ID, ""), 503, "did not respond", ": c;")
	other.missing = nil
	apitest.Expect(t, client.Call("DELETE", "/api/v1/sql/queries/"+list.Queries[0].ID, ""), 404, "may have ended")

	auditErr = errors.New("the disk is full")
	apitest.Expect(t, client.Call("DELETE", "/api/v1/sql/queries/"+list.Queries[1].ID, ""), 503, "was canceled, but")
	if Stopped(here) == nil {
		t.Error("a query cannot be canceled while the log takes no writes")
	}
	if _, err := own.Calls().Answer([]byte(`{"pools":true}`)); !errors.Is(err, nodecall.ErrUnknown) {
		t.Error("the registry has answered the request of another feature")
	}
}
