package historyapi

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// typed returns a message of the device d with lines of readings.
func typed(secondsAgo int, body string, readings ...string) history.Row {
	row := message("d", secondsAgo, body)
	row.Readings = []byte(strings.Join(readings, "\n") + "\n")
	return row
}

func reading(secondsAgo int, object string) string {
	return fmt.Sprintf("[%d,%s]", message("d", secondsAgo, "").Time, object)
}

func TestAWeekThatIsUploadedInAnHourLooksLikePunctualDelivery(t *testing.T) {
	const count, step = 7 * 48, 1800
	var punctual []history.Row
	for i := count; i > 0; i-- {
		punctual = append(punctual, message("d", 3600+i*step, fmt.Sprintf(`{"t":%d.5}`, i*i%23)))
	}
	const means = "SELECT System.Timestamp() AS day, AVG(t) AS mean FROM devices GROUP BY TumblingWindow(day, 1)"
	b := newBench(t, memoryPart{rows: punctual})
	wantChart, wantMeans := b.chart("from=8d&points=100"), b.answer(means, `,"from":"8d"`)
	if points := wantChart.Fields[0].Points; len(wantMeans.Rows) != 8 || points[len(points)-1][0]-points[0][0] < 6.5*24*3600_000 {
		t.Fatalf("punctual delivery has the means %s and the points %v", wantMeans.Rows, points)
	}
	newestFirst := slices.Clone(punctual)
	slices.Reverse(newestFirst)
	for name, size := range map[string]int{"single": 1, "batches": 50, "creation times": 1} {
		var late []history.Row
		for batch := range slices.Chunk(newestFirst, size) {
			row := message("d", 3500-10*len(late), "bytes")
			for _, r := range batch {
				if name == "creation times" {
					row.Body, row.Properties = r.Body, fmt.Appendf(nil, `{"iothub-creation-time-utc":"%s"}`, windows.TickOfMillis(r.Time))
				} else {
					row.Readings = device.Readings(row.Readings).Append(r.Time, r.Body)
				}
			}
			late = append(late, row)
		}
		b.sources[history.Devices] = []memoryPart{{rows: late[:3]}, {rows: late[3:]}}
		chart := b.chart("from=8d&points=100&by=measured")
		if !reflect.DeepEqual(chart.Fields, wantChart.Fields) {
			t.Errorf("%s: the chart has\n%v\nwant\n%v", name, chart.Fields, wantChart.Fields)
		}
		for i, m := range chart.Newest {
			if i*size < newestMessages && m.Measured != wantChart.Newest[i*size].Time {
				t.Errorf("%s: the message %d was measured at %s", name, i, m.Measured)
			}
		}
		if got := b.answer(means, `,"from":"8d","by":"measured"`); !reflect.DeepEqual(got.Rows, wantMeans.Rows) || got.By != "measured" {
			t.Errorf("%s: the means are %s, want %s", name, got.Rows, wantMeans.Rows)
		}
		if points := b.chart("from=8d").Fields[0].Points; points[len(points)-1][0]-points[0][0] > 3600_000 {
			t.Errorf("%s: by arrival, the chart has the points %v", name, points)
		}
	}
}

