package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

const typedMessage = `{"day":"2025-10-25","at":"2025-10-25T08:00:00","serial":8000000000000000001,"n":21}`

// wantPostgres checks the response to a query in PostgreSQL's dialect, with further members of the request.
func (n historyNode) wantPostgres(secret, query, members, want string) {
	n.T.Helper()
	n.wantRefusal(secret, "POST", "/sql", fmt.Sprintf(`{"dialect":"postgres","query":%q%s}`, query, members), http.StatusOK, want)
}

func TestTablesFollowTheHistoryAndTheGroup(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startHistoryNode(t, c, hub.Options{})
	want := func(secret, fields string) {
		t.Helper()
		n.wantPostgres(secret, "SELECT * FROM devices LIMIT 1", "", `"columns":["time","deviceId"`+fields+"]")
	}
	n.awaitEdits()
	n.Device("d")
	n.Device("e")
	limited := wiretest.AnswerOf[struct{ Secret string }](n.Node, "POST", "/users", `{"name":"mia","role":"viewer","devices":"deviceId = 'e'"}`).Secret
	want(n.Secret, "")
	n.Message("e", `{"mine":1,"list":[]}`)
	n.Message("e", `{"mine":2}`)
	n.send(0, 2)
	for range 2 {
		want(n.Secret, `,"list","mine","n"`)
		want(limited, `,"list","mine"`)
		n.flush()
	}
	n.Must("PATCH", "/twins/d", `{"tags":{"hidden":1}}`)
	n.Must("PATCH", "/twins/e", `{"tags":{"area":1}}`)
	n.wantPostgres(limited, "SELECT * FROM twins", "", `"latest","area","latest_mine"]`)
	n.wantImport(0, 2, 2)
	want(n.Secret, `,"list","mine","n","old"`)
	want(limited, `,"list","mine"`)
	const mine = `{"name":"mine","quoted":"mine","type":"double precision"}`
	n.wantRefusal(limited, "GET", "/sql/tables/devices", "", http.StatusOK, mine+"]")
	n.wantRefusal(n.Secret, "GET", "/sql/tables/devices", "", http.StatusOK, `"old"`)
	n.Must("DELETE", "/devices/d/history", "")
	want(n.Secret, `,"list","mine"`)
	n.Stop()

	c.History.Location = config.HistoryOff
	n = startHistoryNode(t, c, hub.Options{})
	want(n.Secret, `,"list","mine"`)
}

func TestTheAdminAPISpeaksPostgreSQLsDialect(t *testing.T) {
	t.Parallel()
	n := startHistoryNode(t, historyConfig(t), hub.Options{})
	n.awaitEdits()
	n.Device("d")
	n.Message("d", typedMessage)
	n.wantImport(0, 2, 2)
	const typed = "SELECT day, at, serial, n / 10 AS n, interval '30 hours' AS n, at::timestamptz AS instant FROM devices WHERE n > 0;"
	const zone = `,"timeZone":"America/New_York"`
	n.wantPostgres(n.Secret, typed, zone, `{"day":"2025-10-25","at":"2025-10-25 08:00:00","serial":8000000000000000001,"n":2.1,"n_2":"30:00:00","instant":"2025-10-25T12:00:00.0000000Z"}`)
	n.wantPostgres(n.Secret, typed, zone+`,"format":"csv"`, "2025-10-25,2025-10-25 08:00:00,8000000000000000001,2.1,30:00:00,2025-10-25T12:00:00")
	n.wantPostgres(n.Secret, "SELECT ARRAY[day] AS days FROM devices WHERE n > 0", "", `{"days":["2025-10-25"]}`)
	n.wantRefusal(n.Secret, "POST", "/sql", `{"dialect":"postgres","query":"SELECT $1"}`, http.StatusBadRequest, "only on the PostgreSQL port")
	const count = "SELECT count(*) FROM devices"
	n.wantPostgres(n.Secret, count, "", `"warnings":[],"rows":[`+"\n"+`{"count":3}`)
	n.wantPostgres(n.Secret, count, `,"from":"1h"`, `{"count":1}`)
	n.wantPostgres(n.Secret, count, `,"to":"1h"`, `{"count":2}`)
	const gaps = "SELECT count(*) FROM (SELECT time_bucket_gapfill('1 hour', time) FROM devices WHERE n < 0 AND time > '2020-01-01' GROUP BY 1) g"
	n.wantPostgres(n.Secret, gaps, `,"from":"2025-01-01T00:00:00Z","to":"2025-01-01T03:00:00Z"`, `{"count":3}`)
	n.wantRefusal(n.Secret, "POST", "/sql", `{"dialect":"postgres","query":"`+gaps+`"}`, http.StatusBadRequest, "start and finish")
	for members, want := range map[string]string{
		`"dialect":"mysql"`:                               "is not a dialect",
		`"timeZone":"UTC"`:                                "needs the dialect postgres",
		`"dialect":"postgres","timeZone":"Mars"`:          "is not a time zone",
		`"dialect":"postgres","by":"arrival"`:             "goes by the time of measurement",
		`"dialect":"postgres","payload":{"format":"csv"}`: "reads only JSON",
	} {
		n.wantRefusal(n.Secret, "POST", "/sql", `{"query":"SELECT 1",`+members+"}", http.StatusBadRequest, want)
	}
}

