package panels

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/windows"
)

func TestATimelineHasTheLastColumnAsItsState(t *testing.T) {
	var past dashboardtest.Past
	for i, door := range []string{`"open"`, `null`, `true`, `"open"`, `2`} {
		past.Add("doors", "", time.Duration(50-10*i)*time.Second, `{"floor":3,"door":`+door+`}`)
	}
	o, r := run(t, newJob(&past, definition.States, "SELECT System.Timestamp() AS time, [floor], door FROM doors"), nil)
	if want := `"series":[{"name":"3","values":[0,1,0,2]}],"states":["open","true","2"]`; !strings.Contains(string(o.JSON), want) || r.Truncated {
		t.Errorf("the result is %s, want %s", o.JSON, want)
	}
	for i := range maxStates {
		past.Add("doors", "", time.Duration(5000-i)*time.Millisecond, fmt.Sprintf(`{"floor":3,"door":"s%d"}`, i))
	}
	_, r = run(t, newJob(&past, definition.States, "SELECT System.Timestamp() AS time, door FROM doors"), nil)
	if values := r.Series[0].Values; !r.Truncated || *values[len(values)-1] != -1 {
		t.Errorf("too many states: truncated is %t, and the last state is %v", r.Truncated, *values[len(values)-1])
	}
}

func TestCalendarRangesBeginAtMidnight(t *testing.T) {
	now := time.Date(2030, 3, 31, 15, 4, 5, 0, time.UTC)
	var buckets []windows.Tick
	for span, day := range map[string]int{definition.Today: 31, definition.ThisMonth: 1} {
		r, err := (&Job{Span: span}).Range(now)
		if want := (pastsql.Range{Span: windows.SpanOfMillis(time.Date(2030, 3, day, 0, 0, 0, 0, time.UTC).UnixMilli(), now.UnixMilli())}); err != nil || r != want {
			t.Errorf("%s is %v, want %v: %v", span, r, want, err)
		}
		buckets = append(buckets, bucketFor(definition.Columns, r, length{}, true).fixed)
	}
	if slices.Sort(buckets); !slices.Equal(buckets, []windows.Tick{30 * windows.Minute, windows.Day}) {
		t.Errorf("the columns are %v wide", buckets)
	}
}
