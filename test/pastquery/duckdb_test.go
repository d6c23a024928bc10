package pastquery

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/sql/past"
)

// duckDBScript reads a list of queries, and prints a list of their results. In the view m, ms and at
// are the arrival time and the event time in Unix milliseconds.
const duckDBScript = `
import duckdb, json, sys
db = duckdb.connect()
db.execute(f"""CREATE VIEW m AS
  SELECT device, epoch_ms(time) AS ms, (j->>'id')::BIGINT AS id, (j->>'n')::BIGINT AS n, (j->>'t')::DOUBLE AS t,
         j->>'site' AS site, (j->>'$.gps.lat')::BIGINT AS lat, epoch_ms((j->>'at')::TIMESTAMP) AS "at"
  FROM (SELECT *, decode(body) AS j FROM read_parquet('{sys.argv[1]}'))
  WHERE epoch_ms(time) >= {sys.argv[2]} AND epoch_ms(time) < {sys.argv[3]}""")
json.dump([db.execute(query).fetchall() for query in json.load(sys.stdin)], sys.stdout)
`

// Each pair has the same query for gemello and for DuckDB. Both must give the rows in the same order.
var pairs = [][2]string{
	{"SELECT TOP 10 deviceId, MAX(t) AS hottest FROM devices GROUP BY deviceId ORDER BY hottest DESC",
		"SELECT device, MAX(t) AS hottest FROM m GROUP BY device ORDER BY hottest DESC, device LIMIT 10"},
	{"SELECT COUNT(*) AS a, COUNT(t) AS b, SUM(t) AS c, AVG(t) AS d, MIN(t) AS e FROM devices",
		"SELECT COUNT(*), COUNT(t), SUM(t), AVG(t), MIN(t) FROM m"},
	{"SELECT COUNT(*) AS a, MAX(t) AS b FROM devices WHERE t > 1000", "SELECT COUNT(*), MAX(t) FROM m WHERE t > 1000"},
	{"SELECT id, t, site FROM devices WHERE deviceId = 'd7'", "SELECT id, t, site FROM m WHERE device = 'd7' ORDER BY id"},
	{"SELECT deviceId, SUM(n) AS s FROM devices WHERE deviceId IN ('d1', 'd22', 'nobody') OR site = 'rome' AND n = 3 GROUP BY deviceId",
		"SELECT device, SUM(n) FROM m WHERE device IN ('d1', 'd22', 'nobody') OR site = 'rome' AND n = 3 GROUP BY device ORDER BY device"},
	{"SELECT site, n, COUNT(*) AS c FROM devices GROUP BY site, n", "SELECT site, n, COUNT(*) FROM m GROUP BY ALL ORDER BY site NULLS FIRST, n NULLS FIRST"},
	{"SELECT site, COUNT(DISTINCT deviceId) AS a, COUNT(DISTINCT t) AS b FROM devices WHERE gps.lat BETWEEN 10 AND 12 GROUP BY site",
		"SELECT site, COUNT(DISTINCT device), COUNT(DISTINCT t) FROM m WHERE lat BETWEEN 10 AND 12 GROUP BY site ORDER BY site NULLS FIRST"},
	{"SELECT deviceId, AVG(t) AS mean FROM devices GROUP BY deviceId HAVING AVG(t) > 15 ORDER BY mean", "SELECT device, AVG(t) AS mean FROM m GROUP BY device HAVING mean > 15 ORDER BY mean, device"},
	{"SELECT n, ROUND(STDEV(t), 6) AS a, ROUND(VARP(t), 6) AS b FROM devices WHERE n IS NOT NULL GROUP BY n", "SELECT n, ROUND(stddev_samp(t), 6), ROUND(var_pop(t), 6) FROM m WHERE n IS NOT NULL GROUP BY n ORDER BY n"},
	{"SELECT site, PERCENTILE_CONT(0.25) OVER (ORDER BY t) AS p FROM devices GROUP BY site", "SELECT site, quantile_cont(t, 0.25) FROM m GROUP BY site ORDER BY site NULLS FIRST"},
	{"SELECT DISTINCT UPPER(site) AS s, n % 3 AS r FROM devices WHERE site LIKE '%r%'", "SELECT DISTINCT upper(site) AS s, n % 3 AS r FROM m WHERE site LIKE '%r%' ORDER BY s, r NULLS FIRST"},
	{"SELECT id, CASE WHEN t < 0 THEN 'frost' WHEN t < 25 THEN 'mild' ELSE 'other' END AS k FROM devices ORDER BY t DESC, id DESC LIMIT 300",
		"SELECT id, CASE WHEN t < 0 THEN 'frost' WHEN t < 25 THEN 'mild' ELSE 'other' END FROM m ORDER BY t DESC, id DESC LIMIT 300"},
	{"SELECT id, gps.lat FROM devices ORDER BY site, gps.lat DESC, id", "SELECT id, lat FROM m ORDER BY site, lat DESC, id"},
	{"SELECT System.Timestamp() AS e, deviceId, AVG(t) AS a FROM devices GROUP BY deviceId, TumblingWindow(minute, 5)",
		"SELECT (ms + 299999) // 300000 * 300000 AS e, device, AVG(t) FROM m GROUP BY ALL ORDER BY e, device"},
	{"SELECT System.Timestamp() AS e, COUNT(*) AS c, MAX(t) AS x FROM devices TIMESTAMP BY at GROUP BY HoppingWindow(minute, 3, 1)",
		`SELECT (("at" + 59999) // 60000 + k) * 60000 AS e, COUNT(*), MAX(t) FROM m, range(3) r(k) GROUP BY e ORDER BY e`},
	{"WITH w AS (SELECT site, COUNT(*) AS c FROM devices GROUP BY site, TumblingWindow(second, 30)) SELECT site, MAX(c) AS x FROM w GROUP BY site",
		"SELECT site, MAX(c) FROM (SELECT site, COUNT(*) AS c FROM m GROUP BY site, (ms + 29999) // 30000) GROUP BY site ORDER BY site NULLS FIRST"},
	{"SELECT id, t - LAG(t) OVER (PARTITION BY deviceId LIMIT DURATION(day, 1)) AS rise FROM devices ORDER BY id",
		"SELECT id, t - lag(t) OVER (PARTITION BY device ORDER BY id) FROM m ORDER BY id"},
	{"SELECT deviceId, System.WindowStart() AS s, COUNT(*) AS c FROM devices GROUP BY deviceId, SessionWindow(second, 20, 86400) ORDER BY deviceId, s",
		`SELECT device, MIN(ms) AS s, COUNT(*) FROM (SELECT *, SUM(gap::INT) OVER (PARTITION BY device ORDER BY id) AS session FROM
		 (SELECT *, coalesce(ms - lag(ms) OVER (PARTITION BY device ORDER BY id) > 20000, true) AS gap FROM m)) GROUP BY device, session ORDER BY device, s`},
	{"SELECT a.id AS x, b.id AS y FROM devices a JOIN devices b ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 5 WHERE b.t > a.t ORDER BY x, y",
		"SELECT a.id, b.id FROM m a JOIN m b ON a.device = b.device AND b.ms - a.ms BETWEEN 1000 AND 5000 WHERE b.t > a.t ORDER BY 1, 2"},
	{"SELECT a.deviceId AS d, COUNT(*) AS c FROM devices a TIMESTAMP BY at LEFT JOIN devices b TIMESTAMP BY at ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 60 WHERE b.id IS NULL GROUP BY a.deviceId",
		`SELECT a.device, COUNT(*) FROM m a LEFT JOIN m b ON a.device = b.device AND b."at" - a."at" BETWEEN 1000 AND 60000 WHERE b.id IS NULL GROUP BY 1 ORDER BY 1`},
}

