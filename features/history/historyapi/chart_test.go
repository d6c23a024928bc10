package historyapi

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// chart requests the chart of the device d.
func (b *bench) chart(query string) (chart chartJSON) {
	b.T.Helper()
	w := apitest.Expect(b.T, b.Call("GET", "/api/v1/devices/d/history/chart?"+query, ""), 200)
	if err := json.Unmarshal(w.Body.Bytes(), &chart); err != nil {
		b.T.Fatal(err)
	}
	return chart
}

// valuesOf describes the fields of a chart without their times.
func valuesOf(fields []chartFieldJSON) string {
	var list []string
	for _, f := range fields {
		text := strings.Join(f.Names, "/")
		for _, p := range f.Points {
			text += fmt.Sprint(" ", p[1])
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

func gzipped(t *testing.T, text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write([]byte(text)); errors.Join(err, w.Close()) != nil {
		t.Fatal("cannot compress the message")
	}
	return b.String()
}

func TestAChartOfAWeekKeepsASingleSpike(t *testing.T) {
	const minutes = 7 * 24 * 60
	week := make([]history.Row, minutes)
	for i := range week {
		week[i] = message("d", (minutes-i)*60, fmt.Sprintf(`{"t":%d}`, 20+i%5))
	}
	week[1234].Body, week[7777].Body = []byte(`{"t":950}`), []byte(`[{"t":21},{"t":-40},{"t":22}]`)
	b := newBench(t, memoryPart{rows: week[:5000]}, memoryPart{rows: week[5000:]})
	for query, most := range map[string]int{"from=7d": defaultChartPoints, "from=7d&points=21": 21, "from=7d&points=1000": 1000} {
		chart := b.chart(query)
		points := chart.Fields[0].Points
		if len(points) > most || len(points) < most*3/4 || chart.Messages != minutes {
			t.Errorf("%s: %d points for %d messages", query, len(points), chart.Messages)
		}
		for _, want := range []chartPoint{{float64(week[1234].Time), 950}, {float64(week[7777].Time), -40}} {
			if !slices.Contains(points, want) {
				t.Errorf("%s: the chart lacks the point %v", query, want)
			}
		}
		if n := chart.Newest; len(n) != newestMessages || n[0].Time != "2030-01-02T11:59:00.000Z" || n[0].Text != `{"t":24}` || n[19].Time != "2030-01-02T11:40:00.000Z" {
			t.Errorf("%s: the newest messages are %v", query, n)
		}
	}
}

func TestEachIntervalKeepsItsExtremes(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		from := random.Int64N(1000)
		r, most := pastsql.Range{Span: windows.SpanOfMillis(from, from+1+random.Int64N(300))}, minChartPoints+random.IntN(40)
		c := newChartReducer(r, most)
		byInterval := map[int64][]float64{}
		for time := r.FromMillis(); time < r.ToMillis(); time++ {
			value := float64(random.IntN(50))
			c.add(time, fmt.Appendf(nil, `{"v":%v}`, value))
			byInterval[time/c.step] = append(byInterval[time/c.step], value)
		}
		points := c.result()[0].Points
		if len(points) > most || !slices.IsSortedFunc(points, func(a, b chartPoint) int { return int(a[0] - b[0]) }) {
			t.Fatalf("seed %d: the points %v are unsorted or more than %d", seed, points, most)
		}
		kept := map[int64][]float64{}
		for _, p := range points {
			kept[int64(p[0])/c.step] = append(kept[int64(p[0])/c.step], p[1])
		}
		for n, all := range byInterval {
			if len(kept[n]) == 0 || slices.Min(kept[n]) != slices.Min(all) || slices.Max(kept[n]) != slices.Max(all) {
				t.Fatalf("seed %d: of the values %v, the chart has %v", seed, all, kept[n])
			}
		}
	}
}

func TestTheFieldsOfAChart(t *testing.T) {
	var many []string
	for i := range latest.MaxFields + 1 {
		many = append(many, fmt.Sprintf(`"f%d":1`, i))
	}
	nested := func(depth int) string { return strings.Repeat(`{"a":`, depth) + "1" + strings.Repeat("}", depth) }
	for _, c := range []struct {
		body, want string
		truncated  bool
	}{
		{body: `{"t":1.5,"gps":{"lat":45,"fix":{"n":-3}},"a.b":2,"\u00e9":4}`, want: "t 1.5, gps/lat 45, gps/fix/n -3, a.b 2, é 4"},
		{body: `{"a":"-21.50","b":"0","id":"007","imei":"356938035643809","version":"1.2.3","e":""}`, want: "a -21.5, b 0"},
		{body: `{"s":"one","on":true,"list":[1],"none":null,"huge":1e999,"":7}`, want: " 7"},
		{body: `[{"t":2},{"t":9},5,{"t":1,"u":3}]`, want: "t 1 9, u 3"},
		{body: "{\"t\":2}\n{\"t\":3}\n", want: "t 2 3"},
		{body: gzipped(t, `{"t":2}`), want: "t 2"},
		{body: `{"t":2,"u":`},
		{body: `21.5`},
		{body: ""},
		{body: nested(latest.MaxDepth), want: strings.Repeat("a/", latest.MaxDepth-1) + "a 1"},
		{body: nested(latest.MaxDepth + 1), truncated: true},
		{body: `{"` + strings.Repeat("x", latest.MaxPath) + `":1,"t":2}`, want: "t 2", truncated: true},
		{body: "{" + strings.Join(many, ",") + "}", want: strings.NewReplacer(`":`, " ", `"`, "").Replace(strings.Join(many[:latest.MaxFields], ", ")), truncated: true},
	} {
		chart := newBench(t, memoryPart{rows: []history.Row{message("d", 1, c.body)}}).chart("")
		if got := valuesOf(chart.Fields); got != c.want || chart.Truncated != c.truncated || chart.Messages != 1 {
			t.Errorf("%.60q gives %q and truncated=%v, want %q", c.body, got, chart.Truncated, c.want)
		}
	}
}

func TestAChartHasTheMessagesOfOneSender(t *testing.T) {
	ofModule := message("d", 2000, `{"t":2}`)
	ofModule.Module = []byte("m")
	b := newBench(t, memoryPart{rows: []history.Row{message("d", 3000, `{"t":1}`), ofModule, message("other", 1500, `{"t":3}`), message("d", 1000, `{"t":4}`)}})
	for query, want := range map[string]string{"": "t 1 4", "module=m": "t 2", "from=3000s&to=1000s": "t 1"} {
		if got := valuesOf(b.chart(query).Fields); got != want {
			t.Errorf("%q gives %q, want %q", query, got, want)
		}
	}
}

func TestTheNewestMessagesAreShortTexts(t *testing.T) {
	long := "x" + strings.Repeat("é", previewBytes)
	b := newBench(t, memoryPart{rows: []history.Row{message("d", 3, long), message("d", 2, "\xff\x00"), message("d", 1, gzipped(t, "on"))}})
	want := []chartMessage{
		{Time: "2030-01-02T11:59:59.000Z", Text: "on"},
		{Time: "2030-01-02T11:59:58.000Z", Text: "/wA=", Encoding: "base64"},
		{Time: "2030-01-02T11:59:57.000Z", Text: long[:previewBytes-1] + "…"},
	}
	if got := b.chart("").Newest; !slices.Equal(got, want) {
		t.Errorf("the newest messages are %v", got)
	}
}

func TestAChartSaysWhatItLacks(t *testing.T) {
	b := newBench(t, damagedPart("lost.parquet", message("d", 20, `{"t":1}`)), memoryPart{rows: []history.Row{message("d", 10, `{"t":2}`)}})
	b.warnings = []warning.Coded{{Code: history.Gap, Message: "a gap"}}
	chart := b.chart("")
	if w := chart.Warnings; valuesOf(chart.Fields) != "t 2" || len(w) != 2 || w[0] != b.warnings[0] || w[1].Code != history.SkippedFile || !strings.Contains(w[1].Message, "lost.parquet") {
		t.Errorf("the chart is %+v", chart)
	}
}

func TestBadRequestsForAChart(t *testing.T) {
	b := newBench(t)
	b.devices.docs = []device.Document{document("d", `{}`)}
	for _, query := range []string{"points=3", "points=1001", "points=many", "from=noon", "from=1h&to=2h"} {
		apitest.WantAdminError(t, b.Call("GET", "/api/v1/devices/d/history/chart?"+query, ""), 400, "ArgumentInvalid")
	}
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history/chart?from=now", ""), 200, `"fields":[]`, `"newest":[]`, `"warnings":[]`)
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/typo/history/chart", ""), 404, "DeviceNotFound")
	b.down = errors.New("the bucket does not answer")
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history/chart", ""), 503, "the bucket does not answer")
}

func FuzzChartReducer(f *testing.F) {
	f.Add([]byte(`[{"a":{"b":1e3,"\ud800":-0}},{"a":2}]`))
	f.Add([]byte("{\"\xff\":1}"))
	f.Fuzz(func(t *testing.T, body []byte) {
		c := newChartReducer(pastsql.Range{Span: windows.SpanOfMillis(0, 10)}, minChartPoints)
		c.add(9, body)
		if _, err := json.Marshal(c.result()); err != nil || len(c.fields) > latest.MaxFields {
			t.Errorf("%d fields: %v", len(c.fields), err)
		}
	})
}
