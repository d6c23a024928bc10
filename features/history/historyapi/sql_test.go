package historyapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

const hottest = "SELECT TOP 10 deviceId, MAX(t) AS hottest, COUNT(*) AS n FROM devices GROUP BY deviceId ORDER BY hottest DESC"

func fleet() memoryPart {
	return memoryPart{rows: []history.Row{
		message("a", 100_000, `{"t":99}`), message("a", 30, `{"t":20.5}`), message("b", 20, `{"t":31.5,"door":"open"}`), message("a", 10, `{"t":22.5}`),
	}}
}

// request returns the body for a query. more is empty, or has further members after a comma.
func request(query, more string) string {
	return fmt.Sprintf(`{"query":%s%s}`, rest.Marshal(query), more)
}

func (b *bench) sql(query, more string, header ...string) *httptest.ResponseRecorder {
	b.T.Helper()
	return b.Call("POST", "/api/v1/sql", request(query, more), header...)
}

type answer struct {
	Summary
	Rows     []json.RawMessage
	Warnings []warning.Coded
}

func (b *bench) answer(query, more string) (a answer) {
	b.T.Helper()
	if err := json.Unmarshal(apitest.Expect(b.T, b.sql(query, more), 200).Body.Bytes(), &a); err != nil {
		b.T.Fatal(err)
	}
	return a
}

func (b *bench) counted(result string) float64 {
	return testutil.ToFloat64(b.service.metrics.queries.WithLabelValues(result))
}

func TestAResultInEachFormat(t *testing.T) {
	b := newBench(t, fleet())
	b.warnings = []warning.Coded{{Code: history.Gap, Message: "a gap"}}
	const (
		first, second = `{"deviceId":"b","hottest":31.5,"n":1}`, `{"deviceId":"a","hottest":22.5,"n":2}`
		warnings      = `[{"code":"gap","message":"a gap"}]`
		asCSV         = "\ufeffdeviceId,hottest,n\r\nb,31.5,1\r\na,22.5,2\r\n"
		asJSON        = `{"columns":["deviceId","hottest","n"],"from":"2030-01-01T12:00:00.000Z","to":"2030-01-02T12:00:00.000Z","truncated":false,` +
			`"rowsScanned":3,"elapsedMs":0,"canBePipeline":false,"warnings":` + warnings + `,"rows":[` + "\n" + first + ",\n" + second + "]}\n"
	)
	for _, c := range []struct{ more, accept, want string }{
		{"", "*/*", asJSON},
		{`,"from":1893499200000,"to":"1893585600000"`, "application/json;q=0.9,text/plain", asJSON}, // as Grafana sends it
		{"", "text/csv; charset=utf-8", asCSV},
		{`,"format":"csv"`, "application/json", asCSV},
		{`,"format":"jsonl"`, "", first + "\n" + second + "\n"},
	} {
		if w := b.sql(hottest, c.more, "Accept", c.accept); w.Body.String() != c.want || apitest.Header(w, export.HeaderWarnings) != warnings {
			t.Errorf("%+v: status %d, header %v\n%s", c, w.Code, w.Header(), w.Body)
		}
	}

	w := apitest.Expect(t, b.sql(hottest, `,"format":"parquet"`), 200)
	file, err := parquet.OpenFile(bytes.NewReader(w.Body.Bytes()), int64(w.Body.Len()))
	if err != nil || file.NumRows() != 2 || !strings.Contains(file.Schema().String(), "int64 n") {
		t.Errorf("the Parquet file is %v (%v)", file, err)
	}

	var lines bytes.Buffer
	status, err := export.ReadFrames(b.sql(hottest, `,"format":"jsonl"`, "Accept", export.FramesType).Body, &lines, func(float64) {})
	if err != nil || lines.String() != first+"\n"+second+"\n" || status.Rows != 2 || len(status.Warnings) != 1 {
		t.Errorf("the frames have %q and %+v (%v)", &lines, status, err)
	}
	if err := b.CheckSchema("ExportStatus", string(rest.Marshal(status))); err != nil || status.Summary == nil {
		t.Errorf("the last frame is %+v (%v)", status, err)
	}
	if b.counted("ok") != 7 {
		t.Errorf("%v successful queries were counted", b.counted("ok"))
	}
}

