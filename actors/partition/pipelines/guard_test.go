package pipelines

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

const year = 365 * windows.Day

// clocked has producers set the timestamps of steps, some with wrong clocks, and
// has the node look at its own from a step on. There it is started as the release
// that does so, which is a barrier; before it ran one that did not.
func clocked(r *rand.Rand, steps []step, from int) []step {
	var out []step
	clocks := windows.Guard{Wall: partitiontest.Base, Idle: partitiontest.Base}
	if r.IntN(2) == 0 {
		clocks.Wall += year // what was written long ago
	}
	var plans step
	for i, s := range steps {
		if s.record == nil && s.tick == 0 {
			plans = s
		}
		if s.record != nil {
			rec := *s.record
			clocks.Wall = max(clocks.Wall, rec.Arrival)
			clocks.Idle = min(clocks.Wall, max(clocks.Idle, rec.Arrival+windows.Tick(r.IntN(3000))*windows.Millisecond))
			switch r.IntN(25) {
			case 0:
				rec.Arrival = 0
			case 1:
				rec.Arrival = partitiontest.Base + 75*year
			case 2:
				rec.Arrival -= windows.Hour
			case 3:
				rec.Arrival = clocks.Wall + windows.Tick(r.IntN(60))*windows.Second
			}
			s.record = &rec
		}
		if i == from && i > 0 {
			plans.clocks = clocks
			out = append(out, plans)
		}
		if i >= from {
			s.clocks = clocks
		}
		out = append(out, s)
	}
	return out
}

// modelClocks are the looks at the node's clocks of 1.2a, one for all models of a
// core.
type modelClocks struct {
	early      windows.Tick // the smallest tolerance
	wall, idle windows.Tick
}

func (c *modelClocks) see(stamp windows.Tick, now windows.Guard) {
	if age := now.Wall - c.wall; stamp > c.wall+c.early && (age >= windows.Second || age <= -windows.Second) {
		c.wall, c.idle = now.Wall, now.Idle
	}
}

func (m *model) arrivalOf(stamp windows.Tick, c *modelClocks) windows.Tick {
	if stamp <= c.wall+m.early {
		return stamp
	}
	return max(m.arrival, c.idle)
}

// Several pipelines with tolerances of their own read one topic of producers'
// timestamps, wrong ones among them: each gives the rows of its model.
func TestRowsOfProducersTimestampsAreThoseOfTheModel(t *testing.T) {
	trySeeds(t, 60, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 5))
		var defs []Definition
		var models []*model
		for i, early := range []windows.Tick{2, 20, 300} {
			m := newModel()
			m.into = fmt.Sprintf("o%d", i)
			m.late, m.disorder, m.early = 5*windows.Second, 2*windows.Second, early*windows.Second
			m.size, m.hop = 20*windows.Second, 5*windows.Second
			models = append(models, m)
			defs = append(defs, Definition{
				Name: m.into, Late: m.late, OutOfOrder: m.disorder, Early: m.early, OnEarly: "drop",
				Query: "SELECT deviceId, COUNT(*) AS n, SUM(v) AS s, System.Timestamp() AS e INTO " + m.into +
					" FROM s TIMESTAMP BY t GROUP BY deviceId, HoppingWindow(second, 20, 5)",
			})
		}
		g := newRig(t, Options{Source: "s", SinglePartition: true, ProducerTime: true}, 0)
		clocks := modelClocks{early: models[0].early}
		for _, s := range clocked(r, stream(r, 250, [][]Definition{defs}), 0) {
			if s.tick != 0 {
				continue
			}
			g.step(s)
			if s.record == nil {
				clocks.wall, clocks.idle = s.clocks.Wall, s.clocks.Idle
				continue
			}
			clocks.see(s.record.Arrival, s.clocks)
			var p struct {
				T time.Time
				V any
			}
			err := json.Unmarshal(s.record.Value, &p)
			for _, m := range models {
				a := m.arrivalOf(s.record.Arrival, &clocks)
				if err != nil { // no payload or no time
					m.idle(a)
				} else {
					m.apply(string(s.record.Key), windows.TickOf(p.T), a, p.V)
				}
			}
		}
		g.commit()
		for _, m := range models {
			compare(t, m.rows, slices.DeleteFunc(slices.Clone(g.rows), func(row string) bool { return !strings.HasPrefix(row, m.into+" ") }))
			if len(m.rows) < 10 {
				t.Fatalf("only %d rows: the test tests nothing", len(m.rows))
			}
		}
	})
}

// idle moves the arrival clock without a reading.
func (m *model) idle(a windows.Tick) {
	m.advance(a)
	m.close("", max(m.floor, m.watermark("")))
}

