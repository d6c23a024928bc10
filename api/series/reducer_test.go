package series

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"
)

var start = time.Date(2026, 1, 31, 8, 0, 0, 0, time.UTC)

// reduce returns the result for records that were written one second apart.
func reduce(t testing.TB, query string, values ...string) Result {
	t.Helper()
	parameters, err := url.ParseQuery(query)
	if err != nil {
		t.Fatal(err)
	}
	q, err := ParseQuery(parameters)
	if err != nil {
		t.Fatal(err)
	}
	r := NewReducer(q)
	for i, v := range values {
		r.Add(&Record{Offset: int64(i), Timestamp: start.Add(time.Duration(i) * time.Second), Value: []byte(v)})
	}
	return r.Result()
}

func TestPointsEqualThoseOfAllRowsInAnyOrder(t *testing.T) {
	type row struct {
		group string
		at    int64
		v     float64
	}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 1))
		span := int64(1) << random.IntN(42) // the longest spans reach before 1970
		var all []row
		var values []string
		for range 500 {
			r := row{fmt.Sprintf("g%02d", random.IntN(30)), start.UnixMilli() - random.Int64N(span), float64(random.IntN(200) - 100)}
			all = append(all, r)
			values = append(values, fmt.Sprintf(`{"g":%q,"t":%q,"v":%v}`, r.group, time.UnixMilli(r.at).UTC().Format(time.RFC3339Nano), r.v))
		}
		got := reduce(t, "time=t&value=v&by=g&points=20&rows=5", values...)
		if got.Count != 500 || len(got.All) > 20 || len(got.Lines) != MaxLines || got.GroupCount != 30 {
			t.Fatalf("seed %d: %d rows, %d points, %d lines, %d groups", seed, got.Count, len(got.All), len(got.Lines), got.GroupCount)
		}
		for i, l := range append(got.Lines, Line{"", got.All}) {
			if i < MaxLines && l.Group != fmt.Sprintf("g%02d", i) {
				t.Fatalf("seed %d: line %d is of group %s", seed, i, l.Group)
			}
			// Each row must be in exactly one point, and each point must describe its rows.
			want := make([]Summary, len(l.Points))
			for _, r := range all {
				if l.Group != "" && l.Group != r.group {
					continue
				}
				found := 0
				for j, p := range l.Points {
					if p.First <= r.at && r.at <= p.Last {
						want[j].merge(Summary{1, r.v, r.v, r.v})
						found++
					}
				}
				if found != 1 {
					t.Fatalf("seed %d: row %v is in %d points", seed, r, found)
				}
			}
			for j, p := range l.Points {
				if p.Summary != want[j] || p.Last-p.First >= got.Step {
					t.Fatalf("seed %d, group %q, step %d: got %v, want %v", seed, l.Group, got.Step, p, want[j])
				}
			}
		}
		newer := 0
		for _, r := range all {
			if r.at > got.Rows[4].Time {
				newer++
			}
		}
		if newer > 4 || got.Rows[0].Time != got.All[len(got.All)-1].Last {
			t.Fatalf("seed %d: the rows are not the newest: %v", seed, got.Rows)
		}
	}
}

func TestRangeIncludesItsStartAndNotItsEnd(t *testing.T) {
	got := reduce(t, "value=v&from=2026-01-31T08:00:01Z&to=2026-01-31T08:00:03Z", `{"v":1}`, `{"v":2}`, `{"v":4}`, `{"v":8}`)
	if got.Count != 2 || got.All[0].Sum != 2 || got.All[1].Sum != 4 || string(got.Rows[0].Values) != `{"v":4}` {
		t.Errorf("%+v", got)
	}
}

func TestChosenGroupsGetLinesAndRows(t *testing.T) {
	got := reduce(t, "value=v&by=G&group=b&group=&sort=highest", `{"g":"a","v":1}`, `{"g":"b","v":2}`, `{"v":3}`, `{"g":7,"v":true}`, `{"g":"a","v":9}`)
	want := []Group{{"a", Summary{2, 1, 9, 10}}, {"", Summary{1, 3, 3, 3}}, {"b", Summary{1, 2, 2, 2}}, {"7", Summary{1, 1, 1, 1}}}
	if !reflect.DeepEqual(got.Groups, want) {
		t.Errorf("groups %v, want %v", got.Groups, want)
	}
	if got.Count != 5 || got.Selected != 2 || len(got.Rows) != 2 || len(got.Lines) != 2 || got.Lines[1].Points[0].Sum != 2 {
		t.Errorf("%+v", got)
	}
}