func TestTheSummaryDescribesTheRows(t *testing.T) {
	b := newBench(t, fleet())
	if a := b.answer("SELECT * FROM devices", ""); !slices.Contains(a.Columns, "t") || !slices.Contains(a.Columns, "door") || len(a.Rows) != 3 {
		t.Errorf("SELECT *: %+v", a)
	}
	if a := b.answer("SELECT t FROM devices WHERE t > 100", ""); !slices.Equal(a.Columns, []string{"t"}) || a.Rows == nil || a.Warnings == nil {
		t.Errorf("no rows: %+v", a)
	}
	for limit, cut := range map[int]bool{1: true, 2: false} {
		if a := b.answer(hottest, fmt.Sprint(`,"limit":`, limit)); a.Truncated != cut || len(a.Rows) != limit {
			t.Errorf("limit %d: %+v", limit, a)
		}
	}
	if w := b.sql(hottest, `,"limit":1,"format":"csv"`); !strings.Contains(apitest.Header(w, export.HeaderWarnings), `"truncated"`) {
		t.Errorf("a CSV file that is cut has the header %v", w.Header())
	}
	if a := b.answer("SELECT deviceId, AVG(t) AS mean FROM devices GROUP BY deviceId, TumblingWindow(hour, 1)", ""); !a.CanBePipeline {
		t.Errorf("a query with a window: %+v", a)
	}
}

func TestBadQueriesAreRefused(t *testing.T) {
	b := newBench(t, fleet())
	apitest.Expect(t, b.sql("SELECT t\nFROM devices WHERE t >", ""), 400, `"line":2`, `"column":`)
	apitest.Expect(t, b.sql("SELECT * FROM missing", ""), 404, "missing", "did you mean")
	apitest.Expect(t, b.sql("SELECT * FROM device", ""), 404, "did you mean", "devices")
	apitest.Expect(t, b.sql("SELECT * FROM [a b]", ""), 400, "invalid topic name")
	for _, more := range []string{`,"from":"noon"`, `,"from":1893585580`, `,"to":true`, `,"from":"1h","to":"2h"`, `,"format":"xml"`, `,"limit":-1`, `,"limit":"1"`, `,"query":" "`} {
		apitest.WantAdminError(t, b.sql(hottest, more), 400, "ArgumentInvalid")
	}
	apitest.WantAdminError(t, b.sql(strings.Repeat(" ", maxSQLBody), ""), 413, "MessageTooLarge")
	if b.counted("invalid") != 13 {
		t.Errorf("%v invalid queries were counted", b.counted("invalid"))
	}
}

func TestAQueryReadsOnlyWhatItsUserMayRead(t *testing.T) {
	b := newBench(t, fleet())
	for _, topic := range []string{"temp", "alarms", "gemello.events", "gemello.twins", "gemello.device-log", "gemello.settings", "gemello.state"} {
		b.sources[topic] = []memoryPart{fleet()}
	}
	secrets := []string{b.CreateUser("lim", users.Viewer, "temp*", "dev*"), b.CreateUser("vic", users.Viewer), apitest.Token}
	const limited, viewer, nobody = 0, 1, 3
	const on = " b ON a.t = b.t AND DATEDIFF(second, a, b) BETWEEN 0 AND 1"
	for query, lowest := range map[string]int{
		"SELECT t FROM temp":                                                           limited,
		"SELECT t FROM devices":                                                        viewer,
		"SELECT t FROM alarms":                                                         viewer,
		"SELECT t FROM [gemello.events]":                                               viewer,
		"SELECT t FROM [gemello.twins]":                                                viewer,
		"WITH temp AS (SELECT t FROM alarms) SELECT t FROM temp":                       viewer,
		"SELECT t FROM temp UNION SELECT t FROM alarms":                                viewer,
		"SELECT a.t FROM temp a JOIN devices" + on:                                     viewer,
		"SELECT $twin.tags.site AS site FROM devices":                                  viewer,
		"SELECT t FROM [gemello.device-log]":                                           nobody,
		"SELECT t FROM [gemello.settings]":                                             nobody,
		"WITH s AS (SELECT t FROM [gemello.state]) SELECT a.t FROM temp a JOIN s" + on: nobody,
	} {
		for level, secret := range secrets {
			want := http.StatusOK
			if level < lowest {
				want = http.StatusForbidden
			}
			if w := b.As(secret, "POST", "sql", request(query, "")); w.Code != want {
				t.Errorf("%s at level %d: status %d, want %d: %s", query, level, w.Code, want, w.Body)
			}
		}
	}
	apitest.WantAdminError(t, b.As(secrets[limited], "POST", "sql", request("SELECT t FROM missing", "")), 403, "Forbidden")
	apitest.Expect(t, b.As(secrets[limited], "POST", "sql", request("SELECT t FROM temp UNION SELECT t FROM temp2", ""), "Accept", export.FramesType), 404, "temp2", "!alarms")
	apitest.WantAdminError(t, b.As(secrets[limited], "GET", "devices/a/history", ""), 403, "Forbidden")
}

