package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

// earlier returns the readings before the i-th that are within some seconds of it and have its key.
func earlier(readings []reading, i int, seconds windows.Tick, key func(reading) string) []reading {
	return slices.DeleteFunc(slices.Clone(readings[:i]), func(e reading) bool {
		return e.t <= readings[i].t-seconds*windows.Second || key(e) != key(readings[i])
	})
}

func deviceOf(e reading) string { return e.device }
func siteOf(e reading) string   { return e.site }
func noKey(reading) string      { return "" }

// lagOf returns the id of the n-th reading from the end as JSON, or a default.
func lagOf(readings []reading, n int, otherwise string) string {
	if len(readings) < n {
		return otherwise
	}
	return fmt.Sprint(readings[len(readings)-n].id)
}

// analyticModel returns the columns of analyticColumns for the i-th reading.
func analyticModel(readings []reading, i int, key func(reading) string) string {
	e, before := readings[i], earlier(readings, i, 20, key)
	large := slices.DeleteFunc(append(slices.Clone(before), e), func(e reading) bool { return e.v <= 6 })
	first := !slices.ContainsFunc(before, func(b reading) bool { return endOf(b.t, 7) == endOf(e.t, 7) })
	sum, count, top := 0, 0, e
	for _, b := range slices.Backward(append(slices.Clone(before), e)) {
		if sum, count = sum+b.v, count+min(b.v, 1); b.v >= top.v {
			top = b
		}
	}
	row := fmt.Sprintf(`"lag":%s,"large":%s,"first":%d,"sum":%d,"count":%d,"max":%d,"top":%d`,
		lagOf(before, 2, "-1"), lagOf(large, 1, "null"), map[bool]int{true: 1}[first], sum, count, top.v, top.id)
	return strings.NewReplacer(`"sum":0`, `"sum":null`, `"max":0`, `"max":null`).Replace(row)
}

const analyticColumns = `LAG(id, 2, -1) OVER (%[1]s LIMIT DURATION(second, 20)) AS [lag],
	LAST(id) OVER (%[1]s LIMIT DURATION(second, 20) WHEN v > 6) AS large,
	ISFIRST(second, 7) OVER (%[1]s) AS [first],
	SUM(v) OVER (%[1]s LIMIT DURATION(second, 20)) AS [sum],
	COUNT(v) OVER (%[1]s LIMIT DURATION(second, 20)) AS [count],
	MAX(v) OVER (%[1]s LIMIT DURATION(second, 20)) AS [max],
	TopOne() OVER (%[1]s ORDER BY v DESC LIMIT DURATION(second, 20)).id AS [top]`

func TestAnalyticFunctionsAgreeWithAModel(t *testing.T) {
	partitions := []struct {
		clause string
		key    func(reading) string
	}{{"PARTITION BY deviceId", deviceOf}, {"PARTITION BY site", siteOf}, {"", noKey}}
	trySeeds(t, 8, func(t *testing.T, seed uint64) {
		s, by := newScene(seed+2, "a"), partitions[seed%3]
		var want []string
		for i, e := range s.readings {
			if e.id%4 > 0 {
				want = append(want, fmt.Sprintf(`{"id":%d,%s}`, e.id, analyticModel(s.readings, i, by.key)))
			}
		}
		s.expect(t, "SELECT id, "+fmt.Sprintf(analyticColumns, by.clause)+" INTO o FROM a TIMESTAMP BY t WHERE id % 4 > 0", want)
	})
}

// The rows are shuffled twice, and rows with equal times must still keep the order of their offsets.
func TestStackedAnalyticFunctionsAgreeWithAModel(t *testing.T) {
	const query = `SELECT id, LAG(id) OVER (PARTITION BY site LIMIT DURATION(second, 9)) AS ofSite, LAG(*) OVER (LIMIT DURATION(second, 3)).id AS ofAll,
		LAG(id) OVER (PARTITION BY deviceId LIMIT DURATION(second, 30)) AS ofDevice INTO o FROM a TIMESTAMP BY t`
	trySeeds(t, 2, func(t *testing.T, seed uint64) {
		s := newScene(seed+1, "a")
		var want []string
		for i, e := range s.readings {
			want = append(want, fmt.Sprintf(`{"id":%d,"ofSite":%s,"ofAll":%s,"ofDevice":%s}`, e.id, lagOf(earlier(s.readings, i, 9, siteOf), 1, "null"),
				lagOf(earlier(s.readings, i, 3, noKey), 1, "null"), lagOf(earlier(s.readings, i, 30, deviceOf), 1, "null")))
		}
		s.expect(t, query, want)
	})
}

func TestWindowsBetweenAnalyticFunctionsAgreeWithAModel(t *testing.T) {
	const query = `WITH u AS (SELECT site FROM a TIMESTAMP BY t UNION SELECT site FROM b TIMESTAMP BY t),
		w AS (SELECT site, COUNT(*) AS n FROM u WHERE COUNT(*) OVER (PARTITION BY site LIMIT DURATION(second, 8)) > 1 GROUP BY site, Tumbling(second, 10))
		SELECT site, System.Timestamp() AS at, n - LAG(n, 1, 0) OVER (PARTITION BY site LIMIT DURATION(second, 11)) AS rise INTO o FROM w`
	type group struct {
		site string
		end  windows.Tick
	}
	trySeeds(t, 2, func(t *testing.T, seed uint64) {
		s := newScene(seed+4, "a", "b")
		counts := map[group]int{}
		for i, e := range s.readings {
			if len(earlier(s.readings, i, 8, siteOf)) > 0 {
				counts[group{e.site, endOf(e.t, 10)}]++
			}
		}
		var want []string
		for g, n := range counts {
			want = append(want, fmt.Sprintf(`{"site":%q,"at":%q,"rise":%d}`, g.site, g.end, n-counts[group{g.site, g.end - 10*windows.Second}]))
		}
		s.expect(t, query, want)
	})
}

// Scores have many digits, and each of them must survive every fault.
func TestAnomalyScoresAndFloatTotalsSurviveFaults(t *testing.T) {
	const query = `SELECT id, AnomalyDetection_ChangePoint(v + id / 40 * 8, 60, 12) OVER (%[1]s LIMIT DURATION(second, 40)) AS change,
		AnomalyDetection_SpikeAndDip(v, 80, 12, 'spikesanddips') OVER (%[1]s LIMIT DURATION(second, 40)) AS spike,
		STDEV(EXP(4 * v)) OVER (%[1]s LIMIT DURATION(second, 15)) AS spread INTO o FROM a TIMESTAMP BY t`
	trySeeds(t, 2, func(t *testing.T, seed uint64) {
		s, text := newScene(seed*3+2, "a"), fmt.Sprintf(query, []string{"", "PARTITION BY site"}[seed%2])
		want := s.run(t, text, sceneFaults[0])
		if len(want) != len(s.readings) || !strings.Contains(strings.Join(want, ""), `"IsAnomaly":1`) {
			t.Fatalf("seed %d gives the rows %v", seed, want)
		}
		s.expect(t, text, want)
	})
}