func TestRowsThatCannotBeChartedAreCounted(t *testing.T) {
	const at = `"t":"2026-01-31T08:00:00Z"`
	got := reduce(t, "time=t&value=v", `not JSON`, `[1]`, `{"v":1}`, `{`+at+`,"v":"1"}`, `{`+at+`}`, `{`+at+`,"v":1e308}`, `{`+at+`,"v":1e308}`)
	if got.Unreadable != 3 || got.Count != 4 || got.WithoutValue != 2 {
		t.Errorf("%+v", got)
	}
	if _, err := json.Marshal(got); err != nil {
		t.Errorf("a sum beyond the largest double: %v", err)
	}
}

func TestResultIsBounded(t *testing.T) {
	var values []string
	for i := range maxGroups + 10 {
		values = append(values, fmt.Sprintf(`{"g":"g%d"}`, i))
	}
	if got := reduce(t, "by=g", values...); !got.MoreGroups || got.GroupCount != maxGroups || len(got.Groups) != listedGroups || len(got.Rows) != defaultRows {
		t.Errorf("%d groups, %d listed, %d rows", got.GroupCount, len(got.Groups), len(got.Rows))
	}
	if got := reduce(t, "by=g&find=G20009", values...); got.MoreGroups || got.GroupCount != 1 {
		t.Errorf("a group beyond the limit was not found: %v", got.Groups)
	}
	long := strings.Repeat("é", 50_000)
	got := reduce(t, "by=g", `{"id":9007199254740993,"g":"x`+long+`"`+strings.Repeat(`,"m":1`, 10_000)+`}`)
	row := got.Rows[0]
	if !row.Shortened || len(row.Values) > maxRowBytes+10 || !json.Valid(row.Values) || len(got.Groups[0].Group) > maxName+3 {
		t.Errorf("a row of %d bytes, and a name of %d bytes", len(row.Values), len(got.Groups[0].Group))
	}
	if !strings.HasPrefix(string(row.Values), `{"id":"9007199254740993"`) {
		t.Errorf("a browser would round the ID in %.40s", row.Values)
	}
}

func TestWrongQueriesAreExplained(t *testing.T) {
	for query, want := range map[string]string{
		"from=yesterday": "'from' must be a time",
		"from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z": "range is empty",
		"points=1":                             "from 2 to 1000",
		"rows=1001":                            "from 0 to 1000",
		"group=a":                              "needs the parameter 'by'",
		"sort=size":                            "name, highest or lowest",
		"by=g" + strings.Repeat("&group=a", 9): "at most 8",
	} {
		parameters, _ := url.ParseQuery(query)
		if _, err := ParseQuery(parameters); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", query, err, want)
		}
	}
}

func FuzzResultIsJSON(f *testing.F) {
	f.Add(`{"t":"0001-01-01T00:00:00Z","g":{"a":[1]},"v":-1e308}`, `{"t":"9999-12-31T23:59:59Z","g":"\ud800","v":1e999}`)
	f.Fuzz(func(t *testing.T, a, b string) {
		if _, err := json.Marshal(reduce(t, "time=t&value=v&by=g&points=2", a, b, a)); err != nil {
			t.Fatal(err)
		}
	})
}

func BenchmarkAdd(b *testing.B) {
	records := make([]Record, 10_000)
	for i := range records {
		at := start.Add(time.Duration(i) * time.Second)
		records[i].Value = fmt.Appendf(nil, `{"deviceId":"d%d","n":10,"avg":%d.25,"windowEnd":%q}`, i%1000, i%40, at.Format(time.RFC3339))
	}
	r := NewReducer(Query{Time: "windowEnd", Value: "avg", By: "deviceId", Points: defaultPoints, Rows: maxRows})
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		r.Add(&records[i%len(records)])
	}
}
