package panels

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

func TestPanelsHaveDoubtsOnlyWhileTheTableHasThem(t *testing.T) {
	const overTime = "SELECT System.Timestamp() AS time, SUM(v) AS v FROM totals GROUP BY TumblingWindow(second, @bucket)"
	const total = "SELECT SUM(v) AS v FROM totals"

	for kind, sql := range map[definition.Kind]string{
		definition.TimeSeries: overTime, definition.States: overTime, definition.Table: total, definition.Gauge: total,
	} {
		past := &dashboardtest.Past{}
		past.Add("totals", "d", time.Minute, `{"v":1}`)
		end := past.Now().Add(-5 * time.Minute)
		entry := doubts.Entry{Ends: windows.Instant(windows.TickOf(end)), Doubt: doubts.Doubt{State: doubts.Outdated, Cause: reasons.Reason{Code: reasons.QueryChanged}}}
		writer := doubts.Writer{Layout: doubts.Layout{Length: 2 * windows.Minute}, Entries: doubts.Set{entry}}

		var state any
		refresh := func() (n notes) {
			outcome, _ := run(t, newJob(past, kind, sql), state)
			if err := json.Unmarshal(outcome.JSON, &n); err != nil {
				t.Fatal(err)
			}
			state = outcome.State
			return n
		}

		past.Doubts = doubts.Table{Topic: "totals", Writers: []doubts.Writer{writer}, Now: windows.TickOf(past.Now())}
		want := []doubts.Period{{From: end.Add(-2 * time.Minute).UnixMilli(), To: end.UnixMilli(), State: doubts.Outdated, Reason: "the query has changed"}}
		if n := refresh(); !n.has(doubts.OutdatedRows) || !reflect.DeepEqual(n.Doubts, want) {
			t.Errorf("%s: got %+v, want a warning and %+v", kind, n, want)
		}

		past.Doubts = doubts.Table{}
		past.Advance(5 * time.Second)
		if n := refresh(); n.has(doubts.OutdatedRows) || n.Doubts != nil {
			t.Errorf("%s: the refresh after a repair has %+v", kind, n)
		}
	}
}
