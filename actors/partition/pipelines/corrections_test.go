package pipelines

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Windows that are open at the barrier hold values of both rules. Their rows are the same whether
// those values were in memory, saved, spilled or rebuilt from the log.
func TestCorrectedWindowsSurviveCrashesAtTheBarrier(t *testing.T) {
	d := Definition{Name: "p", Late: 5 * windows.Second, Early: 20 * windows.Second, Query: `
		SELECT 100 / k AS share, SUM(q) AS total, MAX(at) AS newest, TopOne(k) OVER (ORDER BY at DESC, q) / 3 AS third,
			PERCENTILE_DISC(0.5) OVER (ORDER BY q) AS median, System.Timestamp() AS windowEnd
		INTO o FROM s TIMESTAMP BY t WHERE on1 = true OR on1 IS NOT NULL GROUP BY k, HoppingWindow(second, 60, 5)`}
	trySeeds(t, 20, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 9))
		steps := stream(r, 200, [][]Definition{{d}})
		for _, s := range steps {
			if s.record != nil && bytes.HasPrefix(s.record.Value, []byte(`{"`)) {
				s.record.Value = fmt.Appendf(nil, `{"k":%s,"q":"%d","at":"2025-01-01T10:%02d:00+0%d:00","on1":true,%s`,
					[]string{"8", "8", "8", "8.0", "3"}[r.IntN(5)], r.IntN(20), r.IntN(60), r.IntN(3), s.record.Value[1:])
			}
		}
		run := func(f faults) []string {
			g := newLegacyRig(t, Options{Source: "s", SinglePartition: true})
			g.budget = f.budget
			g.crashing(r, steps[:100], f)
			if slices.ContainsFunc(g.rows, func(row string) bool { return strings.Contains(row, `"share":12.5`) }) {
				t.Fatal("a row before the barrier is corrected")
			}
			g.rules = partition.Rules2
			g.change()
			g.crashing(r, steps[100:], f)
			return g.rows
		}
		want := run(faults{every: 1 << 30})
		if !slices.ContainsFunc(want, func(row string) bool { return strings.Contains(row, `"share":12.5`) }) {
			t.Fatal("no row after the barrier is corrected")
		}
		for _, f := range []faults{{ending: kept}, {ending: lost}, {ending: kept, budget: 1}} {
			f.every, f.commit, f.flush = 12, 4, 15
			compare(t, want, run(f))
		}
	})
}

// The plans of true and [true] are equal, so their pipelines have one id.
func TestAnEditThatKeepsTheIDStillTakesEffect(t *testing.T) {
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	for i, value := range []string{"true", "[true]"} {
		g.plans([]Definition{{Name: "p", Early: windows.Minute, Query: "SELECT " + value + " AS v INTO o FROM s"}}, nil)
		g.apply(partition.Record{Offset: int64(i), Arrival: windows.Second, Value: []byte(`{"true":5}`)})
	}
	g.commit()
	if len(g.rows) != 2 || !strings.Contains(g.rows[0], `{"v":true}`) || !strings.Contains(g.rows[1], `{"v":5}`) {
		t.Errorf("rows %q", g.rows)
	}
}
