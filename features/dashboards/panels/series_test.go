package panels

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/share"
)

func newJob(past *dashboardtest.Past, kind definition.Kind, sql string) *Job {
	return &Job{Sources: Sources{Past: past}, Kind: kind, Query: definition.Query{SQL: sql}, Span: "10m"}
}

type result struct {
	Times  []int64
	Series []struct {
		Name   string
		Values []*float64
	}
	Rows      []json.RawMessage
	Choices   []any
	Truncated bool
}

func run(t *testing.T, j *Job, state any) (o results.Outcome, r result) {
	t.Helper()
	o, err := j.Run(t.Context(), results.Quick, state)
	if err == nil {
		err = json.Unmarshal(o.JSON, &r)
	}
	if err != nil {
		t.Fatalf("%s: %v", j.SQL, err)
	}
	return o, r
}

// withoutResults returns the state for a whole run that need not look for the periods of its topics again.
func withoutResults(previous any) *state {
	s := previous.(*state)
	return &state{periods: s.periods, recheck: s.recheck}
}

func TestAnUpdateEqualsAWholeRun(t *testing.T) {
	const sum, bucket = "SELECT System.Timestamp() AS time, site, SUM(v) AS v FROM ", " GROUP BY site, TumblingWindow(second, @bucket)"
	seeds := uint64(1)
	if soak.On() {
		seeds = 20
	}
	for sql, incremental := range map[string]bool{
		sum + "devices" + bucket:                         true,
		sum + "devices" + bucket + " HAVING SUM(v) > 50": true,
		"SELECT System.WindowStart() AS t, COUNT(DISTINCT v) AS n, MAX(v) AS m FROM devices GROUP BY TumblingWindow(second, 7, 3)": true,
		"WITH high AS (SELECT site, v FROM devices WHERE v > 20) " + sum + "high" + bucket:                                         true,
		"SELECT System.WindowStart() AS t, SUM(v) AS v FROM devices GROUP BY TumblingWindow(second, 7) WINDOW BOUNDS START":        true,

		sum + "readings" + bucket:                                                                                      false,
		sum + "devices TIMESTAMP BY sent" + bucket:                                                                     false,
		sum + "devices WHERE $twin.tags.site IS NULL" + bucket:                                                         false,
		sum + "devices GROUP BY site, HoppingWindow(second, 60, 10)":                                                   false,
		sum + "devices" + bucket + " ORDER BY v DESC LIMIT 5":                                                          false,
		sum + "devices" + bucket + " LIMIT 5":                                                                          false,
		sum + "devices GROUP BY site, TumblingWindow(day, 1)":                                                          false,
		"SELECT MAX(sent) AS time, COUNT(*) AS n FROM devices" + bucket:                                                false,
		"SELECT EventEnqueuedUtcTime, deviceId, v FROM devices":                                                        false,
		"WITH d AS (SELECT site, v - LAG(v) OVER (LIMIT DURATION(minute, 5)) AS v FROM devices) " + sum + "d" + bucket: false,
	} {
		t.Run(sql, func(t *testing.T) {
			if testing.Short() && !incremental {
				t.Skip("slow: runs in make test-all")
			}
			for seed := range seeds {
				past, random := &dashboardtest.Past{}, rand.New(rand.NewPCG(seed, 1))
				job := newJob(past, definition.TimeSeries, sql)
				var state any
				var updated, whole int64
				for step := range 16 {
					// Whole seconds put many messages on the edges of windows. Some become readable late.
					past.Advance(time.Duration(random.IntN(120)) * time.Second)
					for range 8 {
						ago := time.Duration(random.IntN(25)) * time.Second
						sent := past.Now().Add(-time.Duration(random.IntN(500)) * time.Second).Format(time.RFC3339)
						body := fmt.Sprintf(`{"site":"s%d","v":%d,"sent":%q}`, step/4+random.IntN(2), random.IntN(100), sent)
						past.Add("devices", "d", ago, body)
						past.Add("readings", "d", 10*ago, body)
					}
					past.Records.Store(0)
					outcome, got := run(t, job, state)
					state, updated = outcome.State, updated+past.Records.Swap(0)
					_, want := run(t, job, withoutResults(state))
					if whole += past.Records.Load(); !reflect.DeepEqual(got, want) || step > 2 && len(got.Series) == 0 {
						t.Fatalf("seed %d, step %d: the update gives %s", seed, step, outcome.JSON)
					}
				}
				if updated < whole*2/3 != incremental {
					t.Errorf("the updates have read %d records, and the whole runs %d", updated, whole)
				}
			}
		})
	}
}

func TestAWholeRunFindsWhatUpdatesHaveMissed(t *testing.T) {
	past := &dashboardtest.Past{}
	job := newJob(past, definition.TimeSeries, "SELECT System.Timestamp() AS time, COUNT(*) AS n FROM devices GROUP BY TumblingWindow(second, @bucket)")
	job.Span = "1h"
	past.Add("devices", "d", time.Second, "{}")
	outcome, _ := run(t, job, nil)
	past.Add("devices", "d", 5*time.Minute, "{}")
	for _, want := range []int{1, 2} {
		past.Advance(recheckAfter / 2)
		var r result
		if outcome, r = run(t, job, outcome.State); len(r.Times) != want {
			t.Errorf("want %d points in %s", want, outcome.JSON)
		}
	}
}

