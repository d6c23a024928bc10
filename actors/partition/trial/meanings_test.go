package trial

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// rowsOfMembers runs a query, and returns its rows in sorted order. Each
// of the members is the message of another device, d0, d1 and so on, a second after the last message.
// The tag site of a device is its ID.
func rowsOfMembers(t *testing.T, partitions int32, query string, members ...string) string {
	t.Helper()
	var input []Record
	for i, m := range members {
		input = append(input, Record{
			Arrival: windows.Unset, Partition: int32(i) % partitions, Key: fmt.Append(nil, "d", i),
			Payload: fmt.Appendf(nil, `{"t":"2026-01-01T00:00:%02dZ",%s}`, i+1, m),
		})
	}
	d := definition(query)
	if strings.Contains(query, "shifts") {
		d.References = pipeline.ReferencesOf(pipeline.Reference{Name: "shifts", Loaded: true, Rows: `{"k":"2026-03-01T08:00:00Z","n":1}` + "\n"})
	}
	r, err := Run(Options{
		Definition: d, Partitions: partitions, Inputs: map[string][]Record{"devices": input},
		Enrichments: []twinhistory.Enrichment{twinhistory.NewEnrichment("plant", "north")},
		Twin: func(r *Record) []byte {
			twin := device.NewTwin()
			if _, err := twin.Apply(&device.TwinChange{Body: fmt.Appendf(nil, `{"tags":{"site":%q}}`, r.Key)}, time.Unix(0, 0)); err != nil {
				t.Error(err)
			}
			b, err := twin.AppendBinary(nil)
			if err != nil {
				t.Error(err)
			}
			return b
		},
	})
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	var list []string
	for _, row := range r.Outputs["output"] {
		list = append(list, string(row.Value))
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

func TestMinAndMaxReturnOneOfTheirInputsInAnyOrder(t *testing.T) {
	const (
		grouped = "SELECT MIN(x) AS lo, MAX(x) AS hi FROM devices TIMESTAMP BY t GROUP BY %s HAVING COUNT(*) = 3"
		over    = " OVER (LIMIT DURATION(minute, 1))"
	)
	queries := []string{"SELECT MIN(x)" + over + " AS lo, MAX(x)" + over + " AS hi FROM devices TIMESTAMP BY t WHERE deviceId = 'd2'"}
	for _, window := range []string{"TumblingWindow(minute, 1)", "HoppingWindow(second, 3, 1)", "SlidingWindow(minute, 1)", "SessionWindow(second, 5, 60)"} {
		queries = append(queries, fmt.Sprintf(grouped, window))
	}
	for _, c := range []struct {
		values [3]string
		want   string
	}{
		{[3]string{`"000123"`, `"9"`, `"12E3"`}, `{"lo":"9","hi":"12E3"}`},
		{[3]string{`"1.10"`, `1.1`, `"1.1"`}, `{"lo":1.1,"hi":1.1}`},
		{[3]string{`"1.10"`, `"1.100"`, `"1.1"`}, `{"lo":"1.1","hi":"1.100"}`},
		{[3]string{`"89440000000000000002"`, `"89440000000000000001"`, `"89440000000000000003"`}, `{"lo":"89440000000000000001","hi":"89440000000000000003"}`},
	} {
		for _, query := range queries {
			for first := range int32(3) {
				x := func(i int32) string { return `"x":` + c.values[(first+i)%3] }
				if got := rowsOfMembers(t, first+1, query, x(0), x(1), x(2)); got != c.want {
					t.Errorf("%s, starting with %s: %s, want %s", query, x(0), got, c.want)
				}
			}
		}
	}
}

func TestTwoSpellingsOfATimeMatchInAJoin(t *testing.T) {
	const (
		streams = "SELECT b.k FROM devices a TIMESTAMP BY t JOIN devices b TIMESTAMP BY t ON a.deviceId = 'd0' AND DATEDIFF(second, a, b) BETWEEN 0 AND 9 AND "
		table   = "SELECT a.k FROM devices a JOIN shifts b ON "
		one     = `{"k":"2026-03-01T08:00:00Z"}`
		all     = `{"k":"2026-03-01T08:00:00.0000000Z"} ` + one + ` {"k":"2026-03-01T09:00+01:00"} {"k":"20260301T080000Z"}`
	)
	var input []string
	for _, k := range []string{"2026-03-01T08:00:00Z", "2026-03-01T08:00:00.0000000Z", "2026-03-01T09:00+01:00", "20260301T080000Z", "2026-03-01T08:00:01Z"} {
		input = append(input, fmt.Sprintf(`"n":1,"k":%q`, k))
	}
	for _, c := range []struct {
		on, want string
	}{
		{"a.k = b.k", all},
		{"a.n = b.n AND b.k = a.k", all},
		{"CAST(a.k AS datetime) = b.k", all},
		{"CAST(a.k AS nvarchar(max)) = b.k", one},
	} {
		for _, query := range []string{streams + c.on, table + c.on} {
			for _, partitions := range []int32{1, 5} {
				if got := rowsOfMembers(t, partitions, query, input...); got != c.want {
					t.Errorf("%s on %d partitions: %s, want %s", query, partitions, got, c.want)
				}
			}
		}
	}
}

func TestTheTwinPassesThroughAStarAndAnOperator(t *testing.T) {
	const (
		lag  = "LAG(v) OVER (LIMIT DURATION(minute, 1))"
		from = " FROM devices TIMESTAMP BY t"
		join = " FROM devices a TIMESTAMP BY t JOIN devices b TIMESTAMP BY t ON DATEDIFF(second, a, b) BETWEEN -1 AND 1 AND a.v <> b.v"
	)
	for _, steps := range []string{
		"s AS (SELECT *, " + lag + " AS w" + from + ")",
		"s AS (SELECT *, " + lag + " AS w, LAG(v) OVER (PARTITION BY deviceId LIMIT DURATION(minute, 1)) AS x" + from + ")",
		"r AS (SELECT *, " + lag + " AS w" + from + "), s AS (SELECT *, " + lag + " AS x FROM r)",
		"r AS (SELECT *, " + lag + " AS w" + from + "), s AS (SELECT * FROM r)",
		"r AS (SELECT *, " + lag + " AS w" + from + "), s AS (SELECT b.* FROM r a JOIN r b ON DATEDIFF(second, a, b) BETWEEN 1 AND 1)",
		"s AS (SELECT a.*" + join + ")",
		"s AS (SELECT b.*, a.*" + join + ")",
		"s AS (SELECT nested.*" + from + ")",
	} {
		query := "WITH " + steps + " SELECT $twin.tags.site FROM s WHERE v = 5"
		if got := rowsOfMembers(t, 2, query, `"v":1`, `"v":5,"nested":{"v":5}`); got != `{"site":"d1"}` {
			t.Errorf("%s: %s", query, got)
		}
	}
	got := rowsOfMembers(t, 1, "WITH s AS (SELECT *, "+lag+" AS w"+from+") SELECT * FROM s WHERE $twin.tags.site = 'd1'", `"v":1`, `"v":5`)
	if !strings.HasSuffix(got, `"w":1}`) || strings.Contains(got, "site") {
		t.Errorf("* gives the row %s, want one without the twin", got)
	}
}

func TestAQuerySeesEnrichments(t *testing.T) {
	const query = "SELECT GetMetadataPropertyValue(devices, '[User].[plant]') AS plant FROM devices"
	if got := rowsOfMembers(t, 1, query, `"v":1`); got != `{"plant":"north"}` {
		t.Errorf("the rows are %s", got)
	}
}
