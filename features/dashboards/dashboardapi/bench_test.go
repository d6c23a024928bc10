package dashboardapi

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/panels"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/internal/users"
)

// bench is an admin API with the routes, over a past in memory.
type bench struct {
	*apitest.AdminClient
	past     dashboardtest.Past
	settings dashboardtest.Settings
	groups   apitest.ListedGroups
	fleet    []string // the devices that a lookup of IDs finds
	// A device query returns its own text, after it has received from hold if that is set.
	hold          chan struct{}
	deviceQueries atomic.Int64
	logIsDown     atomic.Bool
	accounts      apitest.MemoryUsers
}

func newBench(t *testing.T, wait time.Duration) *bench {
	t.Helper()
	b := &bench{}
	cache, err := results.New(results.Options{MaxBytes: 1 << 20, QuickLimit: time.Hour, LogOutage: b.logOutage, Now: b.past.Now, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cache.Close)
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: dashboardtest.Hub, Users: &b.accounts,
		Routes: func(*api.Admin) []rest.Route {
			return Routes(Options{
				Catalog: catalog.New(&b.settings, b.past.Now), Results: cache, Sources: panels.Sources{Past: &b.past, Fleet: b, Groups: &b.groups},
				Hub: dashboardtest.Hub, AlarmTopic: func() string { return "alarm-events" }, Now: b.past.Now, Wait: wait,
				Users: b.everybody,
			})
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	b.AdminClient = apitest.NewAdminClient(t, admin)
	return b
}

func (b *bench) everybody() (all []users.User) {
	for _, account := range b.accounts.Users().All() {
		all = append(all, account.User)
	}
	return all
}

func (b *bench) logOutage() error {
	if b.logIsDown.Load() {
		return fmt.Errorf("the log is down%.0w", device.ErrUnavailable)
	}
	return nil
}

func (b *bench) Query(ctx context.Context, q *query.Query, _ query.Cursor, _ int) (query.Page, error) {
	if in, ok := q.Where.(*query.In); ok {
		var page query.Page
		for _, id := range b.fleet {
			if slices.ContainsFunc(in.List, func(v query.Value) bool { return reflect.DeepEqual(v, query.OfString(id)) }) {
				page.Rows = append(page.Rows, rest.Marshal(map[string]string{"deviceId": id}))
			}
		}
		return page, nil
	}
	b.deviceQueries.Add(1)
	if b.hold != nil {
		select {
		case <-b.hold:
		case <-ctx.Done():
		}
	}
	return query.Page{Rows: [][]byte{rest.Marshal(map[string]string{"deviceId": q.String()})}}, nil
}

func (b *bench) create(name, dashboard string) {
	b.T.Helper()
	apitest.Expect(b.T, b.Call("PUT", "/api/v1/dashboards/"+name, dashboard), 201)
}

type item struct {
	ID, Version string
	Value       any
	Running     bool
	Result      json.RawMessage
}

type data struct {
	ETag              string
	RefreshMs         int64
	Variables, Panels []item
}

// known returns the request of a page that has all results.
func (d *data) known() string {
	versions := []string{}
	for _, i := range append(d.Variables, d.Panels...) {
		versions = append(versions, i.Version)
	}
	return string(rest.Marshal(map[string]any{"known": versions}))
}

func (b *bench) data(secret, name, request string) (d data) {
	b.T.Helper()
	if err := json.Unmarshal(apitest.Expect(b.T, b.As(secret, "POST", "dashboards/"+name+"/data", request), 200).Body.Bytes(), &d); err != nil {
		b.T.Fatal(err)
	}
	return d
}
