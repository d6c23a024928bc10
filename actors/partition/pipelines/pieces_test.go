package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const (
	crowd      = 120 // records with one time
	testPiece  = 1000
	crowdJoin  = " FROM s a JOIN s b ON a.site = b.site AND DATEDIFF(second, a, b) BETWEEN 0 AND 5"
	crowdCount = "SELECT v, COUNT(*) AS n INTO o FROM s GROUP BY v, "
)

// crowdQueries each release one row for each record of the crowd in a single step.
var crowdQueries = map[string]string{
	"one row joins many": "SELECT a.v INTO o" + crowdJoin + fmt.Sprint(" AND b.v = ", crowd-1),
	"left join":          "SELECT a.v INTO o FROM s a LEFT JOIN s b ON a.v = b.w AND DATEDIFF(second, a, b) BETWEEN 0 AND 5",
	"sessions":           crowdCount + "SessionWindow(second, 5, 60)",
	"groups of session":  crowdCount + "site, SessionWindow(second, 5, 60) OVER (PARTITION BY site)",
	"held rows":          crowdCount + "TumblingWindow(second, 5) HOLD Duration(second, 5) HAVING COUNT(*) = 0",
	"sliding":            crowdCount + "SlidingWindow(second, 5)",
	"tumbling":           crowdCount + "TumblingWindow(second, 5)",
	"hopping":            "SELECT v % 60 AS k, System.Timestamp() AS t INTO o FROM s GROUP BY v % 60, HoppingWindow(second, 10, 5)",
	"analytic":           "SELECT LAG(v) OVER (LIMIT DURATION(second, 5)) AS v INTO o FROM s",
	"pattern":            "SELECT v INTO o FROM s MATCH_RECOGNIZE (LIMIT DURATION(second, 5) PARTITION BY v MEASURES COUNT(*) AS n PATTERN (A+))",
	"chain": `WITH l AS (SELECT LAG(v) OVER (LIMIT DURATION(second, 5)) AS v FROM s)
		SELECT v, COUNT(*) AS n INTO o FROM l GROUP BY v, SessionWindow(second, 5, 60)`,
}

// newCrowd returns a core that has had the crowd. It runs a definition as p, and a projection.
func newCrowd(t *testing.T, d Definition, o Options) *rig {
	o.Source, o.PieceBytes, o.SinglePartition = "s", testPiece, o.Partitions == 0
	g := newRig(t, o, 0)
	d.Name, d.Early = "p", windows.Hour
	g.duties = map[Run]*Duty{}
	g.fresh(0)
	g.plans([]Definition{{Name: "a", Query: "SELECT v INTO copy FROM s WHERE v < 0", Early: windows.Hour}, d}, nil)
	at := partitiontest.Base + windows.Second
	g.look(windows.Guard{Wall: at, Idle: at})
	for v := range int64(crowd) {
		if g.apply(partition.Record{Offset: v, Arrival: at, Value: fmt.Appendf(nil, `{"site":"x","v":%d}`, v)}); v == crowd/2 {
			g.flush()
		}
	}
	return g
}

const afterCrowd = partitiontest.Base + windows.Hour

// releases are the steps that move the watermark past the crowd.
var releases = map[string]func(*rig){
	"tick": func(g *rig) { g.tick(afterCrowd) },
	"record": func(g *rig) {
		g.apply(partition.Record{Offset: crowd, Arrival: afterCrowd, Value: []byte(`[{"v":-1},{"v":-2}]`)})
	},
	"unreadable record": func(g *rig) { g.apply(partition.Record{Offset: crowd, Arrival: afterCrowd, Value: []byte(`{`)}) },
}

func (r *rig) results() (rows []string) {
	return slices.DeleteFunc(slices.Clone(r.rows), func(row string) bool { return !strings.HasPrefix(row, "o ") })
}

// commitPiece commits, and fails if the effects are more than a piece.
func (r *rig) commitPiece() {
	r.t.Helper()
	if n := r.core.Effects().Len(); n > testPiece/workBytes+3 {
		r.t.Fatalf("a piece has %d outputs", n)
	}
	r.commit()
}

// killAfter commits each piece, and kills the core whenever it has written some more outputs.
func (r *rig) killAfter(outputs int, store ending) (kills *int) {
	kills, last := new(int), len(r.rows)
	r.between = func() error {
		if len(r.rows) >= last+outputs {
			*kills, last = *kills+1, len(r.rows)
			return killed{store}
		}
		r.commitPiece()
		return nil
	}
	return kills
}

