package past

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// fleet returns one message per device and minute. The value n numbers the messages.
func fleet(devices, minutes int) (rows []history.Row) {
	for n := range devices * minutes {
		row := message(fmt.Sprintf("device-%d", n%devices), int64(n/devices)*60+1, fmt.Sprintf(`{"n":%d,"x":"%x"}`, n, uint64(n)*0x9e3779b97f4a7c15))
		row.Offset = int64(n)
		rows = append(rows, row)
	}
	return rows
}

func TestPayloadsAreReadAsPipelinesReadThem(t *testing.T) {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	if _, err := z.Write([]byte(`[{"v":1},{"v":2}]`)); err != nil || z.Close() != nil {
		t.Fatal(err)
	}
	var rows []history.Row
	for i, body := range []string{
		zipped.String(), "\xef\xbb\xbf{\"v\":3}\x00", "{\"v\":4}\n{\"v\":\n{\"v\":5}", `{"v":6,"pad":"` + strings.Repeat("x", largeEvent) + `"}`,
		"", `{"v":"seven"}`, "binary", "binary",
	} {
		rows = append(rows, message("d", int64(i), body))
	}
	got := runQuery(t, "SELECT CAST(v AS bigint) AS v FROM devices", Options{Reader: readerOf(rows, 3)})
	if got.text() != `{"v":1} {"v":2} {"v":3} {"v":4} {"v":5} {"v":6}` || !reflect.DeepEqual(got.stats, Stats{Records: 8, Rows: 6, BadRecords: 5}) || len(got.warnings) != 2 {
		t.Fatalf("%+v", got)
	}
	for i, want := range []string{`4 records could not be read, most often from "d" (example from "d" at 2026-01-01T00:00:0`, "use TRY_CAST"} {
		if w := got.warnings[i]; w.Code != BadRecords || !strings.Contains(w.Message, want) {
			t.Errorf("%+v lacks %q", w, want)
		}
	}
}

func TestFailuresOfEveryStepAreCounted(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT SUM(site) FROM devices":                                                                                "5 values that are not numbers",
		"SELECT t FROM devices TIMESTAMP BY codes":                                                                     "5 records",
		"SELECT t FROM devices ORDER BY CAST(site AS bigint)":                                                          "5 records",
		"SELECT CAST(site AS bigint) FROM devices GROUP BY site":                                                       "2 records",
		"SELECT SUM(site) FROM (SELECT site FROM devices GROUP BY site)":                                               "2 records",
		"SELECT SUM(site) FROM devices GROUP BY SessionWindow(hour, 1, 2)":                                             "5 records",
		"SELECT SUM(9223372036854775807) AS s FROM devices HAVING s > 0":                                               "1 record",
		"SELECT REPLICATE(site, 999999) AS a, REPLICATE(site, 999999) AS b, REPLICATE(site, 999999) AS c FROM devices": "5 records",
	} {
		if got := runQuery(t, query, Options{Reader: readerOf(readings(), 2)}); got.err != nil || len(got.warnings) != 1 || !strings.HasPrefix(got.warnings[0].Message, want) {
			t.Errorf("%s: %v, %v", query, got.warnings, got.err)
		}
	}
}

func TestMetadata(t *testing.T) {
	sent, record := message("d", 1, `{}`), message("k", 2, `{}`)
	sent.Module, sent.Partition, sent.Properties = []byte("m"), 3, history.AppendProperties(nil, history.BagProperties("%24.mid=7&unit=deg%20C"))
	record.Properties = history.AppendProperties(nil, maps.All(map[string]string{"unit": "K"}))
	reader := &historytest.Reader{Sources: map[string][][]history.Row{history.Devices: {{sent, message("e", 3, `{}`)}}, "t": {{record}}}}
	got := runQuery(t, `SELECT moduleId, PartitionId, IoTHub.MessageId, GetMetadataPropertyValue(devices, '[User].[unit]') AS u FROM devices
		UNION SELECT GetMetadataPropertyValue(t, 'User') AS u, GetMetadataPropertyValue(t, 'EventHub.PartitionKey') AS k FROM t`, Options{Reader: reader})
	if want := `{"moduleId":"m","PartitionId":3,"MessageId":"7","u":"deg C"} {"u":{"unit":"K"},"k":"k"} {"moduleId":null,"PartitionId":0,"MessageId":null,"u":null}`; got.text() != want {
		t.Errorf("%s, %v", got.text(), got.err)
	}
}