func TestAQuerySeesTheCurrentTwin(t *testing.T) {
	b := newBench(t, fleet())
	b.devices.docs = []device.Document{document("a", `{"site":"rome"}`)}
	a := b.answer("SELECT deviceId, $twin.properties.desired.site AS site FROM devices WHERE t > 22 ORDER BY deviceId", "")
	if got := string(rest.Marshal(a.Rows)); got != `[{"deviceId":"a","site":"rome"},{"deviceId":"b","site":null}]` {
		t.Error(got)
	}
}

func TestAPlainClientGetsTheWholeResultOrAnError(t *testing.T) {
	const all, count = "SELECT n, padding FROM devices", 5000 // more than a spool keeps in memory
	b := newBench(t, memoryPart{rows: readings("d", count, 100)}, damagedPart("day/lost.parquet", message("d", 50, `{}`)))
	for _, format := range []string{"json", "jsonl", "csv", "parquet"} {
		apitest.Expect(t, b.sql(all, `,"format":"`+format+`"`), 500, "HistoryFileDamaged", "day/lost.parquet")
	}
	a := b.answer(all, `,"skipDamaged":true`)
	if len(a.Rows) != count || len(a.Warnings) != 1 || !strings.Contains(a.Warnings[0].Message, "day/lost.parquet") {
		t.Errorf("%d rows, and the warnings %v", len(a.Rows), a.Warnings)
	}

	b.free.Store(0)
	apitest.Expect(t, b.sql(all, `,"skipDamaged":true`), 400, "QueryTooLarge", "--format jsonl")
	apitest.Expect(t, b.sql("SELECT COUNT(*) AS n FROM devices", `,"skipDamaged":true`), 200, fmt.Sprint(count))
	w := b.sql(all, `,"skipDamaged":true,"format":"jsonl"`, "Accept", export.FramesType)
	if status, err := export.ReadFrames(w.Body, new(bytes.Buffer), func(float64) {}); err != nil || status.Rows != count {
		t.Errorf("JSON lines in frames need no disk, but gave %+v, %v", status, err)
	}
}

func TestALocationThatIsDownIsNotCalledDamaged(t *testing.T) {
	part := fleet()
	part.before = func(context.Context) error {
		return &history.FileError{Name: "s3://bucket/day.parquet", Err: errors.New("connection refused")}
	}
	b := newBench(t, part)
	for _, w := range []*httptest.ResponseRecorder{b.sql(hottest, ""), b.Call("GET", "/api/v1/devices/a/history", "")} {
		apitest.Expect(t, w, 503, "s3://bucket/day.parquet", "try again", "!backup")
	}
}

// stalledPart reports the start of each scan, and then waits for the end of the query.
func stalledPart(started chan<- struct{}) memoryPart {
	p := fleet()
	p.before = func(ctx context.Context) error {
		select {
		case started <- struct{}{}:
		case <-ctx.Done():
		}
		<-ctx.Done()
		return ctx.Err()
	}
	return p
}

func TestAQueryEndsWithItsClientOrItsUser(t *testing.T) {
	started := make(chan struct{})
	b := newBench(t, stalledPart(started))
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	running.Go(func() { b.admin.Run(ctx) })
	secret, send := b.CreateUser("vic", users.Viewer), b.serve()

	client, leave := context.WithCancel(ctx)
	running.Go(func() { <-started; leave() })
	if _, _, err := send(client, secret, "POST", "sql", request(hottest, ""), ""); err == nil {
		t.Error("the canceled request has succeeded")
	}

	// The user has one place, so this query can start only after the first query has ended.
	running.Go(func() {
		select {
		case <-started:
			b.Call("DELETE", "/api/v1/users/vic", "")
		case <-ctx.Done():
		}
	})
	resp, content, err := send(ctx, secret, "POST", "sql", request(hottest, ""), "")
	if err != nil || resp.StatusCode != http.StatusUnauthorized || b.counted("canceled") != 2 {
		t.Errorf("the deleted user got %s (%v), and %v queries count as canceled", content, err, b.counted("canceled"))
	}
}
