package panels

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/dashboards/dashboardtest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/doubts"
)

// meterRig has meters in Berlin that count 1 in each hour. Its clock stands at 2 January 2030, 13:00 local time.
type meterRig struct {
	dashboardtest.Past
	zone *time.Location
}

func newMeterRig(t *testing.T) *meterRig {
	t.Helper()
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	return &meterRig{zone: zone}
}

func (r *meterRig) date(text string) time.Time {
	at, _ := time.ParseInLocation(time.DateOnly, text, r.zone)
	return at
}

// read adds a reading for each midnight, or each hour, from one date to another.
func (r *meterRig) read(meter, first, last string, hourly bool) {
	for at := r.date(first); !at.After(r.date(last)) && !at.After(r.Now()); at = at.Add(time.Hour) {
		if hourly || at.Hour() == 0 {
			r.Add(history.Devices, meter, r.Now().Sub(at), fmt.Sprintf(`{"energy":%d}`, at.Unix()/3600))
		}
	}
}

// increase returns a query as the console writes it. An empty unit gives a total, and group may be empty.
func increase(unit, group string) string {
	inner, columns, keys := "day", "", []string{}
	if group != "" {
		columns, keys = group+", ", append(keys, group)
	}
	if unit != "" {
		inner, columns, keys = unit, "System.Timestamp() AS time, "+columns, append(keys, "TumblingWindow("+unit+", 1)")
	}

	text := fmt.Sprintf(`WITH meters AS (SELECT deviceId, INCREASE(energy) AS used FROM devices TIMESTAMP BY DATEADD(microsecond, -1, $time)
		GROUP BY deviceId, TumblingWindow(%s, 1) HOLD Duration(day, 40))
		SELECT %sSUM(used) AS kWh, COUNT(DISTINCT deviceId) - COUNT(DISTINCT CASE WHEN used IS NOT NULL THEN deviceId END) AS [$missing]
		FROM meters`, inner, columns)
	if len(keys) > 0 {
		text += " GROUP BY " + strings.Join(keys, ", ")
	}
	return text
}

type comparedResult struct {
	Columns []string
	Rows    []struct {
		DeviceID string
		KWh      *float64
		Compared struct{ KWh *float64 } `json:"$compared"`
	}
	Periods  labels
	Starts   []int64
	Series   []encodedLine
	SoFar    doubts.SoFar
	Doubts   []doubts.Period
	Warnings []warning.Coded
	Begins   int64
	Compared comparedRange
}

// show runs a panel. The range is a name, or two dates.
func (r *meterRig) show(t *testing.T, kind definition.Kind, text string, compare definition.Comparison, span string) (got comparedResult) {
	t.Helper()
	job := &Job{Sources: Sources{Past: r}, Kind: kind, Query: definition.Query{SQL: text}, Zone: r.zone.String(), Measured: true, Compare: compare, Span: span}
	if from, to, isFixed := strings.Cut(span, " "); isFixed {
		job.From, job.To = r.date(from).Format(time.RFC3339), r.date(to).Format(time.RFC3339)
	}

	first, _ := run(t, job, nil)
	refreshed, _ := run(t, job, first.State)
	if err := json.Unmarshal(first.JSON, &got); err != nil || string(refreshed.JSON) != string(first.JSON) {
		t.Fatalf("%s gives %s, then %s, %v", text, first.JSON, refreshed.JSON, err)
	}
	return got
}

func pair(value, compared *float64) string {
	text := func(v *float64) string {
		if v == nil {
			return "-"
		}
		return fmt.Sprint(*v)
	}
	return text(value) + "/" + text(compared)
}

// values returns each value with its compared value, such as "24/23".
func (c *comparedResult) values() string {
	var all []string
	for _, row := range c.Rows {
		all = append(all, row.DeviceID+pair(row.KWh, row.Compared.KWh))
	}
	for _, line := range c.Series {
		for i := range line.Values {
			all = append(all, pair(line.Values[i], line.Compared[i]))
		}
	}
	return strings.Join(all, " ")
}

func TestEachPeriodIsComparedWithItsCounterpart(t *testing.T) {
	t.Parallel()
	r := newMeterRig(t)
	r.read("a", "2026-12-01", "2030-01-03", false)

	const period, month, year = definition.PreviousPeriod, definition.PreviousMonth, definition.PreviousYear
	for name, c := range map[string]struct {
		unit, span, want string
		compare          definition.Comparison
	}{
		"months after a leap year":      {unit: "month", compare: year, span: "2029-01-01 2029-04-01", want: "744/744 672/696 743/743"},
		"months in a row":               {unit: "month", compare: period, span: "2029-02-01 2029-05-01", want: "672/744 743/672 720/743"},
		"a leap day has no counterpart": {unit: "day", compare: year, span: "2028-02-28 2028-03-02", want: "24/24 24/- 24/24"},
		"a leap day is not shown":       {unit: "day", compare: year, span: "2029-02-28 2029-03-02", want: "24/24 24/24"},
		"only a leap day":               {unit: "day", compare: year, span: "2028-02-29 2028-03-01", want: "24/-"},
		"days around summer time":       {unit: "day", compare: period, span: "2029-03-25 2029-03-27", want: "23/24 24/23"},
		"days of a longer month":        {unit: "day", compare: month, span: "2029-03-28 2029-04-02", want: "24/24 24/- 24/- 24/- 24/24"},
		"years":                         {unit: "year", compare: period, span: "2028-01-01 2030-01-01", want: "8784/8760 8760/8784"},
		"the total of last year":        {compare: period, span: definition.LastYear, want: "8760/8784"},
		"the total of last month":       {compare: period, span: definition.LastMonth, want: "744/720"},
		"the total of two days":         {compare: period, span: "2029-03-26 2029-03-28", want: "48/47"},
		"the last day of a month":       {compare: month, span: "2029-04-30 2029-05-01", want: "24/24"},
		"an open month":                 {unit: "month", compare: year, span: definition.ThisYear, want: "24/24"},
		"a range that ends later":       {compare: year, span: "2030-01-01 2031-01-01", want: "24/24"},
	} {
		kinds := []definition.Kind{definition.Table}
		if c.unit != "" {
			kinds = append(kinds, definition.Columns)
		}
		for _, kind := range kinds {
			if got := r.show(t, kind, increase(c.unit, ""), c.compare, c.span); got.values() != c.want || got.Warnings != nil {
				t.Errorf("%s as %s: got %s with the warnings %v, want %s", name, kind, got.values(), got.Warnings, c.want)
			}
		}
	}
}

