package panels

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// periodRig has topics with rows of a time zone, whose member h is the length of the row's period in hours.
type periodRig struct {
	dashboardtest.Past
	zone *time.Location
}

func newPeriodRig(t *testing.T, zone string) *periodRig {
	t.Helper()
	location, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	r := &periodRig{zone: location}

	fill := func(topic, from, to string, next func(time.Time) time.Time) {
		for start := r.date(from); start.Before(r.date(to)); start = next(start) {
			end := next(start)
			r.AddRow(topic, start, end, fmt.Sprintf(`{"h":%v,"began":%q,"ended":%q}`, end.Sub(start).Hours(), start.Format(time.RFC3339), end.Format(time.RFC3339)))
		}
	}
	fill("hourly", "2026-09-29", "2026-11-03", func(t time.Time) time.Time { return t.Add(time.Hour) })
	fill("daily", "2025-12-01", "2027-02-01", func(t time.Time) time.Time { return t.AddDate(0, 0, 1) })
	fill("weekly", "2025-11-30", "2027-02-01", func(t time.Time) time.Time { return t.AddDate(0, 0, 7) }) // from Sunday
	fill("monthly", "2019-01-01", "2028-01-01", func(t time.Time) time.Time { return t.AddDate(0, 1, 0) })
	fill("yearly", "2019-01-01", "2029-01-01", func(t time.Time) time.Time { return t.AddDate(1, 0, 0) })
	return r
}

func (r *periodRig) date(text string) time.Time {
	at, _ := time.ParseInLocation(time.DateOnly, text, r.zone)
	return at
}

func (r *periodRig) Sources(context.Context, users.User) ([]string, error) {
	return []string{"daily", "hourly", "monthly", "weekly", "yearly"}, nil
}

func (r *periodRig) Describe(_ context.Context, _ users.User, topic string) (sql.SourceTable, error) {
	return sql.NewSourceTable(topic, append([]sql.Column{{Name: "h", Type: syntax.TypeDouble}}, sql.PeriodColumns()...)), nil
}

type periodResult struct {
	result
	Starts   []int64
	Periods  labels
	Warnings []warning.Coded
}

// show runs a panel between two dates of the rig's zone. A query in lower case is in PostgreSQL's dialect.
func (r *periodRig) show(t *testing.T, kind definition.Kind, zone, text, from, to string) (got periodResult) {
	t.Helper()
	job := &Job{Sources: Sources{Past: r}, Kind: kind, Query: definition.Query{SQL: text}, Zone: zone}
	job.From, job.To = r.date(from).Format(time.RFC3339), r.date(to).Format(time.RFC3339)
	if strings.HasPrefix(text, "select") {
		job.Dialect = pastsql.Postgres
	}

	o, _ := run(t, job, nil)
	if err := json.Unmarshal(o.JSON, &got); err != nil || got.Warnings != nil {
		t.Fatalf("%s gives %s, %v", text, o.JSON, err)
	}
	return got
}

func TestARowGoesIntoTheBucketOfItsPeriod(t *testing.T) {
	t.Parallel()
	for _, zones := range []struct{ rows, dashboard string }{
		{"Europe/Berlin", "Europe/Berlin"}, {"America/New_York", ""}, {"Asia/Tokyo", "Europe/Berlin"},
	} {
		r := newPeriodRig(t, zones.rows)
		for _, c := range []struct {
			kind            definition.Kind
			topic, from, to string
			points          int
			firstStart      string
			firstEnd        string
		}{
			{definition.Columns, "daily", "2026-10-25", "2026-10-26", 1, "2026-10-25", "2026-10-26"},
			{definition.TimeSeries, "daily", "2026-03-01", "2026-04-01", 31, "2026-03-01", "2026-03-02"},
			{definition.Columns, "daily", "2026-01-01", "2027-01-01", 12, "2026-01-01", "2026-02-01"},
			{definition.TimeSeries, "daily", "2026-01-01", "2027-01-01", 365, "2026-01-01", "2026-01-02"},
			{definition.Columns, "weekly", "2026-01-04", "2027-01-03", 52, "2026-01-04", "2026-01-11"},
			{definition.Columns, "monthly", "2026-12-01", "2027-01-01", 1, "2026-12-01", "2027-01-01"},
			{definition.Columns, "monthly", "2026-01-01", "2027-01-01", 12, "2026-01-01", "2026-02-01"},
			{definition.TimeSeries, "monthly", "2020-01-01", "2027-01-01", 84, "2020-01-01", "2020-02-01"},
			{definition.Columns, "monthly", "2020-01-01", "2027-01-01", 7, "2020-01-01", "2021-01-01"},
			{definition.TimeSeries, "yearly", "2024-01-01", "2027-01-01", 3, "2024-01-01", "2025-01-01"},
		} {
			for _, text := range []string{
				"SELECT System.Timestamp() AS [time], SUM([h]) AS [h] FROM [%s] WHERE [h] IS NOT NULL GROUP BY TumblingWindow(second, @bucket)",
				"SELECT time_bucket(@bucket, $time) AS t, SUM(h) AS h FROM %s GROUP BY time_bucket(@bucket, $time)",
				"select time_bucket(@bucket * interval '1 second', r.time), sum(h) from %s r group by 1",
			} {
				text = fmt.Sprintf(text, c.topic)
				got := r.show(t, c.kind, zones.dashboard, text, c.from, c.to)
				if len(got.Times) != c.points || len(got.Periods.Bounds) != c.points {
					t.Errorf("%v, %+v: %s has %d points", zones, c, text, len(got.Times))
					continue
				}

				var sum float64
				for _, hours := range got.Series[0].Values {
					sum += *hours
				}
				start, end, first := r.date(c.firstStart), r.date(c.firstEnd), got.Periods.Bounds[0]
				if sum != r.date(c.to).Sub(r.date(c.from)).Hours() || *got.Series[0].Values[0] != end.Sub(start).Hours() {
					t.Errorf("%v, %+v: %s begins with %v of %v hours", zones, c, text, *got.Series[0].Values[0], sum)
				}
				// A bucket of several rows has the edges of the dashboard's zone.
				if time.UnixMilli(first[0]).Sub(start).Abs() > 9*time.Hour || time.UnixMilli(first[1]).Sub(end).Abs() > 9*time.Hour {
					t.Errorf("%v, %+v: %s begins with the period %v", zones, c, text, *first)
				}
			}
		}
	}
}