func TestEveryOperatorWritesAStepInPiecesExactlyOnce(t *testing.T) {
	for name, query := range crowdQueries {
		for cause, release := range releases {
			t.Run(name+"/"+cause, func(t *testing.T) {
				whole := newCrowd(t, Definition{Query: query}, Options{})
				release(whole)
				if whole.commit(); len(whole.results()) != crowd {
					t.Fatalf("the undivided step has %d rows, want %d", len(whole.results()), crowd)
				}
				for _, store := range []ending{kept, lost} {
					g := newCrowd(t, Definition{Query: query}, Options{})
					kills := g.killAfter(35, store)
					release(g)
					g.commitPiece()
					g.crash(store)
					if compare(t, whole.rows, g.rows); *kills < 2 || g.core.Unfinished() {
						t.Errorf("%d kills, and unfinished is %v", *kills, g.core.Unfinished())
					}
				}
			})
		}
	}
}

func TestASenderTellsItsWatermarkAfterTheLastPiece(t *testing.T) {
	o := Options{Partitions: 2, Shuffles: []string{"shuffle"}, ShufflePartitions: 1}
	g := newCrowd(t, Definition{Query: crowdQueries["tumbling"]}, o)
	g.commit()
	var kinds []byte
	g.sent = func(o partition.Output) { kinds, g.rows = append(kinds, o.Value[1]), append(g.rows, "") }
	g.killAfter(35, lost)
	g.tick(afterCrowd)
	if g.commitPiece(); !slices.Equal(kinds, append(slices.Repeat([]byte{shufflePartial}, crowd), shuffleWatermark)) {
		t.Errorf("the kinds of the shuffled records are %v", kinds)
	}
}

func TestARepeatedRecordKeepsTheTimeOfItsFirstRead(t *testing.T) {
	g := newCrowd(t, Definition{Query: crowdQueries["sessions"], Arrival: "read"}, Options{})
	g.look(windows.Guard{Wall: afterCrowd, Idle: afterCrowd})
	g.clocks.Wall += windows.Hour // for the terms after the kills
	g.killAfter(35, kept)
	releases["record"](g)
	if g.commit(); g.core.Watermark("p") != afterCrowd || len(g.results()) != crowd {
		t.Errorf("%d rows up to the watermark %s", len(g.results()), g.core.Watermark("p"))
	}
}

// The result topic refuses the rest of a step. The pipeline writes that rest when it catches up.
func TestALaneGoesOnInTheMiddleOfAStep(t *testing.T) {
	for cause, release := range releases {
		t.Run(cause, func(t *testing.T) {
			d := Definition{Query: crowdQueries["left join"]}
			whole, g := newCrowd(t, d, Options{}), newCrowd(t, d, Options{})
			release(whole)
			whole.commit()
			kills := g.killAfter(25, lost)
			g.refused = map[string]string{"p": "the topic is gone"}
			release(g)
			if g.commit(); *kills != 1 || g.core.Behind()["p"].Suspended == "" {
				t.Fatalf("after %d kills, the pipeline is at %+v", *kills, g.core.Behind())
			}
			g.refused = nil
			g.crash(kept)
			catchUp(g)
			if compare(t, slices.Sorted(slices.Values(whole.rows)), slices.Sorted(slices.Values(g.rows))); *kills < 3 {
				t.Errorf("only %d kills", *kills)
			}
		})
	}
}

func TestARunawayFunctionKeepsTheCommittedPieces(t *testing.T) {
	d := Definition{Query: "SELECT udf.f(MIN(v) - 50) AS v INTO o FROM s GROUP BY v, Tumbling(second, 5)", Functions: spec.FunctionsOf(map[string]string{"f": "x => x"})}
	for cause, release := range releases {
		whole, g := newCrowd(t, d, Options{Functions: &unluckyEngine{t: t, throws: true}}), newCrowd(t, d, Options{Functions: &unluckyEngine{t: t}})
		release(whole)
		whole.commit()
		g.killAfter(2*crowd, kept)
		release(g)
		if g.commit(); len(g.results()) == 0 || len(g.results()) > 63 {
			t.Errorf("%s: %d rows before the suspension", cause, len(g.results()))
		}
		g.crash(lost)
		resume(g)
		compare(t, slices.Sorted(slices.Values(whole.rows)), slices.Sorted(slices.Values(g.rows)))
	}
}

