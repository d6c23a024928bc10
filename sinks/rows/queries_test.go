package rows

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
)

func TestQueriesGiveColumnsTheirTypes(t *testing.T) {
	const byWindow = " FROM devices GROUP BY deviceId, site, TumblingWindow(second, 5)"
	for _, c := range []struct{ query, want string }{
		{"SELECT deviceId, site, COUNT(*) AS n, AVG(t) AS mean, MAX(t) AS top, System.Timestamp() AS windowEnd" + byWindow,
			"deviceId:text site:unknown n:bigint mean:double top:unknown windowEnd:timestamptz"},
		{"SELECT COUNT(*) * 2 AS a, COUNT(*) / 2.0 AS b, SUM(t) AS c, SUM(CAST(t AS bigint)) AS d, MAX(EventEnqueuedUtcTime) AS e, Collect(t) AS f" + byWindow,
			"a:bigint b:double c:unknown d:bigint e:timestamptz f:jsonb"},
		{"SELECT SUM(CASE WHEN t > 1 THEN 1 ELSE 0 END) AS a, MAX(IIF(t > 1, 1, 0.5)) AS b, MIN(CASE WHEN t > 1 THEN 1 ELSE 'x' END) AS c" + byWindow,
			"a:bigint b:double c:unknown"},
		{"SELECT t > 1 AS hot, true AS yes, COALESCE(t, 0) AS a, CASE WHEN t > 1 THEN NULL ELSE LEN(s) END AS b, UPPER(s) + 'x' AS c, t + 1 AS d FROM devices",
			"hot:boolean yes:boolean a:unknown b:bigint c:text d:unknown"},
		{"SELECT * FROM devices",
			"deviceId:text EventEnqueuedUtcTime:timestamptz EventProcessedUtcTime:timestamptz PartitionId:bigint IoTHub:jsonb"},
		{"SELECT deviceId, *, DATEADD(day, 1, t) AS due FROM readings", "deviceId:unknown due:timestamptz"},
		{"CREATE TABLE readings (n bigint, t datetime); SELECT n, t FROM readings", "n:bigint t:timestamptz"},
		{"WITH w AS (SELECT deviceId, COUNT(*) AS n" + byWindow + ") SELECT * FROM w WHERE n > 1", "deviceId:text n:bigint"},
		{"WITH w AS (SELECT deviceId, COUNT(*) AS n" + byWindow + ") SELECT MAX(N) AS most FROM w GROUP BY TumblingWindow(minute, 1)", "most:bigint"},
		{"SELECT 1 AS a, 1 AS b INTO o FROM x; SELECT 2 AS a, 'b' AS b, 1.5 AS c INTO o FROM y", "a:bigint b:unknown c:double"},
		{"WITH u AS (SELECT 1 AS v FROM x UNION SELECT 0.5 AS v FROM y) SELECT MAX(v) AS top, COUNT(*) AS n FROM u GROUP BY TumblingWindow(second, 5)",
			"top:unknown n:bigint"},
	} {
		queries, err := sql.Compile(c.query, sql.Options{})
		if err != nil {
			t.Fatalf("%s: %v", c.query, err)
		}
		if got := listed(OfQueries(queries...)); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.query, got, c.want)
		}
	}
}

func listed(columns []Column) string {
	var items []string
	for _, c := range columns {
		items = append(items, fmt.Sprintf("%s:%s", c.Name, c.Type))
	}
	return strings.Join(items, " ")
}