func TestTwinsAreLoadedOnce(t *testing.T) {
	var loads atomic.Int64
	o := Options{Reader: readerOf(fleet(3, 10), 4), Workers: 1, Twin: func(_ context.Context, sender device.Ref) ([]byte, error) {
		if loads.Add(1); sender.Device == "device-2" {
			return nil, nil
		}
		twin := device.NewTwin()
		if _, err := twin.Apply(&device.TwinChange{Body: []byte(`{"tags":{"site":"of ` + sender.Device + `"}}`)}, time.Unix(0, 0)); err != nil {
			return nil, err
		}
		return twin.MarshalBinary()
	}}
	const query = "SELECT $twin.tags.site, COUNT(*) FROM devices GROUP BY $twin.tags.site"
	if got := runQuery(t, query, o); got.text() != `{"site":null,"count":10} {"site":"of device-0","count":10} {"site":"of device-1","count":10}` || loads.Load() != 3 {
		t.Errorf("%s after %d loads: %v", got.text(), loads.Load(), got.err)
	}
	o.Twin = func(context.Context, device.Ref) ([]byte, error) { return nil, fs.ErrClosed }
	if got := runQuery(t, query, o); !errors.Is(got.err, fs.ErrClosed) {
		t.Errorf("%+v", got)
	}
}

// doubler stands in for the JavaScript engine, which takes long to compile.
type doubler struct{}

func (doubler) Check(*sql.UserFunction, time.Duration) error { return nil }

func (doubler) Run(c *sql.UserCall, _ time.Duration) (windows.Value, time.Duration, error) {
	if c.Args[0].IsNull() {
		return windows.Value{}, 0, &sql.Runaway{Reason: "ran too long"}
	}
	return windows.BigintOf(2 * c.Args[0].Bigint()), 0, nil
}

func TestFunctionsAndReferenceData(t *testing.T) {
	sites, err := sql.NewTable(`{"id":"y","name":"Yard"}` + "\n")
	if err != nil {
		t.Fatal(err)
	}
	run := func(text string) outcome {
		q, err := Compile(text, CompileOptions{Functions: map[string]string{"twice": "function main(x) { return 2 * x }"}, References: map[string]*sql.Table{"sites": sites}})
		if err != nil {
			t.Fatal(err)
		}
		return runCompiled(t.Context(), q, Options{Reader: readerOf(readings(), 2), Functions: doubler{}})
	}
	if got := run("SELECT s.name, udf.twice(SUM(udf.twice(d.t))) AS x FROM devices d JOIN sites s ON d.site = s.id GROUP BY s.name"); got.text() != `{"name":"Yard","x":220}` {
		t.Errorf("%+v", got)
	}
	if got := run("SELECT udf.twice(t) FROM devices"); got.err == nil || got.err.Error() != "the function udf.twice ran too long" {
		t.Errorf("%+v", got)
	}
}

func TestDamagedFiles(t *testing.T) {
	reader := readerOf(readings(), 1)
	damage := &history.FileError{Name: "a.parquet", Err: fs.ErrNotExist}
	reader.Damaged, reader.Warnings = map[int]error{1: damage, 2: damage}, []warning.Coded{{Code: history.Gap}}
	for query, want := range map[string]string{"SELECT COUNT(*) FROM devices": `{"count":3}`, "SELECT t FROM devices": `{"t":20} {"t":24} {"t":22.5}`} {
		if got := runQuery(t, query, Options{Reader: reader}); !errors.Is(got.err, damage) {
			t.Errorf("%s: %+v", query, got)
		}
		got := runQuery(t, query, Options{Reader: reader, SkipDamaged: true, Workers: 1})
		if w := got.warnings; got.err != nil || got.text() != want || len(w) != 2 || w[0].Code != history.Gap || w[1].Code != history.SkippedFile || !strings.Contains(w[1].Message, "a.parquet") {
			t.Errorf("%s: %+v", query, got)
		}
	}
}