// The first event of a record releases the crowd, and a function runs away on the second event.
func TestASkipDoesNotChangeTheCommittedPartOfARecord(t *testing.T) {
	d := Definition{Query: "SELECT MIN(udf.f(v + 15)) AS v INTO o FROM s GROUP BY v, Tumbling(second, 5)", Functions: spec.FunctionsOf(map[string]string{"f": "x => x"})}
	g := newCrowd(t, d, Options{Functions: &unluckyEngine{t: t}})
	g.killAfter(2*crowd, kept)
	releases["record"](g)
	resume(g)
	g.crash(lost)
	g.tick(afterCrowd + windows.Hour)
	g.commit()
	rows := g.results()
	if different := len(slices.Compact(slices.Sorted(slices.Values(rows)))); len(rows) != crowd+1 || different != crowd+1 {
		t.Errorf("%d rows, of which %d differ; want those of the crowd and of the first event", len(rows), different)
	}
}

func TestAJoinPausesWhileItFindsNoPairs(t *testing.T) {
	g, pauses := newCrowd(t, Definition{Query: "SELECT a.v INTO o" + crowdJoin + " AND a.v > b.v + 1000"}, Options{}), 0
	g.between = func() error {
		pauses++
		return nil
	}
	if g.tick(afterCrowd); pauses < crowd*crowd/(testPiece/workBytes+1) {
		t.Errorf("%d pauses in %d comparisons", pauses, crowd*crowd)
	}
}

func TestADeletedPipelineGivesUpItsStep(t *testing.T) {
	for name, query := range crowdQueries {
		g := newCrowd(t, Definition{Query: query}, Options{})
		g.core.o.Deleted = func(Run) bool { return len(g.results()) > 0 }
		g.killAfter(crowd, kept)
		releases["record"](g)
		g.plans(g.defs[:1], nil)
		if g.crash(kept); len(g.results()) > crowd/3 || len(g.rows) != len(g.results())+2 {
			t.Errorf("%s: %d of %d rows are those of the deleted pipeline", name, len(g.results()), len(g.rows))
		}
	}
}

// 8f530b4f divided a step on the shuffle topic by journal entries before the step's record.
func TestACheckpointWithAPartlyAdvancedWatermarkOpens(t *testing.T) {
	defs := []Definition{{Name: "p", Early: windows.Hour, Query: "SELECT LAG(v) OVER (LIMIT DURATION(second, 5)) AS v INTO o FROM s"}}
	sender := newRig(t, Options{Source: "s", Partitions: 1, Shuffles: []string{"shuffle"}, ShufflePartitions: 1}, 0)
	var sent []partition.Record
	sender.sent = func(o partition.Output) {
		sent = append(sent, partition.Record{Offset: int64(len(sent)), Value: slices.Clone(o.Value)})
	}
	sender.plans(defs, nil)
	want := []string{`{"v":null}`}
	for v := range int64(crowd + 1) {
		sender.apply(partition.Record{Offset: v, Arrival: partitiontest.Base + windows.Tick(v)*windows.Second, Value: fmt.Appendf(nil, `{"v":%d}`, v)})
		want = append(want, fmt.Sprintf(`{"v":%d}`, v))
	}
	sender.commit()
	for _, store := range []ending{kept, lost} {
		g := newRig(t, Options{Source: "shuffle", Merges: true, Partitions: 1, Shuffles: []string{"shuffle"}, ShufflePartitions: 1, PieceBytes: testPiece}, 0)
		g.sent = func(o partition.Output) { g.rows = append(g.rows, string(o.Value)) }
		g.plans(defs, nil)
		g.apply(sent[0])
		p := g.core.pipes[0]
		p.upstreams = []upstream{{partitiontest.Base + crowd*windows.Second, 1, p.timeline.Clocks(), 1}}
		g.check(g.core.tick(partition.Entry{Position: 1, Kind: partition.EntryIdleOf, Time: partitiontest.Base + 40*windows.Second, Payload: p.tag[:]}))
		g.flush()
		g.crash(store)
		compare(t, want[:40], g.rows)
		g.killAfter(25, store)
		g.apply(sent[1])
		g.commitPiece()
		compare(t, want[:crowd], g.rows)
	}
}
