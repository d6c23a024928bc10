package pipelines

import (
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

func clockDefinition(name, query string) Definition {
	return Definition{Name: name, Query: query, Late: 5 * windows.Second, Early: DefaultEarly}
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

func TestAFastClockChangesNoRowsOfOtherDevices(t *testing.T) {
	for _, query := range clockQueries {
		start := func() *rig {
			g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
			g.plans([]Definition{clockDefinition("p", query)}, nil)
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

func TestAFastClockDelaysNoEdit(t *testing.T) {
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	g.plans([]Definition{clockDefinition("b", clockQueries[1])}, nil)
	g.sendClocks(0, 4, "fast", "good")
	if reached := g.core.pipes[0].reached(); reached != g.core.Watermark("b") {
		t.Errorf("an edit would wait until %s", reached)
	}
	if w, _ := g.core.Why("b", "good", 0, 0); !strings.Contains(w.Text, "ahead of its arrival") {
		t.Errorf("why does not mention the fast clock:\n%s", w.Text)
	}
}
