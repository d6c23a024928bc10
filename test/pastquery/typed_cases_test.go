package pastquery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

// fewReadings has three readings, 15 hours apart. The last has only misfits.
func fewReadings(t *testing.T) *typedTable {
	return tableOf(t,
		`{"t":20,"rssi":-70,"serial":8000000000000000001,"fw":"9.5","door":true,"due":"2025-10-25","read_at":"2025-10-25 08:00:00"}`,
		`{"t":"21","rssi":"-80","serial":8000000000000000002,"fw":"100.25","door":false,"due":"2025-10-26","read_at":"2025-10-25T08:00:00Z"}`,
		`{"t":"n/a","rssi":"weak","serial":0.5,"fw":"beta","door":"ajar","due":"never","read_at":7}`,
	)
}

func tableOf(t *testing.T, bodies ...string) *typedTable {
	var buffer rowfile.Buffer
	for i, body := range bodies {
		buffer.Add(&history.Row{Key: []byte("a"), Time: start + int64(i)*15*3600_000, Offset: int64(i), Body: []byte(body)})
	}
	table := &typedTable{}
	table.files.add(t, &buffer, &shred.Registry{}, false)
	return table
}

func TestValuesHaveTheTypesOfTheirColumns(t *testing.T) {
	const steps = " FROM (SELECT time - lag(time) OVER (ORDER BY time) AS step FROM devices) s"
	table := fewReadings(t)
	for _, c := range []struct {
		query, rows string
		notices     int
	}{
		{"SELECT due::date::text FROM devices WHERE due = '2025-10-25' AND read_at = '2025-10-25 08:00'", "[[2025-10-25]]", 1},
		{"SELECT read_at, payload.due::date FROM devices", "[[2025-10-25 08:00:00 2025-10-25] [2025-10-25 04:00:00 2025-10-26] [NULL NULL]]", 2},
		{"SELECT payload->>'door', t::text, due::text FROM devices", "[[true 20 2025-10-25] [false 21 2025-10-26] [ajar n/a never]]", 0},
		{"SELECT count(*), count(t), avg(t * 2), sum(t & 1), avg(rssi + 1) FROM devices", "[[3 2 41 1 -74]]", 2},
		{"SELECT fw FROM (SELECT *, row_number() OVER () FROM devices) d WHERE t = 'n/a' AND due IN ('never')", "[[beta]]", 0},
		{"SELECT t::text AS label, count(*) FROM devices GROUP BY t ORDER BY t", "[[20 1] [21 1] [NULL 1]]", 1},
		{"SELECT min(fw), avg(fw), count(*) FILTER (WHERE fw > '9') FROM devices", "[[100.25 54.875 2]]", 1},
		{"SELECT min(serial), max(serial) - min(serial), max(payload.serial + 0) FROM devices", "[[8000000000000000001 1 8000000000000000002]]", 1},
		{"SELECT sum(step), extract(hour FROM sum(step)), max(step * 2), avg(step + '1 mon')" + steps, "[[30:00:00 30 30:00:00 1 mon 15:00:00]]", 0},
		{"SELECT date '2025-01-01' + CASE WHEN fw = 'beta' THEN interval '1 year' END FROM devices", "[[NULL] [NULL] [2026-01-01 00:00:00]]", 0},
		{"SELECT count(*) FROM (SELECT interval '1 day' UNION SELECT interval '24 hours') s", "[[1]]", 0},
		{"SELECT timestamptz '2025-11-02 01:30', timestamptz '2025-07-01 12:00Z' AT TIME ZONE 'CET'", "[[2025-11-02 01:30:00-05 2025-07-01 13:00:00]]", 0},
		{"SELECT age(date '2025-03-01', date '2024-01-31'), time '23:00' + interval '2 hours', interval '1.5' day", "[[1 year 1 mon 1 day 01:00:00 1 day]]", 0},
		{"SELECT make_interval(days => 3, mins => 5), make_timestamptz(2025, 1, 2, 3, 4, 5.5, '+01')", "[[3 days 00:05:00 2025-01-01 21:04:05.5-05]]", 0},
		{"SELECT to_date('2011 12 18', 'YYYY  MM DD'), to_timestamp('3 feb 24 12:30 AM', 'DD Mon YY HH:MI PM')", "[[2011-12-18 2024-02-03 00:30:00-05]]", 0},
		{"SELECT min(serial::float8), sum(door::int) FROM devices", "[[0.5 1]]", 1},
		{"SELECT door::int FROM devices GROUP BY door ORDER BY 1", "[[0] [1] [NULL]]", 1},
		{"SELECT fw FROM devices WHERE t IN (SELECT 'n/a')", "[[beta]]", 0},
		{`SELECT count("Time"), count("DeviceId") FROM devices d WHERE d."TIME" = time`, "[[3 3]]", 0},
		{"SELECT rssi + 1 AS rssi, 1 AS t FROM devices t WHERE rssi = '-80' AND t::text = '21'", "[[-79 1]]", 0},
		{"SELECT count(lat) FROM (SELECT gps.lat FROM devices) gps", "[[0]]", 1},
		{"SELECT count(GetMetadataPropertyValue(d, 'deviceId')), count(DATEADD(d, 1, time)) FROM devices d", "[[3 3]]", 0},
		{"SELECT count(*) FROM devices WHERE fw <> 'beta' AND fw = 9.50", "[[1]]", 1},
		{"SELECT percentile_cont(NULL) WITHIN GROUP (ORDER BY length(fw)) FROM devices", "[[NULL]]", 0},
		{"SELECT '-infinity'::timestamptz", "[[0001-01-01 00:00:00+00]]", 0},
		{"SELECT CASE WHEN 0 = 0 THEN 0 ELSE 1 / 0 END, 1 / (count(*) - 3) FROM devices", "[[0 NULL]]", 0},
	} {
		rows, notices, err := table.ask(t, c.query, "America/New_York")
		if err != nil || fmt.Sprint(rows) != c.rows || len(notices) != c.notices {
			t.Errorf("%s: got %v with the notices %q, %v; want %s with %d notices", c.query, rows, notices, err, c.rows, c.notices)
		}
	}
}

