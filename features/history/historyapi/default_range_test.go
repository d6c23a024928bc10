package historyapi

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/warning"
)

func TestTimeConditionsWidenTheDefaultRangeOrGetAWarning(t *testing.T) {
	const usual, asked, start = "2030-01-01T12", "2029-12-20T00", "1970-01-01T00"
	expand := strings.NewReplacer("?", "SELECT t FROM devices WHERE", "ARRIVAL", "EventEnqueuedUtcTime", "OLD", "'2029-12-20'", "NEW", "'2030-01-02T06:00:00Z'")
	b := newBench(t, fleet())
	b.sources["daily"] = []memoryPart{fleet()}
	for _, c := range []struct {
		query, from string
		warns       bool
	}{
		{"? t > 3 AND door = 'open' AND ARRIVAL IS NOT NULL", usual, false},
		{"? ARRIVAL >= OLD", asked, false},
		{"? ARRIVAL >= NEW", usual, false},
		{"? OLD < IoTHub.EnqueuedTime AND t > 1 AND ARRIVAL < NEW", asked, false},
		{"? ARRIVAL BETWEEN OLD AND NEW AND DATEPART(hour, ARRIVAL) = 8", asked, false},
		{"? ARRIVAL IN (NEW, OLD)", asked, false},
		{"? NOT (ARRIVAL < OLD OR t = 1)", asked, false},
		{"? System.Timestamp() > DATEADD(day, -1, '2029-12-21')", asked, false},
		{"? CAST(ARRIVAL AS datetime) > CAST(OLD AS datetime) OR ARRIVAL = NEW", asked, false},
		{"? ARRIVAL < OLD", start, false},
		{"? ARRIVAL NOT BETWEEN OLD AND NEW", start, false},
		{"? ARRIVAL > NEW OR t = 99", start, false},
		{"? ARRIVAL > NEW UNION ALL ? ARRIVAL > OLD", asked, false},
		{"WITH s AS (SELECT ARRIVAL AS seen FROM devices) SELECT COUNT(*) AS n FROM s WHERE seen > OLD", asked, false},
		{"? ARRIVAL > OLD AND t > LAG(t) OVER (LIMIT DURATION(hour, 1))", asked, false},
		{"SELECT a.t FROM devices a JOIN devices b ON a.t = b.t AND DATEDIFF(second, a, b) BETWEEN 0 AND 1 WHERE b.ARRIVAL > OLD", asked, false},
		{"SELECT t FROM daily WHERE $time > OLD", "2029-12-19T23:55", false},
		{"? time > OLD", usual, true},
		{"? time > NEW AND time < '2031-01-01'", usual, false},
		{"? YEAR(time) = 2029", usual, true},
		{"? ARRIVAL > time", usual, true},
		{"? DATEDIFF(day, ARRIVAL, NEW) < 7", usual, true},
		{"? DATEADD(day, 7, ARRIVAL) > NEW", usual, true},
		{"SELECT t FROM devices TIMESTAMP BY time WHERE System.Timestamp() > OLD", usual, true},
		{"SELECT t FROM devices TIMESTAMP BY DATEADD(second, ts, '1970-01-01') WHERE ts > 1700000000", usual, true},
		{"SELECT deviceId FROM devices GROUP BY 1 HAVING MAX($time) < now() - interval '2 days'", usual, true},
		{"SELECT deviceId FROM devices GROUP BY 1 HAVING MAX($time) < now() - interval '2 hours'", usual, false},
		{"SELECT COUNT(*) FILTER (WHERE $time > OLD) FROM devices", usual, true},
		{"SELECT COUNT(*) FILTER (WHERE $time < '2029-12-25') FROM devices WHERE ARRIVAL > OLD", asked, false},
		{"SELECT g, COUNT(t) FROM generate_series(timestamp OLD, timestamp NEW, interval '1 day') g LEFT JOIN devices ON $time::date = g GROUP BY 1", usual, true},
		{"? deviceId NOT IN (SELECT deviceId FROM devices WHERE ARRIVAL > OLD)", asked, true},
		{"SELECT deviceId FROM $twins WHERE deviceId NOT IN (SELECT deviceId FROM devices WHERE ARRIVAL > OLD)", asked, false},
	} {
		for _, more := range []string{"", `,"from":"1d"`} {
			a := b.answer(expand.Replace(c.query), more)
			warns := slices.ContainsFunc(a.Warnings, func(w warning.Coded) bool { return w.Code == "defaultRange" })
			if !strings.HasPrefix(a.From, c.from) || warns != c.warns {
				t.Errorf("%s%s: from %s with the warnings %v", c.query, more, a.From, a.Warnings)
			}
			c.from, c.warns = usual, false // a range that the user has chosen stays as it is
		}
	}
	if a := b.answer(expand.Replace("? ARRIVAL > OLD"), ""); len(a.Rows) != 4 {
		t.Errorf("the wider range has the rows %s", a.Rows)
	}
}