// Records that were read as they were written, an hour long, give the rows that
// they give when all are read at once, or a year later. Wrong timestamps among
// them, of readings that the query leaves out, change nothing.
func TestRowsDoNotDependOnWhenATopicIsRead(t *testing.T) {
	for name, query := range map[string]string{
		"arrival": "FROM s WHERE v >= 0 GROUP BY deviceId, HoppingWindow(minute, 10, 5)",
		"event":   "FROM s TIMESTAMP BY t WHERE v >= 0 GROUP BY deviceId, HoppingWindow(minute, 10, 5)",
		"keyed":   "FROM s TIMESTAMP BY t OVER deviceId WHERE v >= 0 GROUP BY deviceId, HoppingWindow(minute, 10, 5)",
	} {
		t.Run(name, func(t *testing.T) {
			def := Definition{Name: "o", Query: "SELECT deviceId, SUM(v) AS s, System.Timestamp() AS e INTO o " + query, Late: 5 * windows.Second, Early: DefaultEarly}
			for seed := range uint64(30) {
				r := rand.New(rand.NewPCG(seed, 6))
				var records []partition.Record
				var written []windows.Tick
				for at := partitiontest.Base; at < partitiontest.Base+windows.Hour; at += windows.Tick(r.IntN(15*60_000)) * windows.Millisecond {
					rec := partition.Record{Offset: int64(len(records)), Arrival: at, Key: []byte("d"), Value: fmt.Appendf(nil, `{"deviceId":"d","v":%d,"t":%q}`, len(records), at)}
					if wrong := r.IntN(3); wrong < 2 || len(records) == 0 && seed%2 == 0 {
						rec.Arrival = []windows.Tick{0, partitiontest.Base + 75*year, 0}[wrong]
						rec.Value = fmt.Appendf(nil, `{"deviceId":"d","v":-1,"t":%q}`, at)
					}
					records, written = append(records, rec), append(written, at)
				}
				var want []string
				for _, read := range []func(i int) windows.Guard{
					func(i int) windows.Guard { return windows.Guard{Wall: written[i], Idle: written[i]} },
					func(i int) windows.Guard {
						return windows.Guard{Wall: partitiontest.Base + windows.Hour, Idle: written[0]}
					},
					func(i int) windows.Guard { return windows.Guard{Wall: partitiontest.Base + year, Idle: written[0]} },
				} {
					g := newRig(t, Options{Source: "s", SinglePartition: true, ProducerTime: true}, 0)
					g.look(read(0))
					g.plans([]Definition{def}, nil)
					for i, rec := range records {
						g.look(read(i))
						g.apply(rec)
					}
					g.tick(partitiontest.Base + 2*windows.Hour)
					g.commit()
					got := slices.DeleteFunc(g.rows, func(row string) bool { return !strings.HasPrefix(row, "o ") })
					if want == nil {
						want = got
					}
					compare(t, want, got)
				}
				if len(want) == 0 && len(records) > 12 {
					t.Fatalf("seed %d: no rows of %d records", seed, len(records))
				}
			}
		})
	}
}

// A look is journaled when a record lies ahead of the one in force, and at most
// once a second.
func TestLooksAreFew(t *testing.T) {
	g := newRig(t, Options{Source: "s", SinglePartition: true, ProducerTime: true}, 0)
	g.look(windows.Guard{Wall: partitiontest.Base, Idle: partitiontest.Base})
	g.plans([]Definition{{Name: "o", Query: "SELECT deviceId, COUNT(*) AS n INTO o FROM s GROUP BY deviceId, TumblingWindow(minute, 1)", Early: windows.Minute}}, nil)
	looks := func() (n int) {
		g.commit()
		for _, e := range g.journal {
			if e.Kind == partition.EntryGuard {
				n++
			}
		}
		return n
	}
	for i := range int64(6000) { // ten a second
		at := partitiontest.Base + windows.Tick(i)*windows.Second/10
		g.look(windows.Guard{Wall: at, Idle: at})
		g.apply(partition.Record{Offset: i, Arrival: at, Key: []byte("d"), Value: []byte(`{"deviceId":"d"}`)})
	}
	if n := looks(); n > 11 {
		t.Errorf("%d looks in ten minutes of true timestamps", n)
	}
	before := looks()
	for i := range int64(100) {
		at := partitiontest.Base + 600*windows.Second + windows.Tick(i)*windows.Second/10
		g.look(windows.Guard{Wall: at, Idle: at})
		g.apply(partition.Record{Offset: 6000 + i, Arrival: partitiontest.Base + 75*year, Key: []byte("d"), Value: []byte(`{"deviceId":"d"}`)})
	}
	if n := looks() - before; n > 11 || n < 9 {
		t.Errorf("%d looks in ten seconds of wrong timestamps", n)
	}
}

// Timestamps that the log set are no producer's fault.
func TestTimestampsOfTheLogAreNotJudged(t *testing.T) {
	g := newRig(t, Options{Source: "s", SinglePartition: true, ProducerTime: true}, 0)
	g.look(windows.Guard{Wall: partitiontest.Base, Idle: partitiontest.Base})
	g.plans([]Definition{{Name: "o", Query: "SELECT deviceId, COUNT(*) AS n INTO o FROM s GROUP BY deviceId, TumblingWindow(minute, 1)", Early: windows.Second}}, nil)
	g.apply(partition.Record{Arrival: partitiontest.Base + windows.Day, ByLog: true, Key: []byte("d"), Value: []byte(`{"deviceId":"d"}`)})
	if a := g.core.Arrival(); a != partitiontest.Base+windows.Day {
		t.Errorf("the arrival clock stands at %v", a)
	}
}
