package past

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func typed(id string, seconds int64, body, readings string) history.Row {
	row := message(id, seconds, body)
	row.Readings = []byte(readings)
	return row
}

func reading(seconds int64, object string) string {
	return string(device.Readings(nil).Append(t0+seconds*1000, []byte(object)))
}

func TestReadingsTakeThePlaceOfAJSONBody(t *testing.T) {
	created := message("plain", 50, `{"t":5}`)
	created.Properties = []byte(`{"$.ctime":"2026-01-01T00:00:03Z"}`)
	unset := message("plain", 60, `{"t":6}`)
	unset.Properties = []byte(`{"iothub-creation-time-utc":"1970-01-01T00:00:03Z"}`)
	o := Options{Reader: readerOf([]history.Row{
		typed("a", 10, `{"t":"68"}`, `[0,{"t":1}]`+"\n"),
		typed("a", 20, "70\n71", reading(8, `{"t":2}`)+`"a bad line"`+"\n"+reading(-5, `{"t":3}`)),
		typed("a", 30, "", reading(7, `{"t":4}`)),
		typed("a", 40, `{"t":99}`, `"no driver"`+"\n"),
		typed("a", 45, `{"t":99}`, device.NoReadings),
		created, unset,
	}, 3)}
	const query = "SELECT t, DATEDIFF(second, '2026-01-01', $time) AS s FROM devices"
	out := runQuery(t, query, o)
	if want := `{"t":1,"s":10} {"t":2,"s":8} {"t":3,"s":-5} {"t":4,"s":7} {"t":5,"s":3} {"t":6,"s":60}`; out.text() != want || out.stats.BadRecords != 2 {
		t.Errorf("by arrival: %+v", out)
	}
	o.Measured, o.From, o.To = true, t0, t0+25_000
	out = runQuery(t, query, o)
	if want := `{"t":5,"s":3} {"t":4,"s":7} {"t":2,"s":8} {"t":1,"s":10}`; out.text() != want || out.stats.BadRecords != 1 {
		t.Errorf("by measurement: %+v", out)
	}

	o.Measured = false
	q, err := Compile("SELECT x FROM devices WHERE x > 0", CompileOptions{Payload: pipeline.Payload{Format: pipeline.CSV, Columns: pipeline.ColumnsOf("x")}})
	if err != nil {
		t.Fatal(err)
	}
	if out := runCompiled(t.Context(), q, o); out.text() != `{"x":70} {"x":71}` {
		t.Errorf("as CSV: %+v", out)
	}

	var got []string
	err = Records(t.Context(), history.Devices, history.Body, o, func(_ int32, r *logrecord.Record) error {
		got = append(got, string(r.Value)+string(r.Header(device.HeaderReadings)))
		return nil
	})
	if err != nil || len(got) != 2 || got[0] != `{"t":"68"}[0,{"t":1}]`+"\n" {
		t.Errorf("the records are %q (%v)", got, err)
	}
}

func TestLateUploadsGiveTheRowsOfPunctualDelivery(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var punctual, late []history.Row
	for i := range int64(300) {
		punctual = append(punctual, message(fmt.Sprint("d", i%2), 7*i, fmt.Sprintf(`{"t":%d,"k":%d}`, random.IntN(50), random.IntN(8))))
	}
	for n, i := range random.Perm(len(punctual)) {
		row := &punctual[i]
		line := device.Readings(nil).Append(row.Time, row.Body)
		switch last := len(late) - 1; {
		case n%5 == 0: // a device without a type
			late = append(late, message(string(row.Key), 9000+int64(n), string(row.Body)))
			late[last+1].Properties = fmt.Appendf(nil, `{"$.ctime":"%s"}`, windows.TickOfMillis(row.Time))
		case late[last].Readings != nil && string(late[last].Key) == string(row.Key):
			late[last].Readings = append(late[last].Readings, line...)
		default:
			late = append(late, typed(string(row.Key), 9000+int64(n), "bytes", string(line)))
		}
	}
	for _, query := range []string{
		"SELECT t, $time, System.Timestamp() AS at FROM devices",
		"SELECT TOP 3 t FROM devices",
		"SELECT COUNT(*) AS n, LASTVALUE(t) AS newest FROM devices GROUP BY deviceId",
		"SELECT deviceId, SUM(t) AS t, System.Timestamp() AS at FROM devices GROUP BY deviceId, HoppingWindow(second, 120, 60)",
		"SELECT SUM(t) AS t FROM devices TIMESTAMP BY DATEADD(second, t, $time) GROUP BY TumblingWindow(second, 60)",
		"SELECT t - LAG(t) OVER (PARTITION BY deviceId LIMIT DURATION(second, 30)) AS d FROM devices",
		"SELECT a.t, b.t AS u FROM devices a JOIN devices b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 1 AND 20",
		"SELECT t FROM devices DEDUPLICATE BY k WITHIN DURATION(second, 60)",
		"SELECT deviceId, AVG(t) AS t FROM devices GROUP BY deviceId, TumblingWindow(second, 60) HOLD DURATION(second, 100)",
	} {
		o := Options{Reader: readerOf(punctual, 40), From: t0 + 300_000, To: t0 + 1500_000}
		want := runQuery(t, query, o)
		o.Reader, o.Measured = readerOf(late, 40), true
		if got := runQuery(t, query, o); len(want.rows) < 2 || got.err != nil || !slices.Equal(got.rows, want.rows) {
			t.Errorf("%s (%v)\n got %.400s\nwant %.400s", query, got.err, got.text(), want.text())
		}
	}
}

func TestATopicsTimeOfMeasurementCanBeAMember(t *testing.T) {
	reader := &historytest.Reader{Sources: map[string][][]history.Row{"clean": {{
		message("k", 10, `{"t":1}`), message("k", 20, `{"t":2,"$time":"soon"}`), message("k", 25, `{"t":9,"$time":"2025-12-31T00:00:00Z"}`),
		message("k", 900, `[{"t":3,"$time":"2026-01-01T00:00:05Z"},{"t":9}]`),
	}}}}
	out := runQuery(t, "SELECT t FROM clean", Options{Reader: reader, From: t0, To: t0 + 30_000, Measured: true})
	if got := strings.Join(out.rows, ""); got != `{"t":3}{"t":1}{"t":2}` {
		t.Errorf("%+v", out)
	}
}
