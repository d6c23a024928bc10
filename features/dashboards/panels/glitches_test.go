package panels

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
)

func TestAGlitchAtTheEndOfARangeCountsInNeitherRange(t *testing.T) {
	const query = `WITH [$counters] AS (SELECT deviceId AS meter, (v) AS reading FROM devices),
		used AS (SELECT INCREASE(reading) AS step FROM [$counters] GROUP BY meter, TumblingWindow(hour, 1) HOLD Duration(hour, 3))
		SELECT SUM(step) AS used FROM used`

	// The third reading is the last one of the first range.
	for _, c := range []struct {
		name          string
		readings      []int
		first, second int
	}{
		{name: "no glitch", readings: []int{500, 501, 502, 503, 504}, first: 2, second: 2},
		{name: "small spike", readings: []int{500, 501, 505, 503, 504}, first: 1, second: 3},
		{name: "dip", readings: []int{500, 501, 7, 503, 504}, first: 1, second: 3},
		{name: "real jump", readings: []int{500, 501, 9000, 9001, 9002}, first: 8500, second: 2},
		{name: "restart", readings: []int{500, 501, 502, 1, 2}, first: 2, second: 2},
	} {
		past := &dashboardtest.Past{}
		for i, v := range c.readings {
			ago := time.Duration(5-i)*time.Hour - 30*time.Minute
			past.Add("devices", "it's", ago, fmt.Sprintf(`{"v":%d}`, v))
			past.Add("devices", "idle", ago, `{"v":100}`)
		}

		for bounds, want := range map[[2]string]int{{"07", "10"}: c.first, {"10", "12"}: c.second} {
			job := newJob(past, definition.Table, query)
			job.From, job.To = "2030-01-02T"+bounds[0]+":00:00Z", "2030-01-02T"+bounds[1]+":00:00Z"

			outcome, r := run(t, job, nil)
			if string(r.Rows[0]) != fmt.Sprintf(`{"used":%d}`, want) || strings.Contains(string(outcome.JSON), "spike") {
				t.Errorf("%s, hours %v: got %s, want %d", c.name, bounds, outcome.JSON, want)
			}
		}
	}
}
