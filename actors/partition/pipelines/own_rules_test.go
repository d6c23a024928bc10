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

// The pipelines have one plan, so they would share their input if their rules did not count.
// REGEXMATCH gives 1 under the first rules, and 3 under later rules.
func TestEachPipelineFollowsItsOwnRulesAcrossABarrier(t *testing.T) {
	sums := map[partition.Rules]int{partition.Rules1: 1 + 1, partition.Rules3: 1 + 3, partition.Rules4: 3 + 3, partition.Rules5: 3 + 3}
	var defs []Definition
	for rules := range sums {
		defs = append(defs, Definition{Name: fmt.Sprint("p", rules), Rules: rules, Early: windows.Minute, Query: fmt.Sprintf(
			"SELECT %d AS version, SUM(REGEXMATCH(v, 'c')) AS n INTO o FROM s GROUP BY TumblingWindow(hour, 1)", rules)})
	}
	for _, e := range []ending{kept, lost} {
		g := newLegacyRig(t, Options{Source: "s", SinglePartition: true})
		g.plans(defs, nil)
		send := func(offset int64, after windows.Tick) {
			g.apply(partition.Record{Offset: offset, Arrival: partitiontest.Base + after, Value: []byte(`{"v":"abc"}`)})
			g.commit()
		}
		send(0, windows.Second)
		g.rules = partition.NewestRules
		g.change()
		send(1, 2*windows.Second)
		g.crash(e)
		send(2, 2*windows.Hour)
		for rules, n := range sums {
			want := fmt.Sprintf(`{"version":%d,"n":%d}`, rules, n)
			if !slices.ContainsFunc(g.rows, func(row string) bool { return strings.Contains(row, want) }) {
				t.Errorf("the rows %q lack %s", g.rows, want)
			}
		}
		for _, p := range g.core.pipes {
			if !p.env.Bounded() {
				t.Errorf("%s has no limits after the barrier", p.id)
			}
		}
	}
}