func TestRowsBecomeLines(t *testing.T) {
	past := &dashboardtest.Past{}
	past.Add("devices", "a", 11*time.Second, `{"floor":1,"v":2,"open":true}`)
	past.Add("devices", "b", time.Second, `{"v":4}`)
	const window, times = "TumblingWindow(second, @bucket)", `{"times":[1893585590000,1893585600000],"series":`
	for sql, want := range map[string]string{
		"SELECT System.Timestamp() AS t, MAX(v) AS v FROM devices GROUP BY " + window:                 times + `[{"name":"v","values":[2,4]}],"bucketMs":5000}`,
		"SELECT floor, System.WindowStart() AS t, MAX(v) AS v FROM devices GROUP BY floor, " + window: times + `[{"name":"(none)","values":[null,4]},{"name":"1","values":[2,null]}],"bucketMs":5000}`,
		"SELECT EventEnqueuedUtcTime, deviceId, v, open FROM devices WHERE v = 2":                     `{"times":[1893585589000],"series":[{"name":"a · open","values":[1]},{"name":"a · v","values":[2]}]}`,
		"SELECT v AS time, 1 AS n FROM devices WHERE v > 9":                                           `{"times":[],"series":[]}`,
	} {
		if o, _ := run(t, newJob(past, definition.TimeSeries, sql), nil); string(o.JSON) != want {
			t.Errorf("%s gives %s", sql, o.JSON)
		}
	}
}

func TestResultsSayWhenTheyWereCut(t *testing.T) {
	past := &dashboardtest.Past{}
	const count = 2*maxPoints + 100
	for i := range count {
		past.Add("devices", "d", time.Duration(count-i)*time.Millisecond, fmt.Sprintf(`{"n":%d}`, i))
	}
	for _, c := range []struct {
		kind      definition.Kind
		sql, text string
		size      int
	}{
		{definition.Table, "SELECT n FROM devices", "first 1000 rows", maxRows},
		{definition.Bar, "SELECT REPLICATE('x', 1016) AS x FROM devices", "256 KiB", 256},
		{Choices, "SELECT n FROM devices", "first 1000 choices", definition.MaxChoices},
		{definition.TimeSeries, "SELECT EventEnqueuedUtcTime, n FROM devices", "2099]}],", maxPoints + 1},
		{definition.TimeSeries, "SELECT System.Timestamp() AS t, n, COUNT(*) AS c FROM devices GROUP BY n, TumblingWindow(minute, 1)", "first 50 series", 1 + maxLines},
	} {
		o, r := run(t, newJob(past, c.kind, c.sql), nil)
		if size := len(r.Rows) + len(r.Choices) + len(r.Times) + len(r.Series); !r.Truncated || size != c.size || !strings.Contains(string(o.JSON), c.text) {
			t.Errorf("%s has the size %d: …%s", c.sql, size, o.JSON[max(len(o.JSON)-300, 0):])
		}
	}
}

func TestBothLanesLeaveAPlaceForAViewersOwnQuery(t *testing.T) {
	for _, own := range []share.Holder{share.User("vic"), share.Admin("admin")} {
		smallest := share.New(share.Options{Size: 2, Reserved: 1})
		for _, holder := range []share.Holder{holderOf(results.Slow), holderOf(results.Quick), own} {
			if _, err := smallest.Take(holder, 1); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestAFixedRangeInThePastSeldomRunsAgain(t *testing.T) {
	job := newJob(&dashboardtest.Past{}, definition.Number, "SELECT COUNT(*) AS n FROM devices")
	for to, want := range map[string]time.Duration{"": 0, "1h": 0, "2030-01-03": 0, "2030-01-01": settledInterval} {
		job.To = to
		if o, _ := run(t, job, nil); o.MinInterval != want {
			t.Errorf("to %q: %v", to, o.MinInterval)
		}
	}
}

func TestAFixedRangeOfATopicKeepsRunningBecauseOfRepairs(t *testing.T) {
	past := &dashboardtest.Past{}
	past.Add("daily", "a", time.Hour, "{}")
	job := newJob(past, definition.Number, "SELECT COUNT(*) AS n FROM daily")
	job.To = "2030-01-01"
	if o, _ := run(t, job, nil); o.MinInterval != 0 {
		t.Errorf("the panel waits for %v", o.MinInterval)
	}
}

func TestALateUploadChangesAPanelByMeasurement(t *testing.T) {
	past := &dashboardtest.Past{}
	job := newJob(past, definition.TimeSeries, "SELECT System.Timestamp() AS time, SUM(v) AS v FROM devices GROUP BY TumblingWindow(minute, 1)")
	byArrival := job.Key()
	if job.Measured = true; job.Key() == byArrival {
		t.Error("both kinds of time share a result")
	}
	past.Upload("d", 2*time.Minute, `{"v":1}`)
	past.Advance(time.Minute)
	first, _ := run(t, job, nil)
	past.Upload("d", 8*time.Minute, `{"v":2}`)
	past.Advance(time.Second)
	if _, r := run(t, job, first.State); len(r.Times) != 2 || r.Times[1]-r.Times[0] != 5*60_000 || *r.Series[0].Values[0] != 2 {
		t.Errorf("after the upload, the chart is %+v", r)
	}
	job.From, job.To = "2030-01-02T11:00:00Z", "2030-01-02T11:55:00Z"
	if o, r := run(t, job, nil); o.MinInterval != 0 || len(r.Times) != 1 {
		t.Errorf("a fixed range in the past is kept for %v, and has %+v", o.MinInterval, r)
	}
}
