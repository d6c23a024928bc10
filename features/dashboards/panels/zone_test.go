package panels

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
)

func instant(t *testing.T, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

func TestCalendarRangesFollowTheZone(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ span, zone, now, from, to string }{
		{definition.Today, "Europe/Rome", "2030-03-31T23:00:00Z", "2030-04-01T00:00:00+02:00", "2030-03-31T23:00:00Z"},
		{definition.Today, "America/Santiago", "2026-09-06T15:00:00Z", "2026-09-06T01:00:00-03:00", "2026-09-06T15:00:00Z"}, // has no midnight
		{definition.ThisMonth, "America/New_York", "2030-04-01T02:00:00Z", "2030-03-01T00:00:00-05:00", "2030-04-01T02:00:00Z"},
		{definition.LastMonth, "Europe/Rome", "2030-03-31T23:00:00Z", "2030-03-01T00:00:00+01:00", "2030-04-01T00:00:00+02:00"},
		{definition.LastMonth, "", "2030-01-31T10:00:00Z", "2029-12-01T00:00:00Z", "2030-01-01T00:00:00Z"},
	} {
		r, err := (&Job{Span: c.span, Zone: c.zone}).Range(instant(t, c.now))
		if err != nil || r.FromMillis() != instant(t, c.from).UnixMilli() || r.ToMillis() != instant(t, c.to).UnixMilli() {
			t.Errorf("%+v gives %v to %v (%v)", c, time.UnixMilli(r.FromMillis()).UTC(), time.UnixMilli(r.ToMillis()).UTC(), err)
		}
	}
}

func TestAMonthHasAColumnForEachDayOfItsZone(t *testing.T) {
	t.Parallel()
	var past dashboardtest.Past
	for at := instant(t, "2029-09-29T00:00:00Z"); at.Before(past.Now()); at = at.Add(time.Hour) {
		past.Add("devices", "meter", past.Now().Sub(at), `{"kWh":5}`)
	}
	for _, sql := range []string{
		"SELECT System.Timestamp() AS time, SUM(kWh) AS kWh FROM devices GROUP BY TumblingWindow(second, @bucket)",
		"SELECT System.Timestamp() AS time, SUM(kWh) AS kWh FROM devices GROUP BY TumblingWindow(day, 1)",
		"SELECT time_bucket(@bucket, EventEnqueuedUtcTime) AS time, SUM(kWh) AS kWh FROM devices GROUP BY 1",
		"SELECT date_trunc('day', EventEnqueuedUtcTime) AS time, SUM(kWh) AS kWh FROM devices GROUP BY 1",
	} {
		for _, month := range []struct {
			to, first string
			longDay   int
		}{{"", "2029-12-01T00:00:00+01:00", 0}, {"2029-11-15T00:00:00Z", "2029-10-01T00:00:00+02:00", 28}} {
			job := newJob(&past, definition.Columns, sql)
			job.Span, job.To, job.Zone = definition.LastMonth, month.to, "Europe/Rome"
			o, r := run(t, job, nil)
			var days struct{ Starts []int64 }
			if err := json.Unmarshal(o.JSON, &days); err != nil || len(days.Starts) != 31 || days.Starts[0] != instant(t, month.first).UnixMilli() {
				t.Fatalf("%s from %s gives %s (%v)", sql, month.first, o.JSON, err)
			}
			for i, kWh := range r.Series[0].Values {
				hours := int64(24)
				if i+1 == month.longDay {
					hours = 25
				}
				if *kWh != float64(5*hours) || r.Times[i]-days.Starts[i] != hours*time.Hour.Milliseconds() {
					t.Errorf("%s: day %d from %s has %v kWh in %d ms", sql, i+1, month.first, *kWh, r.Times[i]-days.Starts[i])
				}
			}
		}
	}
}

func TestAQueryKeepsTheZoneThatItNames(t *testing.T) {
	t.Parallel()
	var past dashboardtest.Past
	past.Add("devices", "a", time.Minute, `{}`)
	for sql, want := range map[string]string{
		"SELECT date_trunc('month', EventEnqueuedUtcTime) FROM devices":                          "2029-12-31T18:30:00",
		"SELECT date_trunc('day', EventEnqueuedUtcTime, 'UTC') FROM devices":                     "2030-01-02T00:00:00",
		"SELECT date_trunc('day', EventEnqueuedUtcTime AT TIME ZONE 'Asia/Tokyo') FROM devices":  "2030-01-02T00:00:00",
		"SELECT System.WindowStart() FROM devices GROUP BY TumblingWindow(hour, 1)":              "2030-01-02T11:30:00",
		"SELECT System.WindowStart() FROM devices GROUP BY TumblingWindow(week, 1)":              "2029-12-30T18:30:00",
		"SELECT System.WindowStart() FROM devices GROUP BY TumblingWindow(day, 1, 'Asia/Tokyo')": "2030-01-01T15:00:00",
	} {
		job := newJob(&past, definition.Table, sql)
		job.Zone = "Asia/Kolkata"
		if o, _ := run(t, job, nil); !strings.Contains(string(o.JSON), want) {
			t.Errorf("%s gives %s, want %s", sql, o.JSON, want)
		}
	}
}