func TestQueriesGiveTheRowsOfDuckDB(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	python := os.Getenv("GEMELLO_PYTHON_SDK")
	if python == "" {
		t.Skip("needs DuckDB; run make test-go, or set GEMELLO_PYTHON_SDK to a Python that has the package duckdb")
	}
	devices, dir := newSource(t, rand.New(rand.NewPCG(2, 2)), 8000, 40, false), t.TempDir()
	for i, file := range devices.files {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".parquet")), file, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	o := past.Options{Reader: sources{"devices": devices}, From: start + 100_000, To: start + 1_900_000, ScratchDir: t.TempDir()}
	var queries []string
	for _, pair := range pairs {
		queries = append(queries, pair[1])
	}
	input, _ := json.Marshal(queries)
	cmd := exec.CommandContext(t.Context(), python, "-c", duckDBScript, filepath.Join(dir, "*.parquet"), fmt.Sprint(o.From), fmt.Sprint(o.To))
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), t.Output()
	output, err := cmd.Output()
	var results [][][]any
	if err != nil || json.Unmarshal(output, &results) != nil || len(results) != 20 {
		t.Fatalf("DuckDB gave %d results: %v", len(results), err)
	}
	for i, pair := range pairs {
		got, _, err := run(t, pair[0], o)
		if d := difference(got, results[i], true); err != nil || d != "" || len(got) == 0 {
			t.Errorf("%s\n%s: %v", pair[0], d, err)
		}
	}
	t.Logf("%d queries over %d files", len(pairs), len(devices.files))
}
