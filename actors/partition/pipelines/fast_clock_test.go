package pipelines

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// clockQueries has a query for each kind of stage. No query mixes the records of two devices.
var clockQueries = []string{
	"SELECT deviceId, v, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t",
	"SELECT deviceId, COUNT(*) AS n, MIN(v) AS lo, MAX(v) AS hi, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, Tumbling(second, 5)",
	"SELECT deviceId, TopOne() OVER (ORDER BY v DESC) AS best INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, Hopping(second, 9, 3)",
	"SELECT deviceId, MAX(v) AS hi, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, SlidingWindow(second, 3)",
	"SELECT deviceId, COUNT(*) AS n, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, SessionWindow(second, 2, 6)",
	"SELECT deviceId, t, LAG(t) OVER (PARTITION BY deviceId LIMIT DURATION(second, 9)) AS earlier INTO o FROM s TIMESTAMP BY t",
	"SELECT a.deviceId, a.t, b.t AS later INTO o FROM s a TIMESTAMP BY t LEFT JOIN s b TIMESTAMP BY t ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 2",
	`WITH c AS (SELECT deviceId, COUNT(*) AS n FROM s TIMESTAMP BY t GROUP BY deviceId, Tumbling(second, 2))
	SELECT deviceId, SUM(n) AS n, System.Timestamp() AS e INTO o FROM c GROUP BY deviceId, Tumbling(second, 10)`,
}

func clockDefinition(name, query string, rules partition.Rules) Definition {
	return Definition{Name: name, Query: query, Rules: rules, Late: 5 * windows.Second, Early: DefaultEarly}
}

// sendClocks sends the records of some seconds. The device "good" sends in each second. The device
// "fast" is 20 seconds ahead, and sends in every seventh second.
func (r *rig) sendClocks(from, to int, devices ...string) {
	for i := from; i < to; i++ {
		arrival := partitiontest.Base + windows.Tick(i)*windows.Second
		for _, id := range devices {
			event := arrival - 100*windows.Millisecond
			if id == "fast" {
				if event += 20 * windows.Second; i%7 != 3 {
					continue
				}
			}
			value := fmt.Appendf(nil, `{"deviceId":%q,"t":%q,"v":%s}`, id, event, [...]string{"7", `"12.50"`, `"unavailable"`}[i%3])
			r.apply(partition.Record{Offset: int64(len(r.log)), Arrival: arrival, Key: []byte(id), Value: value})
		}
		r.commit()
	}
}

func (r *rig) closeAll() {
	r.tick(partitiontest.Base + windows.Hour)
	r.commit()
}

func (r *rig) rowsWith(text string) []string {
	return slices.DeleteFunc(slices.Clone(r.rows), func(row string) bool { return !strings.Contains(row, text) })
}

// The digests were computed by b9b78e02, in which this test runs without an upgrade. They cover the
// saved state, whose keys contain the pipeline's ID, and the rows.
func TestPipelinesOfVersion4KeepTheirStateAndRowsAfterAnUpgrade(t *testing.T) {
	const want = "b947b09d d8af2460 9c078e8c e56f6c92 35b935b5 a641dff1 8d36dcb6 0940cbec"
	for _, e := range []ending{kept, lost} {
		var got []string
		for _, query := range clockQueries {
			g := newLegacyRig(t, Options{Source: "s", SinglePartition: true})
			g.rules = partition.Rules4
			g.plans([]Definition{clockDefinition("p", query, partition.Rules4)}, nil)
			g.sendClocks(0, 12, "fast", "good")
			g.flush()
			state := fmt.Sprint(g.store)
			g.rules = partition.NewestRules
			g.change()
			g.sendClocks(12, 15, "fast", "good")
			g.crash(e)
			g.sendClocks(15, 30, "fast", "good")
			g.closeAll()
			got = append(got, fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, state, g.rows))))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("the queries have the digests %s, want %s", got, want)
		}
	}
}

func TestAFastClockChangesNoRowsOfOtherDevices(t *testing.T) {
	for _, query := range clockQueries {
		start := func() *rig {
			g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
			g.plans([]Definition{clockDefinition("p", query, partition.Rules5)}, nil)
			return g
		}
		both, good, fast := start(), start(), start()
		for i := 0; i < 40; i += 5 {
			both.sendClocks(i, i+5, "fast", "good")
			good.sendClocks(i, i+5, "good")
			fast.sendClocks(i, i+5, "fast")
			compare(t, good.rows, both.rowsWith("good"))
			both.flush()
			both.crash([]ending{lost, kept}[i%2])
		}
		both.closeAll()
		fast.closeAll()
		if compare(t, fast.rows, both.rowsWith("fast")); len(good.rows) < 3 || len(fast.rows) < 3 {
			t.Errorf("%s has too few rows", query)
		}
	}
}

func TestVersionsDoNotShareAWatermark(t *testing.T) {
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	g.plans([]Definition{
		clockDefinition("a", clockQueries[1], partition.Rules4), clockDefinition("b", clockQueries[1], partition.Rules5), clockDefinition("c", clockQueries[1], partition.Rules5),
	}, nil)
	g.sendClocks(0, 4, "fast", "good")
	if a, b, c := g.core.Watermark("a"), g.core.Watermark("b"), g.core.Watermark("c"); a != b+20*windows.Second || b != c {
		t.Errorf("the watermarks are %s, %s and %s", a, b, c)
	}
	if reached := g.core.pipes[1].reached(); reached != g.core.Watermark("b") {
		t.Errorf("an edit would wait until %s", reached)
	}
	if w, _ := g.core.Why("b", "good", 0, 0); !strings.Contains(w.Text, "ahead of its arrival") {
		t.Errorf("why does not mention the fast clock:\n%s", w.Text)
	}
}