func TestTheNoticeOfAnUnknownNameSuggestsAColumn(t *testing.T) {
	table := fewReadings(t)
	for name, want := range map[string]string{
		"device_id": `"deviceId"`, "seriel": `"serial"`, "read": `"read_at"`, `"fault"`: "single quotes",
		"f": "spelling", "site": "spelling", "ts": "the column time",
	} {
		rows, notices, err := table.ask(t, "SELECT count("+name+") FROM devices", "UTC")
		if err != nil || fmt.Sprint(rows) != "[[0]]" || len(notices) != 1 || !strings.Contains(notices[0], want) {
			t.Errorf("%s: got %v with the notices %q, %v; want a notice with %s", name, rows, notices, err, want)
		}
	}

	// The table lists this column, so its name is no mistake.
	if rows, notices, err := table.ask(t, "SELECT count(seen) FROM devices", "UTC"); err != nil || fmt.Sprint(rows) != "[[0]]" || len(notices) != 0 {
		t.Errorf("seen: got %v with the notices %q, %v", rows, notices, err)
	}
}

func TestMistakesAreErrorsInTheWordsOfTheQuery(t *testing.T) {
	table := fewReadings(t)
	for _, c := range [][2]string{
		{"SELECT count(d) FROM devices d", "d is a table"},
		{"SELECT count(d) FROM (VALUES ('a')) v(id) LEFT JOIN devices d ON id = deviceId", "d is a table"},
		{"SELECT 1 FROM devices d WHERE devices.fw = 'beta'", "use its alias d"},
		{"SELECT t * 1.8 + 32 f FROM devices WHERE f > 70", "repeat its expression"},
		{"SELECT 1 FROM devices a, (SELECT t FROM devices WHERE deviceId = a.deviceId) b", "LATERAL"},
		{"SELECT (SELECT fw FROM devices b WHERE b.time > a.time) FROM devices a", "a single value: the subquery in line 1 has more than one row"},
		{"SELECT array_agg(t) FROM devices, generate_series(1, 6000)", "compute array_agg(t):"},
		{"SELECT avg(door) FROM devices", "door has the type boolean, but must have"},
		{"SELECT avg(time) FROM devices", ": time has the type"},
		{"SELECT time, count(*) FROM devices", " time "},
		{"SELECT 1 FROM devices WHERE time > 2027-01-01", "single quotes"},
		{"SELECT sum(lead(time) OVER (ORDER BY time) - time) FROM devices", "cannot contain a window function"},
		{"SELECT avg(round(t) > fw::float8) FROM devices", "round(t) > fw has"},
	} {
		_, _, err := table.ask(t, c[0], "UTC")
		if err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want an error with %q", c[0], err, c[1])
		}
	}
}

func TestConditionsSeeTheBooleansInAColumnOfNumbers(t *testing.T) {
	table := tableOf(t, `{"t":1}`, `{"t":0}`, `{"t":true}`, `{"t":false}`)
	for _, condition := range []string{"t", "NOT t", "t = true", "t::boolean", "t IS TRUE"} {
		rows, _, err := table.ask(t, "SELECT count(*) FROM devices WHERE "+condition, "UTC")
		if err != nil || fmt.Sprint(rows) != "[[2]]" {
			t.Errorf("%s: got %v, %v; want 2", condition, rows, err)
		}
	}
}

func TestAColumnHasANestedAndAFlatField(t *testing.T) {
	rows, _, err := tableOf(t, `{"wind":{"max":4}}`, `{"wind.max":5}`).ask(t, `SELECT sum("wind.max"), sum(wind.max) FROM devices`, "UTC")
	if err != nil || fmt.Sprint(rows) != "[[9 4]]" {
		t.Errorf("got %v, %v", rows, err)
	}
}
