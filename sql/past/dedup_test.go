package past

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestDuplicatesAreFoundBeforeTheRangeAndInOtherDevices(t *testing.T) {
	rows := []history.Row{
		message("a", -5, `{"seq":1,"v":1}`), message("a", -4, `{"v":2}`), message("a", 5, `{"seq":1,"v":3}`),
		message("a", 15, `{"seq":1,"v":4}`), message("b", 25, `{"seq":1,"v":5}`), message("a", 26, `[{"seq":1,"v":6},{"seq":1,"v":7},{"v":8},{"v":9}]`),
	}
	for _, c := range []struct {
		from, want string
		senders    int
		bad        int64
	}{
		{"devices DEDUPLICATE BY deviceId, seq %s", "[5,6,8,9]", 0, 0},
		{"devices DEDUPLICATE BY deviceId, seq %s WHERE deviceId = 'a' AND v <> 6", "[8,9]", 1, 0},
		{"devices DEDUPLICATE BY seq %s WHERE deviceId = 'a'", "[8,9]", 0, 0},
		{"(SELECT seq AS n, v FROM devices WHERE v > 6) s DEDUPLICATE BY s.n %s", "[7,8,9]", 0, 0},
		{"devices TIMESTAMP BY IIF(v > 5, EventEnqueuedUtcTime, NULL) DEDUPLICATE BY deviceId, seq %s", "[6,8,9]", 0, 1},
	} {
		reader := readerOf(rows, 2)
		got := runQuery(t, "SELECT Collect(v) AS v FROM "+fmt.Sprintf(c.from, "WITHIN Duration(second, 10)"), Options{Reader: reader})
		if got.err != nil || got.text() != `{"v":`+c.want+"}" || got.stats.BadRecords != c.bad || len(reader.Filters[history.Devices].Keys) != c.senders {
			t.Errorf("%s: %+v, %+v", c.from, got, reader.Filters)
		}
	}
}

// The clause moves most of a query behind an operator, which must not change the query's meaning.
func TestDeduplicationWithoutDuplicatesChangesNothing(t *testing.T) {
	rows := randomMessages(rand.New(rand.NewPCG(1, 2)), 40)
	for _, format := range append([]string{
		"SELECT * FROM devices %s",
		"SELECT v + 1 AS v, *, 1 AS site FROM devices %s CROSS APPLY GetArrayElements(list) AS e",
		"SELECT d, d.IoTHub.ConnectionDeviceId, payload.v, GetMetadataPropertyValue(d, 'EventId') AS id FROM devices d %s",
		"SELECT TOP 3 DeviceID, COUNT(d), TopOne() OVER (ORDER BY v) AS best FROM devices d %s GROUP BY deviceId ORDER BY SUM(v) DESC",
		"SELECT DISTINCT UPPER(site) FROM devices %s PARTITION BY PartitionId",
		"CREATE TABLE devices (v bigint, site nvarchar(max)); SELECT * FROM devices %s",
		"WITH s AS (SELECT *, v * 2 AS w FROM devices %s) SELECT w, Collect() FROM s GROUP BY w, TumblingWindow(minute, 1)",
		"WITH s AS (SELECT * FROM devices %s) SELECT deviceId, $twin.tags.x, LAG(s) OVER (LIMIT DURATION(hour, 1)) FROM s s",
		"WITH s AS (SELECT site, SUM(v) AS n FROM devices %s GROUP BY site, TumblingWindow(minute, 1) HAVING n > 9) SELECT site FROM s",
		"SELECT deviceId, TIME_AVG(v) AS m FROM devices %s GROUP BY deviceId, TumblingWindow(minute, 1) HAVING m > 1 HOLD Duration(minute, 1)",
	}, pipelineQueries...) {
		o := Options{Reader: readerOf(rows, 20)}
		want := runQuery(t, fmt.Sprintf(format, ""), o)
		got := runQuery(t, fmt.Sprintf(format, "DEDUPLICATE BY EventEnqueuedUtcTime, deviceId, v, site WITHIN Duration(second, 1)"), o)
		if got.err != nil || !slices.Equal(got.rows, want.rows) {
			t.Errorf("%s: %v\n got %.600s\nwant %.600s", format, got.err, got.text(), want.text())
		}
	}
}
