package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// startQueryNode returns a node with all features, and the service that a further feature gets.
func startQueryNode(t *testing.T, c *config.Config) (historyNode, pastsql.Service) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	opened := make(chan pastsql.Service, 1)
	last := hub.Feature{Name: "analyst", Open: func(p *hub.Parts) (*hub.Hooks, error) {
		opened <- p.Past
		return &hub.Hooks{}, nil
	}}
	n := &wiretest.Client{Keys: hubtest.Keys(t), Node: wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		return hub.Serve(ctx, hub.Options{Config: c, Features: append(features.All(features.Options{}), last), Ready: ready})
	})}
	n.Owner = n.Policy("iothubowner")
	return historyNode{n}, <-opened
}

func TestQueriesAndTwinsWorkThroughEveryNodeOfACluster(t *testing.T) {
	t.Parallel()
	address := logtest.Serve(t, logtest.Options{}).Addr()
	start := func(name string) (historyNode, pastsql.Service) {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen, c.History.QueryTimeout = name, "127.0.0.1:0", config.Duration(time.Hour)
		return startQueryNode(t, c)
	}
	a, service := start("a")
	b, _ := start("b")
	ana := users.User{Name: "ana", Role: users.Viewer}
	ctx, place, err := service.Start(t.Context(), pastsql.Task{User: ana, Origin: "test", Text: "SELECT 1"})
	if err != nil {
		t.Fatal(err)
	}
	defer place.Release()
	var list running.List
	hubtest.Eventually(t, "the other node's query", func() bool {
		list = wiretest.AnswerOf[running.List](b.Node, "GET", "/sql/queries", "")
		return len(list.Queries) == 1
	})
	if q := list.Queries[0]; q.Node != "a" || q.User != "ana" || q.Text != "SELECT 1" || q.TimeoutMs != time.Hour.Milliseconds() {
		t.Errorf("the query is listed as %+v", q)
	}
	b.Must("DELETE", "/sql/queries/"+list.Queries[0].ID, "")
	if trail := a.Must("GET", "/audit", ""); !errors.Is(context.Cause(ctx), rest.ErrQueryCanceled) || !strings.Contains(trail, list.Queries[0].ID+" user=ana node=a") {
		t.Errorf("the query has ended with %v, and the audit trail is %s", context.Cause(ctx), trail)
	}

	for i := range 8 {
		a.Device(fmt.Sprint("d", i))
	}
	a.Must("PUT", "/devices/d1/modules/m", "{}")
	a.Must("PATCH", "/twins/d1", `{"tags":{"site":"rome"},"properties":{"desired":{"pace":5}}}`)
	type rows struct{ Rows []map[string]any }
	for _, n := range []historyNode{a, b} {
		var got rows
		hubtest.Eventually(t, "the twins with their latest values", func() bool {
			a.Message("d1", `{"temperature":21.5}`)
			got = wiretest.AnswerOf[rows](n.Node, "POST", "/sql", `{"query":"SELECT deviceId FROM [$twins] WHERE latest.temperature > 21 AND tags.site = 'rome'"}`)
			return len(got.Rows) == 1
		})
		got = wiretest.AnswerOf[rows](n.Node, "POST", "/sql", `{"query":"SELECT * FROM [$twins] ORDER BY deviceId"}`)
		if len(got.Rows) != 8 {
			t.Fatalf("the table has the rows %v", got.Rows)
		}
		for name, value := range wiretest.AnswerOf[map[string]any](n.Node, "GET", "/twins/d1", "") {
			if name != "lastActivityTime" && !reflect.DeepEqual(got.Rows[1][name], value) {
				t.Errorf("%s is %v in the table, and %v in the twin", name, got.Rows[1][name], value)
			}
		}
		if text := strings.ToLower(string(rest.Marshal(got))); strings.Contains(text, "key") {
			t.Errorf("the table has keys: %s", text)
		}
	}

	a.Must("PUT", "/topics/twins", "")
	sources, err := service.Sources(t.Context(), ana)
	if has, _ := service.HasTopic(t.Context(), ana, "twins"); err != nil || !has || !slices.Contains(sources, "twins") || slices.Contains(sources, "gemello.device-log") {
		t.Errorf("the sources are %v (%v)", sources, err)
	}
}

func TestARefreshReadsNoFileOfTheHistoryAgain(t *testing.T) {
	n, service := startQueryNode(t, historyConfig(t))
	n.awaitEdits()
	n.Device("d")
	n.send(0, 3)
	var readings []string
	for hour := 1; hour <= 31*24; hour += 3 {
		at := time.Now().Add(-time.Duration(hour) * time.Hour).UTC().Format(time.RFC3339)
		readings = append(readings, fmt.Sprintf(`{"deviceId":"d","time":%q,"body":{"n":%d}}`, at, hour))
	}
	n.Must("POST", "/history/import", `{"name":"old.csv","readings":[`+strings.Join(readings, ",")+"]}")
	n.flush()
	q, err := past.Compile("SELECT COUNT(*) AS messages, SUM(n) AS total FROM devices", past.CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	run := func(measured bool, memo *past.Memo) (row json.RawMessage, records int64) {
		ctx, place, err := service.Start(t.Context(), pastsql.Task{User: users.User{Name: "vic", Role: users.Viewer}})
		if err != nil {
			t.Fatal(err)
		}
		defer place.Release()
		now := service.Now()
		if memo != nil {
			memo.Settled = now.Add(-30 * time.Second).UnixMilli()
		}
		month := pastsql.Range{Span: windows.SpanOfMillis(now.Add(-30*24*time.Hour).UnixMilli(), now.UnixMilli()+1), Measured: measured}
		stats, err := place.Run(ctx, q, pastsql.Request{Range: month, Memo: memo, Row: func(r []byte) error {
			row = slices.Clone(r)
			return nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		return row, stats.Records
	}
	// A range by measurement reads its first day again, and an hour or a day may end during the test.
	const perDay, sent = 8, 7
	for measured, most := range map[bool]int64{false: 2*perDay + sent, true: 2*perDay + 2*sent} {
		memo := &past.Memo{MaxBytes: 1 << 20}
		run(measured, memo)
		n.send(3, 5)
		got, read := run(measured, memo)
		if want, all := run(measured, nil); string(got) != string(want) || read > most || all < 30*perDay {
			t.Errorf("measured %t: the refresh gives %s from %d records, and a fresh run %s from %d", measured, got, read, want, all)
		}
	}
}