func TestLimit(t *testing.T) {
	for _, c := range []struct {
		query     string
		limit     int64
		rows      int
		truncated bool
	}{
		{"SELECT t FROM devices", 4, 4, true},
		{"SELECT t FROM devices", 5, 5, false},
		{"SELECT TOP 2 t FROM devices ORDER BY t", 2, 2, false},
		{"SELECT TOP 3 t FROM devices ORDER BY t", 2, 2, true},
		{"SELECT site FROM devices GROUP BY site", 1, 1, true},
	} {
		got := runQuery(t, c.query, Options{Reader: readerOf(readings(), 5), Limit: c.limit})
		if got.err != nil || len(got.rows) != c.rows || got.stats.Truncated != c.truncated {
			t.Errorf("%s with the limit %d: %+v", c.query, c.limit, got)
		}
	}
}

func TestTopWithoutOrderStopsEarly(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT TOP 2 n FROM devices":                                         `{"n":0} {"n":1}`,
		"SELECT TOP 1 MAX(n) FROM devices GROUP BY TumblingWindow(minute, 1)": `{"max":19}`,
	} {
		reader := readerOf(fleet(20, 200), 200)
		if got := runQuery(t, query, Options{Reader: reader, Workers: 1}); got.text() != want || reader.Scans.Load() > 2 {
			t.Errorf("%s: %+v after %d scans", query, got, reader.Scans.Load())
		}
	}
}

func TestProgressGrowsToTheTotal(t *testing.T) {
	var reports []int64
	got := runQuery(t, "SELECT COUNT(*) FROM devices WHERE deviceId = 'device-1'", Options{Reader: readerOf(fleet(4, 100), 40), Workers: 1, Progress: func(p Progress) {
		if reports = append(reports, p.Read); p.Total != 400 {
			t.Errorf("%+v", p)
		}
	}})
	if got.stats.Records != 100 || !slices.IsSorted(reports) || reports[0] == 400 || reports[len(reports)-1] != 400 {
		t.Errorf("%+v, %v", got, reports)
	}
}

