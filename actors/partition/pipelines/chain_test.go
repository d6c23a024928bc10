package pipelines

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func chainRig(t *testing.T, g *Guidance, query string) *rig {
	t.Helper()
	r := newRig(t, Options{SinglePartition: true, Guide: func(Run, *sql.Query, string) Guidance { return *g }}, 0)
	r.plans([]Definition{{Name: "p", Query: query, Late: 5 * windows.Second, Early: windows.Minute}}, nil)
	r.check(r.core.BeginChains())
	return r
}

func (r *rig) tickChains(now windows.Tick) {
	r.t.Helper()
	for r.recovers(r.core.TickChains(now)) {
		r.look(r.clocks)
	}
	r.tick(now)
	r.commit()
}

func TestChainedRowsKeepTheirTimesThroughCrashes(t *testing.T) {
	for _, query := range []string{
		"SELECT k, COUNT(*) AS n, System.Timestamp() AS e FROM s TIMESTAMP BY t GROUP BY k, HoppingWindow(second, 20, 10)",
		"SELECT k, COUNT(*) AS n, System.Timestamp() AS e FROM s TIMESTAMP BY t OVER k GROUP BY k, TumblingWindow(second, 10)",
		"SELECT k, COUNT(*) AS n, System.Timestamp() AS e FROM s TIMESTAMP BY t GROUP BY k, SessionWindow(second, 4, 20)",
	} {
		for seed := range uint64(4) {
			rng, g := rand.New(rand.NewPCG(seed, 2)), Guidance{Chained: true}
			r, inOrder := chainRig(t, &g, query), chainRig(t, &Guidance{}, query)
			r.between = func() error {
				if r.commit(); rng.IntN(4) == 0 {
					return killed{ending(rng.IntN(2))}
				}
				return nil
			}
			var writers [3]windows.Tick // the watermarks of the writer's partitions
			var records []partition.Record
			for offset := range int64(60) {
				k := rng.IntN(len(writers))
				writers[k] += windows.Tick(1+rng.IntN(3+3*k)) * windows.Second
				value := fmt.Appendf(nil, `{"k":%d,"t":"%s"}`, k, writers[k])
				records = append(records, partition.Record{Arrival: writers[k], Value: value})
				r.apply(partition.Record{Offset: offset, Arrival: windows.Day, Value: value})
				g.Progress.Watermark = slices.Min(writers[:])
				switch r.tickChains(windows.Day); rng.IntN(8) {
				case 0:
					r.flush()
				case 1:
					r.crash(ending(rng.IntN(3)))
				}
			}
			if r.between = nil; seed == 0 { // retention deletes the journal
				r.journal, r.last.journal = nil, 0
				r.crash(lost)
			}
			g.Chained = false
			r.tickChains(windows.Day)
			r.crash(lost)

			slices.SortStableFunc(records, func(a, b partition.Record) int { return int((a.Arrival - b.Arrival) / windows.Second) })
			for i, record := range records {
				record.Offset = int64(i)
				inOrder.apply(record)
			}
			inOrder.tickChains(windows.Day)
			slices.Sort(r.rows)
			if slices.Sort(inOrder.rows); len(r.rows) == 0 || !slices.Equal(r.rows, inOrder.rows) {
				t.Fatalf("%s, seed %d:\ngot  %q\nwant %q", query, seed, r.rows, inOrder.rows)
			}
		}
	}
}

func TestAnIdleChainAdvancesOnlyToWhatIsAwaited(t *testing.T) {
	for _, chained := range []bool{false, true} {
		g := Guidance{Chained: chained, Awaited: []windows.Tick{50 * windows.Second}}
		r := chainRig(t, &g, "SELECT COUNT(*) FROM s TIMESTAMP BY t GROUP BY TumblingWindow(second, 1)")
		r.commit()
		before := len(r.journal)
		for now := windows.Second; now < 100*windows.Second; now += windows.Second {
			g.Progress = WriterProgress{now, now}
			r.tickChains(now)
		}
		if steps := r.journal[before:]; len(steps) != 1 || r.core.Watermark("p") != g.Awaited[0] {
			t.Errorf("chained %t: the watermark is %s after %v, want one step", chained, r.core.Watermark("p"), steps)
		}
	}
}

// The merging core may have started again after it got the watermark.
func TestASenderRepeatsItsWatermarkOnceForARepair(t *testing.T) {
	var g Guidance
	r := newRig(t, Options{
		Source: "s", Partitions: 2, Shuffles: []string{"shuffle"}, ShufflePartitions: 1,
		Guide: func(Run, *sql.Query, string) Guidance { return g },
	}, 0)
	sent := 0
	r.sent = func(partition.Output) { sent++ }

	const now = 90 * windows.Minute
	r.plans([]Definition{{Name: "p", Query: "SELECT COUNT(*) FROM s GROUP BY TumblingWindow(hour, 1)", Early: windows.Minute}}, nil)
	r.apply(partition.Record{Arrival: now, Value: []byte(`{}`)})
	r.tickChains(now)
	if sent != 1 {
		t.Fatalf("the core has sent %d records, want its first watermark", sent)
	}

	g.Required = []windows.Tick{windows.Hour + 1}
	for i := range windows.Tick(3) {
		r.tickChains(now + i*windows.Second)
	}
	if sent != 2 {
		t.Errorf("the core has sent %d watermarks, want 2", sent)
	}
}