func TestARepeatedHourIsComparedOnce(t *testing.T) {
	t.Parallel()
	r := newMeterRig(t)
	r.read("a", "2029-10-27", "2029-11-30", true)

	for _, kind := range []definition.Kind{definition.Table, definition.Columns} {
		got := r.show(t, kind, increase("hour", ""), definition.PreviousMonth, "2029-11-28 2029-11-29")
		if want := strings.TrimSpace(strings.Repeat("1/1 ", 24)); got.values() != want || got.Warnings != nil {
			t.Errorf("%s: got %s with the warnings %v", kind, got.values(), got.Warnings)
		}
	}
}

func TestAnOpenRangeIsComparedWithTheSamePartOfThePreviousOne(t *testing.T) {
	t.Parallel()
	r := newMeterRig(t)
	r.read("a", "2029-12-01", "2030-01-03", true)

	for span, start := range map[string]string{definition.Today: "2030-01-01", definition.ThisMonth: "2029-12-01", definition.ThisYear: "2029-01-01"} {
		got := r.show(t, definition.Number, increase("", ""), definition.PreviousPeriod, span)
		length := got.SoFar.To - got.SoFar.From
		if from := r.date(start).UnixMilli(); length == 0 || got.Compared.From != from || got.Compared.To != from+length {
			t.Errorf("%s is open in %v, and is compared with %v", span, got.SoFar, got.Compared)
		}
	}

	january := doubts.SoFar{From: r.date("2030-01-01").UnixMilli(), To: r.date("2030-02-01").UnixMilli()}
	for span, want := range map[string]doubts.SoFar{definition.ThisYear: january, definition.LastMonth: {}} {
		if got := r.show(t, definition.Table, increase("month", ""), "", span); got.SoFar != want {
			t.Errorf("%s is open in %v, want %v", span, got.SoFar, want)
		}
	}
}

func TestATotalSaysWhenItsReadingsBegin(t *testing.T) {
	t.Parallel()
	r := newMeterRig(t)
	r.read("a", "2028-11-01", "2030-01-01", false)

	got := r.show(t, definition.Number, increase("", ""), definition.PreviousYear, definition.LastYear)
	begins, beginsAt := r.date("2028-11-01").UnixMilli(), r.date("2029-11-01").UnixMilli()
	if got.Begins != 0 || got.Compared.Begins != begins || got.Compared.BeginsAt != beginsAt {
		t.Errorf("the year begins at %d, and the compared year is %+v", got.Begins, got.Compared)
	}
}

func TestADeadMeterHasNoValueAndMarksItsSum(t *testing.T) {
	t.Parallel()
	r := newMeterRig(t)
	r.read("a", "2028-04-01", "2029-07-01", false)
	r.read("b", "2028-04-01", "2028-06-01", false)
	const span = "2029-05-01 2029-07-01"

	table := r.show(t, definition.Table, increase("month", "deviceId"), definition.PreviousYear, span)
	if got, want := table.values(), "a744/744 b-/744 a720/720 b-/-"; got != want || table.Warnings != nil || len(table.Columns) != 3 {
		t.Errorf("got %s in %v with the warnings %v, want %s", got, table.Columns, table.Warnings, want)
	}
	if start := table.Periods.Bounds[1][0]; start != r.date("2029-05-01").UnixMilli() {
		t.Errorf("the dead meter's period starts at %v", time.UnixMilli(start))
	}

	sum := r.show(t, definition.Columns, increase("month", ""), definition.PreviousYear, span)
	if len(sum.Warnings) != 1 || sum.Warnings[0].Code != doubts.IncompleteRows || sum.values() != "744/1488 720/720" {
		t.Errorf("the sums are %s with the warnings %v", sum.values(), sum.Warnings)
	}
	if len(sum.Doubts) != 1 || sum.Doubts[0].From != r.date("2029-06-01").UnixMilli() || sum.Doubts[0].To != r.date("2029-07-01").UnixMilli() {
		t.Errorf("the June of the compared year is not marked: %v", sum.Doubts)
	}
}

func TestTheRowsOfATopicAreComparedWithTheirPredecessors(t *testing.T) {
	t.Parallel()
	rows := newPeriodRig(t, "Europe/Berlin")
	job := &Job{Sources: Sources{Past: rows}, Query: definition.Query{SQL: "SELECT $start AS month, h AS kWh FROM monthly"}, Zone: "Europe/Berlin", Compare: definition.PreviousPeriod}
	job.From, job.To = rows.date("2026-02-01").Format(time.RFC3339), rows.date("2026-05-01").Format(time.RFC3339)

	for _, job.Kind = range []definition.Kind{definition.Table, definition.Columns} {
		var got comparedResult
		o, _ := run(t, job, nil)
		if err := json.Unmarshal(o.JSON, &got); err != nil || got.values() != "672/744 743/672 720/743" {
			t.Errorf("%s gives %s, %v", job.Kind, o.JSON, err)
		}
	}
}