func TestDownloadsHaveTheReadings(t *testing.T) {
	b := newBench(t, memoryPart{rows: []history.Row{
		message("d", 40, `{"t":4,"$time":"x"}`),
		typed(30, "a;b", reading(35, `{"t":2}`), reading(55, `{"t":1}`), reading(500, `{"t":0}`)),
		typed(20, `{"t":"9"}`, `"no driver"`),
		typed(15, `[]`, `[]`),
		typed(10, `{"t":"3"}`, `[0,{"t":3}]`),
	}})
	short := strings.NewReplacer("2030-01-02T11:", "", ".0000000Z", "", ".000Z", "", "\r", "", "\ufeff", "")
	for query, want := range map[string]string{
		"to=25s": `{"time":"59:20","body":{"t":4,"$time":"x"}}
{"time":"59:30","body":"a;b","encoding":"text","readings":[{"time":"59:25","values":{"t":2}},{"time":"59:05","values":{"t":1}},{"time":"51:40","values":{"t":0}}]}
`,
		"from=1m&by=measured": `{"time":"59:30","measured":"59:05","body":"a;b","encoding":"text","readings":[{"time":"59:05","values":{"t":1}},{"time":"59:25","values":{"t":2}}]}
{"time":"59:20","measured":"59:20","body":{"t":4,"$time":"x"}}
{"time":"59:40","measured":"59:40","body":{"t":"9"},"readings":[{"time":"59:40","error":"no driver"}]}
{"time":"59:45","measured":"59:45","body":[],"readings":[]}
{"time":"59:50","measured":"59:50","body":{"t":"3"},"readings":[{"time":"59:50","values":{"t":3}}]}
`,
		"from=35s&format=csv": `deviceId,EventEnqueuedUtcTime,$time,t,$error,body
d,59:30,59:25,2,,
d,59:30,59:05,1,,
d,59:30,51:40,0,,
d,59:40,59:40,,no driver,"{""t"":""9""}"
d,59:50,59:50,3,,
`,
		"from=1m&to=25s&format=csv&by=measured": `deviceId,EventEnqueuedUtcTime,$time,t,payload_$time
d,59:30,59:05,1,
d,59:20,59:20,4,x
d,59:30,59:25,2,
`,
	} {
		if got := short.Replace(apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history?"+query, ""), 200).Body.String()); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", query, got, want)
		}
	}
	w := apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history?format=parquet&by=measured", ""), 200)
	f, err := parquet.OpenFile(bytes.NewReader(w.Body.Bytes()), int64(w.Body.Len()))
	if err != nil || f.NumRows() != 6 || !strings.Contains(f.Schema().String(), "$time (TIMESTAMP") {
		t.Errorf("the Parquet file has %d rows and the schema %s (%v)", f.NumRows(), f.Schema(), err)
	}
	if got := valuesOf(b.chart("by=measured&from=1m").Fields); got != "t 1 4 2 3" {
		t.Errorf("the chart has %s", got)
	}
	for _, route := range []string{"history", "history/chart"} {
		apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/"+route+"?by=time", ""), 400, "arrival or measured")
	}
	apitest.Expect(t, b.sql("SELECT t FROM devices", `,"by":"time"`), 400, "arrival or measured")
}

func TestALimitedUserSeesTheReadingsThatArrivedSinceTheDeviceWasCreated(t *testing.T) {
	rows := []history.Row{typed(50, "", reading(20, `{"t":100}`)), typed(30, "", reading(900, `{"t":2}`))}
	b := newBench(t, memoryPart{rows: rows})
	b.groups.Created = map[string]time.Time{"d": time.UnixMilli(rows[1].Time)}
	b.groups.Set(milan, "d")
	secret := b.Create(users.User{Name: "mia", Role: users.Viewer, Devices: milan})
	apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT SUM(t) AS t FROM devices", `,"by":"measured"`)), 200, `{"t":2}`)
}

func TestAConditionOnTheTimeOfMeasurementWidensTheDefaultRange(t *testing.T) {
	b := newBench(t, memoryPart{rows: []history.Row{typed(5*86400, "", reading(6*86400, `{"t":1}`)), typed(10, "", reading(3*86400, `{"t":2}`))}})
	for query, from := range map[string][2]string{
		"WHERE $time >= '2029-12-20'":                                 {"2029-12-19T23:55", "2029-12-20T00:00"},
		"TIMESTAMP BY $time WHERE System.Timestamp() >= '2029-12-20'": {"2029-12-19T23:55", "2029-12-20T00:00"},
		"WHERE System.Timestamp() >= '2029-12-20'":                    {"2029-12-20T00:00", "2029-12-20T00:00"},
		"WHERE $time < '2030-01-01'":                                  {"1970", "1970"},
		"WHERE EventEnqueuedUtcTime > '2029-12-20'":                   {"2029-12-20T00:00", "1970"},
	} {
		for i, by := range []string{"arrival", "measured"} {
			if a := b.answer("SELECT t FROM devices "+query, `,"by":"`+by+`"`); !strings.HasPrefix(a.From, from[i]) || len(a.Rows) != 2 || len(a.Warnings) > 0 {
				t.Errorf("%s by %s: %+v", query, by, a)
			}
		}
	}
	apitest.Expect(t, b.sql("SELECT t FROM devices WHERE DATEDIFF(day, $time, EventEnqueuedUtcTime) > 0", `,"by":"measured"`), 200, "defaultRange", "measured since")
}
