package cases

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhatFunctionsGive(t *testing.T) {
	const (
		both  = "pair AS (SELECT v FROM s UNION SELECT v FROM s), "
		count = " SELECT COUNT(DISTINCT id) AS r FROM named GROUP BY TumblingWindow(day, 1)"
	)
	for _, c := range []struct{ name, query, want string }{
		{"a GUID after a UNION", "WITH " + both + "named AS (SELECT udf.guid() AS id FROM pair)" + count, "2"},
		{"a GUID before a UNION", "WITH one AS (SELECT udf.guid() AS id FROM s), named AS (SELECT id FROM one UNION SELECT id FROM one)" + count, "1"},
		{"a GUID between two UNIONs", "WITH " + both + "two AS (SELECT udf.guid() AS id FROM pair), named AS (SELECT id FROM two UNION SELECT id FROM two)" + count, "2"},
		{"a GUID after a UNION and LAG", "WITH " + both + "named AS (SELECT udf.guid() AS id, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS p FROM pair)" + count, "2"},
		{"a GUID after a UNION of windows", "WITH w AS (SELECT COUNT(*) AS v FROM s GROUP BY TumblingWindow(hour, 1)), " +
			strings.ReplaceAll(both, "FROM s", "FROM w") + "named AS (SELECT udf.guid() AS id FROM pair)" + count, "2"},
		{"RegExp.$1", "SELECT udf.digit(v) AS r FROM s", "7"},
		{"atob", "SELECT udf.byte() AS r FROM s", "65"},
		{"decodeUplink after a helper", "SELECT udf.codec() AS r FROM s", "2"},
	} {
		dir := put(t, map[string]string{"case.yaml": "query: " + c.query + `
functions:
  guid: "() => String(Math.random())"
  byte: "() => typeof atob === 'function' ? atob('QQ==').charCodeAt(0) : 0"
  codec: "function helper() { return 1 } function decodeUplink() { return 2 }"
  digit: "v => /([0-9])/.test(v) && Number(RegExp.$1)"
inputs: [{v: a7}]
expect: [{r: ` + c.want + "}]\n"})
		list, err := Load(filepath.Join(dir, "case.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		if o := list[0].Run(Options{}); !o.Passed() {
			t.Errorf("%s: %v %v", c.name, o.Err, o.Differences)
		}
	}
}

func TestAQueryFindsASpikeAfterAGlitch(t *testing.T) {
	var inputs []string
	for i := range 100 {
		inputs = append(inputs, fmt.Sprintf("{i: %d, v: %g}", i, 20+float64(i%5)/10+map[int]float64{40: 32767, 90: 40}[i]))
	}
	const query = "WITH scored AS (SELECT i, AnomalyDetection_SpikeAndDip(v, 95, 120, 'spikes') OVER (LIMIT DURATION(hour, 1)) AS a FROM s) " +
		"SELECT i FROM scored WHERE a.IsAnomaly = 1"
	const want = "{i: 40}, {i: 90}"
	dir := put(t, map[string]string{"case.yaml": fmt.Sprintf("query: %s\ninputs: [%s]\nexpect: [%s]\n", query, strings.Join(inputs, ", "), want)})
	list, err := Load(filepath.Join(dir, "case.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if o := list[0].Run(Options{}); !o.Passed() {
		t.Errorf("%v %v", o.Err, o.Differences)
	}
}

func TestAnAzureTestSkipsRecordsWithoutTheirArrivalTime(t *testing.T) {
	dir := put(t, map[string]string{
		"job.asaql": "SELECT v INTO out FROM in1 TIMESTAMP BY EventEnqueuedUtcTime",
		"testConfig.json": `{"Script": "job.asaql", "TestCases": [{
			"Inputs": [{"InputAlias": "in1", "FilePath": "in.json"}], "ExpectedOutputs": [{"OutputAlias": "out", "FilePath": "out.json"}]}]}`,
		"in.json":  `[{"v": 1, "EventEnqueuedUtcTime": "2000-01-01T00:00:00Z"}, {"v": 2}, {"v": 3, "EventEnqueuedUtcTime": "2000-01-02T00:00:00Z"}]`,
		"out.json": `[{"v": 1}, {"v": 3}]`,
	})
	list, err := Load(filepath.Join(dir, "testConfig.json"))
	if err != nil {
		t.Fatal(err)
	}
	if o := list[0].Run(Options{}); !o.Passed() {
		t.Error(o.Err, o.Differences)
	}
}