func TestARunEndsWhenItsCallerSaysSo(t *testing.T) {
	q, err := Compile("SELECT * FROM devices ORDER BY x", CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	reason := errors.New("the client has gone")
	for _, by := range []string{"context", "pace", "row"} {
		ctx, cancel := context.WithCancelCause(t.Context())
		reader, calls := readerOf(fleet(10, 200), 100), atomic.Int64{}
		o := Options{Reader: reader, MaxMemory: 128 << 10, ScratchDir: t.TempDir()}
		o.Row = func([]byte) error { return reason }
		o.Pace = func(context.Context) error {
			if calls.Add(1) == 10 && by == "context" {
				cancel(reason)
			} else if calls.Load() == 10 && by == "pace" {
				return reason
			}
			return nil
		}
		got := runCompiled(ctx, q, o)
		left, _ := os.ReadDir(o.ScratchDir)
		if cancel(nil); !errors.Is(got.err, reason) || by != "row" && got.stats.Records > 500 || len(left) > 0 || reader.Snapshots.Load() != 0 {
			t.Errorf("%s: %+v, with %d files left", by, got, len(left))
		}
	}
}

func TestAPanicInAWorkerFailsOnlyTheQuery(t *testing.T) {
	var logged strings.Builder
	got := runQuery(t, "SELECT $twin.tags FROM devices", Options{
		Reader: readerOf(readings(), 1), Twin: func(context.Context, device.Ref) ([]byte, error) { panic("a bug") },
		Workers: 1, Logger: slog.New(slog.NewTextHandler(&logged, nil)),
	})

	if got.err == nil || !strings.HasPrefix(got.err.Error(), "internal error in the query: a bug;") {
		t.Errorf("%+v", got)
	}
	if !strings.Contains(logged.String(), "twinReader") {
		t.Errorf("the log lacks the stack: %s", &logged)
	}
}

func TestLargeQueriesSortOnDisk(t *testing.T) {
	rows := fleet(100, 100)
	for query, want := range map[string]func(i int) string{
		"SELECT n FROM devices":                 func(i int) string { return fmt.Sprintf(`{"n":%d}`, i) },
		"SELECT n FROM devices ORDER BY n DESC": func(i int) string { return fmt.Sprintf(`{"n":%d}`, len(rows)-1-i) },
		"SELECT MAX(n) / 100 AS m FROM devices GROUP BY deviceId, TumblingWindow(minute, 1)":                            func(i int) string { return fmt.Sprintf(`{"m":%d}`, i/100) },
		"SELECT n - LAG(n, 1, -1) OVER (LIMIT DURATION(minute, 2)) AS d FROM devices TIMESTAMP BY EventEnqueuedUtcTime": func(int) string { return `{"d":1}` },
	} {
		o := Options{Reader: readerOf(rows, len(rows)), MaxMemory: 512 << 10, ScratchDir: t.TempDir()}
		got := runQuery(t, query, o)
		if got.err != nil || len(got.rows) != len(rows) || got.stats.SpilledBytes == 0 {
			t.Fatalf("%s: %+v, %v", query, got.stats, got.err)
		}
		for i, row := range got.rows {
			if row != want(i) {
				t.Fatalf("%s: row %d is %s", query, i, row)
			}
		}
		o.MaxDisk = 8 << 10
		if _, ok := errors.AsType[*DiskError](runQuery(t, query, o).err); !ok {
			t.Errorf("%s ignores the disk limit", query)
		}
	}
}

func TestMemoryAndDiskDoNotGrowWithTheRange(t *testing.T) {
	reader := readerOf(fleet(50, 400), 100)
	for _, query := range []string{
		"SELECT * FROM devices",
		"SELECT TOP 5 * FROM devices ORDER BY n DESC",
		"SELECT deviceId, MAX(x) FROM devices GROUP BY deviceId",
		"SELECT x, COUNT(*) FROM devices GROUP BY x, TumblingWindow(minute, 1)",
		"SELECT COUNT(*) FROM devices a JOIN devices b ON a.x = b.x AND DATEDIFF(second, a, b) BETWEEN 0 AND 5",
	} {
		if got := runQuery(t, query, Options{Reader: reader, MaxMemory: 1 << 20, MaxDisk: 1}); got.err != nil {
			t.Errorf("%s: %v", query, got.err)
		}
	}
}

func TestQueriesThatNeedTooMuchMemoryAreRefused(t *testing.T) {
	reader := readerOf(fleet(50, 400), 1000)
	for query, want := range map[string]string{
		"SELECT x FROM devices GROUP BY x":                                                              "its groups",
		"SELECT MAX(REPLICATE(x, n / 10)) FROM devices GROUP BY deviceId":                               "its groups",
		"SELECT COUNT(*) FROM devices GROUP BY x, TumblingWindow(day, 1)":                               "its open windows",
		"SELECT COUNT(*) FROM devices GROUP BY x, SlidingWindow(day, 1)":                                "its open windows",
		"SELECT COUNT(DISTINCT x) FROM devices":                                                         "use APPROX_COUNT_DISTINCT",
		"SELECT MEDIAN(n), MEDIAN(n + 1), MEDIAN(n + 2), MEDIAN(n + 3) FROM devices":                    "APPROX_PERCENTILE",
		"SELECT Collect() FROM devices GROUP BY deviceId":                                               "CollectTop",
		"SELECT LAG(n) OVER (PARTITION BY x LIMIT DURATION(day, 1)) FROM devices":                       "shorten LIMIT DURATION",
		"SELECT a.n FROM devices a JOIN devices b ON a.x = b.x AND DATEDIFF(day, a, b) BETWEEN 0 AND 1": "shorten the time bound",
	} {
		err := runQuery(t, query, Options{Reader: reader, MaxMemory: 1 << 20, ScratchDir: t.TempDir()}).err
		if _, ok := errors.AsType[*MemoryError](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", query, err)
		}
	}
}
