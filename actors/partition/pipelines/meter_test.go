package pipelines

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/graph"
	"github.com/gemello/gemello/windows"
)

// measured returns the graph of a query with the figures of some cores.
func measured(t *testing.T, query string, singlePartition bool, now windows.Tick, rigs ...*rig) []graph.Stage {
	t.Helper()
	queries, err := Compile(&Definition{Name: "p", Query: query, Early: windows.Hour}, singlePartition)
	if err != nil {
		t.Fatal(err)
	}
	var all []graph.Measurement
	for _, r := range rigs {
		all = append(all, r.core.Measure("p", now)...)
	}
	g := sql.Graph(queries)
	g.Measure(all)
	return g.Stages
}

func TestEachStageGetsTheRowsThatItsInputsGive(t *testing.T) {
	const both = "WITH u AS (SELECT site, v FROM a TIMESTAMP BY t UNION SELECT site, v FROM b TIMESTAMP BY t)"
	for _, query := range []string{
		"SELECT id INTO o FROM a TIMESTAMP BY t WHERE v > 4",
		"SELECT id INTO o FROM a TIMESTAMP BY t WHERE v = 4 SELECT id INTO o FROM a TIMESTAMP BY t WHERE v = 5", // they share a timeline
		"SELECT COUNT(*) AS n INTO o FROM a TIMESTAMP BY t GROUP BY deviceId, Tumbling(second, 30) HAVING COUNT(*) > 2",
		"SELECT COUNT(*) AS n INTO o FROM a TIMESTAMP BY t WHERE v > 4 GROUP BY site, Hopping(second, 30, 10)",
		"SELECT COUNT(*) AS n INTO o FROM a TIMESTAMP BY t GROUP BY site, Windows(Tumbling(second, 30), Session(second, 5, 60))",
		"WITH m AS (SELECT site, SUM(v) AS v FROM a TIMESTAMP BY t GROUP BY site, Tumbling(second, 10) HAVING SUM(v) > 9) SELECT MAX(v) AS v INTO o FROM m GROUP BY Tumbling(minute, 1)",
		both + " SELECT MAX(v) AS v INTO o FROM u GROUP BY site, Tumbling(second, 10)",
		both + " SELECT MAX(v) AS v INTO o FROM u GROUP BY site, Sliding(second, 10)",
		both + ", m AS (SELECT site, MAX(v) AS v FROM u GROUP BY site, Tumbling(second, 10)) SELECT MIN(v) AS v INTO o FROM m GROUP BY Tumbling(minute, 1)",
		"SELECT id INTO o FROM a TIMESTAMP BY t WHERE v > LAG(v) OVER (PARTITION BY site LIMIT DURATION(second, 20))",
		"SELECT a.id INTO o FROM a TIMESTAMP BY t LEFT JOIN b TIMESTAMP BY t ON a.site = b.site AND DATEDIFF(second, a, b) BETWEEN 0 AND 5 WHERE a.v > 2",
		"SELECT x.id INTO o FROM a x TIMESTAMP BY t JOIN a y TIMESTAMP BY t ON x.deviceId = y.deviceId AND DATEDIFF(second, x, y) BETWEEN 1 AND 9",
	} {
		for _, seed := range []uint64{0, 3} { // one partition and four
			s := newScene(seed, "a", "b")
			rows, written := len(s.run(t, query, sceneFaults[0])), 0
			stages := measured(t, query, s.partitions == 1, 0, s.rigs...)
			for _, stage := range stages {
				var want int64
				for _, id := range stage.Inputs {
					want += stages[id-1].Figures.RowsOut
				}
				for _, e := range s.readings {
					if stage.Title == "source "+e.source {
						want++
					}
				}
				keeps := slices.Contains([]graph.Kind{graph.Window, graph.PartialWindow, graph.Join, graph.Analytic}, stage.Kind)
				if f := stage.Figures; f == nil || f.RowsIn != want || f.RowsOut == 0 || (f.State != nil) != keeps {
					t.Fatalf("%s\n%d partitions: stage %d, %s, has %+v; want %d rows in", query, s.partitions, stage.ID, stage.Title, f, want)
				}
				if stage.Kind == graph.Output {
					written += int(want)
				}
			}
			if written != rows {
				t.Errorf("%s\n%d partitions: the outputs count %d rows of %d", query, s.partitions, written, rows)
			}
		}
	}
}

func TestRatesCoverTheLastMinute(t *testing.T) {
	const query = "SELECT COUNT(*) AS n INTO o FROM a TIMESTAMP BY t GROUP BY deviceId, Tumbling(day, 1)"
	r := newRig(t, Options{Source: "a", Partitions: 1, SinglePartition: true}, 0)
	r.crashing(newScene(0, "a").r, []step{{defs: []Definition{{Name: "p", Query: query, Early: windows.Hour}}}}, sceneFaults[0])
	now := partitiontest.Base + windows.Second
	// run applies so many records a second, of which the first has no time.
	run := func(seconds, records int) (source, window *graph.Figures) {
		for range seconds {
			r.core.Meter(now)
			for i := range records {
				value := fmt.Appendf(nil, `{"deviceId":"d%d","t":%q}`, i, now)
				if i == 0 {
					value = []byte(`{}`)
				}
				r.apply(partition.Record{Offset: int64(len(r.log)), Arrival: now, Value: value})
			}
			now += windows.Second
		}
		stages := measured(t, query, true, now, r)
		return stages[0].Figures, stages[1].Figures
	}
	for _, phase := range []struct{ seconds, records int }{{4, 5}, {80, 3}} {
		source, window := run(phase.seconds, phase.records)
		if n := float64(phase.records); source.RowsInPerSecond != n || source.RowsOutPerSecond != n-1 || window.RowsInPerSecond != n-1 {
			t.Errorf("%+v: source %+v, window %+v", phase, source, window)
		}
	}
	if source, window := run(80, 0); source.RowsInPerSecond != 0 || source.RowsIn != 260 || window.State.Keys != 4 || window.State.MemoryBytes == 0 {
		t.Errorf("after a silence: source %+v, state %+v", source, window.State)
	}
}
