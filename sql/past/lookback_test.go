package past

import (
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestHoldReadsBeforeTheRangeAndEndsWithIt(t *testing.T) {
	rows := []history.Row{
		message("a", 10, `{"e":1,"at":"2020-01-01T00:00:10Z"}`),
		message("a", 80, `{"e":2,"at":"2020-01-01T00:01:20Z"}`),
		message("a", 130, `{"e":6,"at":"2020-01-01T00:02:10Z"}`),
		message("a", 210, `{"e":9,"at":"2020-01-01T00:03:30Z"}`),
	}
	const (
		from  = "SELECT COUNT(e) AS n, INCREASE(e) AS i, TIME_WHEN(e > 0) AS s FROM "
		group = " GROUP BY deviceId, Tumbling(minute, 1) HOLD Duration(second, 100)"
		want  = `{"n":0,"i":null,"s":30} {"n":1,"i":4,"s":60} {"n":0,"i":null,"s":20}`
	)
	for query, want := range map[string]string{
		from + "devices" + group: want,
		from + "(SELECT deviceId, MAX(e) AS e FROM devices GROUP BY deviceId, Tumbling(second, 5)) x" + group: want,
		from + "devices" + group + " UNION ALL SELECT COUNT(*) AS n, 0 AS i, 0 AS s FROM devices":             `{"n":0,"i":null,"s":30} {"n":1,"i":4,"s":60} {"n":1,"i":0,"s":0} {"n":0,"i":null,"s":20}`,
		// The range limits the arrival time, so these old readings count from the first that arrived in it.
		from + "devices TIMESTAMP BY at" + group: `{"n":1,"i":4,"s":50} {"n":0,"i":null,"s":50}`,
	} {
		for size := 1; size <= 4; size += 3 {
			got := runQuery(t, query, Options{Reader: readerOf(rows, size), From: t0 + 90_000, To: t0 + 200_000})
			if got.err != nil || got.text() != want || len(got.warnings) > 0 {
				t.Errorf("%s, parts of %d:\n got %s\nwant %s\n%v %v", query, size, got.text(), want, got.err, got.warnings)
			}
		}
	}
}
