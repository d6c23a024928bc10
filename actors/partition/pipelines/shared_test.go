package pipelines

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// similar are pipelines of which some share a timeline, with what their WHERE may be.
func similar() []Definition {
	var defs []Definition
	add := func(from, where, window string, late windows.Tick, change func(*Definition)) {
		name := fmt.Sprintf("p%02d", len(defs))
		d := Definition{
			Name: name, Late: late * windows.Second, OutOfOrder: 2 * windows.Second, Early: 20 * windows.Second,
			Query: aggregates + name + " FROM s " + from + " " + where + " GROUP BY deviceId, " + window,
		}
		if change != nil {
			change(&d)
		}
		defs = append(defs, d)
	}
	for i, where := range []string{
		"", "WHERE deviceId = 'd1'", "WHERE deviceId = 'd2'", "WHERE deviceId IN ('d1', 'd3', 'nobody')",
		"WHERE v = 7", "WHERE x = 7", "WHERE x = '7'", "WHERE f > 25 AND 'd4' = deviceId",
		"WHERE x = 7 AND CAST(v AS bigint) > 50", "WHERE CAST(v AS bigint) > 50 AND deviceId = 'd1'", "WHERE deviceId <> 'd1'",
		"WHERE v > 50 AND deviceId = 'd1' AND v < 90", "WHERE deviceId = 'd0' OR v = 3",
	} {
		add("TIMESTAMP BY t", where, "TumblingWindow(second, 10)", 5, nil)
		add("", where, "HoppingWindow(second, 15, 5)", 5, nil)
		if i%3 == 0 {
			add("TIMESTAMP BY t", where, "TumblingWindow(second, 7)", 8, func(d *Definition) { d.OnLate, d.OnOutOfOrder, d.OnEarly = "side_output", "drop", "clamp" })
		}
	}
	add("TIMESTAMP BY t", "WHERE deviceId = 'd1'", "TumblingWindow(second, 10) GRACE Duration(second, 15)", 5, func(d *Definition) { d.OnLate, d.OnOutOfOrder = "accept", "accept" })
	add("TIMESTAMP BY t OVER deviceId", "WHERE deviceId = 'd1'", "TumblingWindow(second, 10)", 5, nil)
	add("TIMESTAMP BY t", "", "", 5, func(d *Definition) {
		d.Query = "SELECT v * 2 AS w, System.Timestamp() AS windowEnd INTO pr FROM s TIMESTAMP BY t WHERE deviceId = 'd5'"
	})
	add("", "", "", 5, func(d *Definition) {
		d.Query = "WITH a AS (SELECT deviceId, COUNT(*) AS n FROM s TIMESTAMP BY t WHERE deviceId = 'd1' GROUP BY deviceId, TumblingWindow(second, 5))" +
			" SELECT deviceId, SUM(n) AS s, System.Timestamp() AS windowEnd INTO ch FROM a GROUP BY deviceId, TumblingWindow(second, 20)"
	})
	return defs
}

// Pipelines that share a timeline give the rows, the journal, the checkpoints, the saved state
// and the figures that they give alone, whenever they begin, end or are suspended.
func TestSharingShowsInNothing(t *testing.T) {
	defs := similar()
	plans := [][]Definition{defs, defs[:20], defs[10:], {defs[3], defs[6], defs[8], defs[13], defs[len(defs)-1]}}
	sharing, text := 0, ""
	trySeeds(t, 40, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 18))
		o := Options{Source: "s", SinglePartition: true, ProducerTime: seed%4 == 0}
		if seed%5 == 0 {
			o.Partitions, o.ShufflePartitions, o.Shuffles, o.SinglePartition = 2, 2, []string{"shuffle"}, false
		}
		steps := stream(r, 400, plans)
		if o.ProducerTime {
			steps = clocked(r, steps, []int{len(steps) / 2, 0}[seed/4%2])
		}
		together, apart := newRig(t, o, 0), newRig(t, o, 0)
		apart.apart = true
		for i, s := range steps {
			together.step(s)
			apart.step(s)
			sharing += len(together.core.sharing.shared)
			if r.IntN(10) == 0 || i == len(steps)-1 {
				together.flush()
				apart.flush()
			}
			sameRig(t, together, apart)
			if t.Failed() {
				t.Fatalf("seed %d, step %d", seed, i)
			}
		}
		text += strings.Join(together.rows, "\n")
	})
	for _, reason := range []string{partition.ReasonRowError, partition.ReasonTsInvalid, partition.ReasonLate, "p00 ", "pr ", "ch "} {
		if sharing == 0 || !strings.Contains(text, reason) {
			t.Errorf("no %s among the rows, or no sharing (%d): the test tests nothing", reason, sharing)
		}
	}
}

func sameRig(t *testing.T, got, want *rig) {
	t.Helper()
	compare(t, want.rows, got.rows)
	if !reflect.DeepEqual(got.journal, want.journal) {
		t.Errorf("journal %v, want %v", got.journal, want.journal)
	}
	if !reflect.DeepEqual(got.last, want.last) {
		t.Errorf("checkpoint %+v, want %+v", got.last, want.last)
	}
	if !maps.EqualFunc(got.store, want.store, func(a, b []byte) bool { return slices.Equal(a, b) }) {
		t.Error("the saved state is another")
	}
	var f, g partition.Figures
	got.core.Report(&f)
	want.core.Report(&g)
	for i := range f.Pipelines {
		a, b := f.Pipelines[i], g.Pipelines[i]
		a.StateBytes, b.StateBytes = 0, 0 // memory to use again
		if a.Work, b.Work = 0, 0; a != b {
			t.Errorf("figures %+v, want %+v", a, b)
		}
	}
}

// And they recover from a crash like others.
func TestCrashesOfPipelinesThatShare(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	defs := similar()
	plans := [][]Definition{defs[:12], defs[6:18], defs[20:]}
	for _, f := range []faults{
		{every: 15, commit: 5, flush: 20}, {every: 15, commit: 5, flush: 20, ending: lost}, {every: 15, commit: 5, flush: 20, ending: moved},
		{every: 15, commit: 5, flush: 10, budget: 1}, {every: 1, flush: 9}, {every: 1, ending: lost},
	} {
		for seed := range seedCount(5) {
			r := rand.New(rand.NewPCG(seed, 19))
			steps := stream(r, 200, plans)
			o := Options{Source: "s", SinglePartition: true}
			want := uncrashed(t, o, steps)
			compare(t, want.rows, crashed(t, o, r, steps, f).rows)
		}
	}
}