func TestPanelsSpeakPostgreSQLsDialect(t *testing.T) {
	t.Parallel()
	n := startHistoryNode(t, historyConfig(t), hub.Options{})
	n.Device("d")
	n.Message("d", typedMessage)
	cases := []struct{ kind, dialect, query, want string }{
		{"table", "gemello", "SELECT n / 10 AS x FROM devices", `{"x":2}`},
		{"table", "postgres", "SELECT n / 10 AS x FROM devices", `{"x":2.1}`},
		{"table", "postgres", "SELECT serial, status FROM (SELECT * FROM devices) d JOIN twins USING (deviceId) WHERE day = @day", `{"serial":"8000000000000000001","status":"enabled"}`},
		{"table", "postgres", "SELECT n AS recent FROM devices WHERE time > now() - interval '1 day'", `{"recent":21}`},
		{"table", "postgres", "SELECT count(*) >= 60 AS filled FROM (SELECT time_bucket_gapfill('1 minute', time) FROM devices GROUP BY 1) g", `{"filled":true}`},
		{"number", "postgres", "SELECT interval '90 minutes' AS x", `{"x":"01:30:00"}`},
		{"gauge", "postgres", "SELECT interval '90 minutes' AS x", `{"x":5400`},
		{"columns", "postgres", "SELECT day, sum(n) FROM devices WHERE deviceId = @device GROUP BY 1", `"times":[1761364800000]`},
		{"timeseries", "postgres", "SELECT time_bucket(@bucket * interval '1 second', time), deviceId, avg(n) FROM devices GROUP BY 1, 2 ORDER BY 1", `[{"name":"d","values":[21]}],"bucketMs":15000`},
	}
	var panels []string
	for _, c := range cases {
		panels = append(panels, fmt.Sprintf(`{"kind":%q,"dialect":%q,"sql":%q}`, c.kind, c.dialect, c.query))
	}
	dashboard := `{"timeZone":"America/New_York","panels":[` + strings.Join(panels, ",") + `],
		"variables":[{"name":"device"},{"name":"day","required":true,"dialect":"postgres","sql":"SELECT DISTINCT day FROM devices"}]}`
	hubtest.Eventually(t, "the gate of dialects", func() bool {
		status, _ := n.Admin("PUT", "/dashboards/d", dashboard)
		return status != http.StatusServiceUnavailable
	})
	n.Must("PUT", "/dashboards/d", dashboard)
	var data string
	hubtest.Eventually(t, "the results", func() bool {
		data = n.Must("POST", "/dashboards/d/data", "{}")
		return !strings.Contains(data, `"running":true`)
	})
	for _, c := range cases {
		if !strings.Contains(data, c.want) {
			t.Errorf("%s does not give %s: %s", c.query, c.want, data)
		}
	}
}