func TestColumnsAddUpToTheRange(t *testing.T) {
	t.Parallel()
	r := newPeriodRig(t, "Europe/Berlin")
	for at := r.date("2026-01-01"); at.Before(r.date("2026-07-01")); at = at.Add(12 * time.Hour) {
		r.Add("devices", "a", r.Now().Sub(at.Add(time.Minute)), `{"h":1}`)
	}

	for _, c := range []struct {
		source, from, to string
		points           int
	}{
		{"hourly", "2026-10-25", "2026-10-26", 25}, {"hourly", "2026-10-01", "2026-11-01", 31},
		{"daily", "2026-01-01", "2026-04-01", 14}, {"devices", "2026-02-01", "2026-05-01", 14}, // weeks, of which two are partial
		{"devices", "2026-01-01", "2027-01-01", 6},
	} {
		const chart = "SELECT System.Timestamp() AS time, SUM(h) AS h FROM %s GROUP BY TumblingWindow(second, @bucket)"
		columns := r.show(t, definition.Columns, "Europe/Berlin", fmt.Sprintf(chart, c.source), c.from, c.to)
		total := r.show(t, definition.Number, "Europe/Berlin", "SELECT SUM(h) AS h FROM "+c.source, c.from, c.to)

		var sum float64
		for _, hours := range columns.Series[0].Values {
			sum += *hours
		}
		if want := string(total.Rows[0]); fmt.Sprintf(`{"h":%v}`, sum) != want || len(columns.Starts) != c.points {
			t.Errorf("%+v: %d columns add up to %v, and the total is %s", c, len(columns.Starts), sum, want)
		}
	}
}

func TestATableSaysWhichPeriodARowStandsFor(t *testing.T) {
	t.Parallel()
	r := newPeriodRig(t, "Europe/Berlin")
	december := [2]int64{r.date("2026-12-01").UnixMilli(), r.date("2027-01-01").UnixMilli()}

	for text, column := range map[string]string{
		"SELECT $time AS t, h FROM monthly":        "t",
		"SELECT ended, h FROM monthly":             "ended",
		"SELECT $end, $start AS m FROM monthly":    "m",
		"SELECT * FROM monthly":                    "began",
		"select time, h from monthly":              "time",
		"select * from monthly":                    "period_start",
		"SELECT EventEnqueuedUtcTime FROM monthly": "",

		"SELECT a.$end AS t, b.h FROM monthly a JOIN monthly b ON a.h = b.h":                     "t",
		"SELECT System.Timestamp() AS t, SUM(h) FROM monthly GROUP BY Tumbling(second, @bucket)": "t",
		"SELECT System.Timestamp() AS t, SUM(h) FROM daily GROUP BY TumblingWindow(month, 1)":    "t",
		"SELECT date_trunc('month', $start) AS t, SUM(h) FROM daily GROUP BY t":                  "t",
		"select date_trunc('month', period_start) as t, sum(h) from daily group by t":            "t",
	} {
		got := r.show(t, definition.Table, "Europe/Berlin", text, "2026-12-01", "2027-01-01")
		if got.Periods.Column != column || (column != "" && *got.Periods.Bounds[0] != december) {
			t.Errorf("%s has the periods %+v", text, got.Periods)
		}
	}
}

func TestBucketStaysANumberOfSeconds(t *testing.T) {
	t.Parallel()
	r := newPeriodRig(t, "UTC")
	const rate = "SELECT System.Timestamp() AS t, SUM(h) * 3600.0 / @bucket AS share FROM %s GROUP BY TumblingWindow(second, @bucket) -- @bucket"

	for topic, want := range map[string]float64{"daily": 1, "monthly": 28.0 / 30} {
		got := r.show(t, definition.Columns, "", fmt.Sprintf(rate, topic), "2026-01-01", "2027-01-01")
		if share := *got.Series[0].Values[1]; share != want {
			t.Errorf("the second bucket of %s has the share %v, want %v", topic, share, want)
		}
	}
}

func TestARefreshLabelsTheRowsThatAreNew(t *testing.T) {
	t.Parallel()
	r := newPeriodRig(t, "Europe/Berlin")
	job := &Job{Sources: Sources{Past: r}, Kind: definition.Table, Query: definition.Query{SQL: "SELECT $time FROM monthly"}, From: "2027-11-15", To: "2028-06-01"}
	first, _ := run(t, job, nil)

	start, end := r.date("2028-01-01"), r.date("2028-02-01")
	r.AddRow("monthly", start, end, `{}`)
	r.Queries.Store(0)
	second, _ := run(t, job, first.State)
	if want := fmt.Sprintf(",[%d,%d]]", start.UnixMilli(), end.UnixMilli()); !strings.Contains(string(second.JSON), want) || r.Queries.Load() != 1 {
		t.Errorf("%d queries give %s, want %s", r.Queries.Load(), second.JSON, want)
	}
}
