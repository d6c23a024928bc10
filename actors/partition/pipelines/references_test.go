package pipelines

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// referenceRig is a rig whose pipeline p has the reference r. Like a hub, it deletes the versions
// that the newest checkpoint no longer lists.
type referenceRig struct {
	*rig
	tables map[uint64]*sql.Table
	newest uint64
	kept   map[*point]ReferenceHistory
}

func newReferenceRig(t *testing.T, query string) *referenceRig {
	r := &referenceRig{tables: map[uint64]*sql.Table{}, kept: map[*point]ReferenceHistory{}}
	r.rig = newRig(t, Options{SinglePartition: true, Reference: func(_ string, id uint64) (*sql.Table, error) { return r.tables[id], nil }}, 0)
	r.plans([]Definition{{
		Name: "p", Query: query, Late: 2 * sceneDisorder, OutOfOrder: sceneDisorder, Early: windows.Hour, References: spec.ReferencesOf(spec.Reference{Name: "r"}),
	}}, nil)
	r.update()
	return r
}

// factorOf is what a version says about a device; 0: it has no row.
func factorOf(version uint64, device string) int {
	return int(version+uint64(device[1])) % 4 * int(version)
}

// update switches to a new version, as a barrier.
func (r *referenceRig) update() {
	r.newest++
	rows := ""
	for d := range 6 {
		if factor := factorOf(r.newest, fmt.Sprint("d", d)); factor > 0 {
			rows += fmt.Sprintf(`{"id":"d%d","factor":%d}`+"\n", d, factor)
		}
	}
	var err error
	r.tables[r.newest], err = sql.NewTable(rows)
	r.check(err)
	r.checkpoint(true)
	_, err = r.core.UseReferences(map[string]uint64{"p/r": r.newest})
	r.check(err)
	r.checkpoint(false)
}

func (r *referenceRig) checkpoint(save bool) {
	if save {
		r.flush()
	} else {
		r.commit()
	}
	kept := ReferenceHistory{}
	maps.Copy(kept, r.core.KeptReferences(func(string) ReferenceNeed { return ReferenceNeed{r.last.clocks[0].Rewind, windows.MaxTick} }))
	if r.kept[r.last] = kept; len(kept) > 0 {
		maps.DeleteFunc(r.tables, func(id uint64, _ *sql.Table) bool { return id < kept["p/r"][0].ID })
	}
}

// restart commits, throws the core away and recovers.
func (r *referenceRig) restart(e ending) {
	r.checkpoint(false)
	r.core.Close()
	if e != kept {
		r.store, r.saved, r.other, r.otherAt = r.other, r.otherAt, r.store, r.saved
	}
	if e == lost || r.saved == nil {
		r.store, r.saved = partitiontest.Memory{}, nil
	}
	r.fresh(0)
	from, journal := int64(0), 0
	var err error
	if r.saved != nil {
		from, journal = r.saved.position, r.saved.journal
		r.core.Skip(from)
		err = r.core.Resume(r.defs, r.last.version, r.last.clocks, r.saved.clocks)
	} else {
		from, err = r.core.Rebuild(r.defs, r.last.version, r.last.clocks, r.last.position)
	}
	r.check(err)
	r.check(r.core.StartReferences(r.kept[r.last], r.kept[r.saved], from))
	entries := slices.DeleteFunc(slices.Clone(r.journal[journal:]), func(e partition.Entry) bool { return e.Position < from })
	r.core.Suppress(true)
	for o := from; o <= r.last.position; o++ {
		for ; len(entries) > 0 && entries[0].Position <= o; entries = entries[1:] {
			r.check(r.core.Replay(entries[0]))
		}
		if o < r.last.position {
			r.feed(r.log[o])
		}
	}
	r.core.Suppress(false)
	r.check(r.core.ReachReferences(r.kept[r.last]))
	r.check(r.core.Check(r.last.clocks))
}

// joinedRun runs a query over a scene with versions that change at seeded places. It returns the rows,
// and the version under which each offset was applied.
func joinedRun(t *testing.T, seed uint64, query string, crashes bool) (rows []string, versions []uint64) {
	r := newReferenceRig(t, query)
	r.sent = func(o partition.Output) { rows = append(rows, string(o.Value)) }
	updates, faults := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	for _, s := range newScene(8*seed, "a").steps("a", 0) {
		for updates.IntN(8) == 0 {
			r.update()
		}
		if s.record != nil {
			r.apply(*s.record)
			versions = append(versions, r.newest)
		} else {
			r.tick(s.tick)
		}
		if n := faults.IntN(20); crashes && n < 3 {
			r.restart(ending(n))
		} else if crashes && n < 8 {
			r.checkpoint(n == 3)
		}
	}
	if r.checkpoint(false); len(r.tables) != 1 {
		t.Errorf("%d versions are kept although all windows have closed", len(r.tables))
	}
	slices.Sort(rows)
	return rows, versions
}

func TestEachRecordIsJoinedWithTheVersionOfItsOffset(t *testing.T) {
	const query = `SELECT a.deviceId, SUM(a.id * COALESCE(r.factor, -1)) AS total, System.Timestamp() AS at INTO o
		FROM a TIMESTAMP BY t LEFT JOIN r ON a.deviceId = r.id GROUP BY a.deviceId, Tumbling(second, 20)`
	trySeeds(t, 6, func(t *testing.T, seed uint64) {
		got, versions := joinedRun(t, seed, query, true)
		type group struct {
			device string
			end    windows.Tick
		}
		totals := map[group]int{}
		for _, e := range newScene(8*seed, "a").readings {
			factor := factorOf(versions[e.offset], e.device)
			if factor == 0 {
				factor = -1
			}
			totals[group{e.device, endOf(e.t, 20)}] += e.id * factor
		}
		var want []string
		for g, total := range totals {
			want = append(want, fmt.Sprintf(`{"deviceId":%q,"total":%d,"at":%q}`, g.device, total, g.end))
		}
		slices.Sort(want)
		compare(t, want, got)
	})
}

func TestCrashesDoNotChangeJoinsBetweenStages(t *testing.T) {
	for _, query := range []string{
		`WITH w AS (SELECT deviceId, SUM(id) AS n FROM a TIMESTAMP BY t GROUP BY deviceId, Tumbling(second, 5))
		SELECT SUM(n * factor) AS total, System.Timestamp() AS at INTO o FROM w JOIN r ON w.deviceId = r.id GROUP BY Tumbling(second, 30)`,
		`WITH j AS (SELECT deviceId, r.factor FROM a TIMESTAMP BY t JOIN r ON a.deviceId = r.id)
		SELECT deviceId, factor, LAG(factor) OVER (PARTITION BY deviceId LIMIT DURATION(second, 15)) AS before INTO o FROM j`,
	} {
		trySeeds(t, 4, func(t *testing.T, seed uint64) {
			want, _ := joinedRun(t, seed, query, false)
			got, _ := joinedRun(t, seed, query, true)
			if compare(t, want, got); len(want) == 0 {
				t.Fatalf("no rows for %s", query)
			}
		})
	}
}

func TestUnusedVersionsDoNotPileUpOnASilentPartition(t *testing.T) {
	r := newReferenceRig(t, "SELECT COUNT(*) AS n INTO o FROM a JOIN r ON a.deviceId = r.id GROUP BY Tumbling(day, 1)")
	r.apply(partition.Record{Arrival: partitiontest.Base + 1, Value: []byte(`{"deviceId":"d1"}`)})
	for range 10 {
		r.update()
	}
	if got := r.kept[r.last]["p/r"]; !slices.Equal(got, []ReferenceVersion{{ID: 1}, {ID: 11, From: 1, Reached: partitiontest.Base + 1}}) {
		t.Error(got)
	}
}

// BenchmarkReferenceJoin compares a window over a join with the same window alone.
func BenchmarkReferenceJoin(b *testing.B) {
	const devices = 10_000
	var rows []byte
	records := make([]partition.Record, devices)
	for d := range records {
		rows = fmt.Appendf(rows, `{"id":"device-%05d","site":"site-%d","max":%d}`+"\n", d, d%50, d%7)
		key := fmt.Sprintf("device-%05d", d*7919%devices)
		records[d] = partition.Record{Key: []byte(key), Value: fmt.Appendf(nil, `{"deviceId":%q,"temperature":%d.5,"humidity":40.25,"state":"on"}`, key, 10+d%20)}
	}
	table, err := sql.NewTable(string(rows))
	if err != nil {
		b.Fatal(err)
	}
	for name, from := range map[string]string{"alone": "a", "joined": "a JOIN r ON a.deviceId = r.id WHERE a.temperature > r.max"} {
		b.Run(name, func(b *testing.B) {
			c := New(Options{Reference: func(string, uint64) (*sql.Table, error) { return table, nil }}, 0)
			d := spec.Default()
			d.Name, d.References = "p", spec.ReferencesOf(spec.Reference{Name: "r"})
			d.Query = "SELECT a.deviceId, AVG(a.temperature) AS mean INTO o FROM " + from + " GROUP BY a.deviceId, Tumbling(minute, 1)"
			if _, err := c.Switch([]Definition{d}, 1, nil); err != nil {
				b.Fatal(err)
			}
			if _, err := c.UseReferences(map[string]uint64{"p/r": 1}); err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for i := int64(0); b.Loop(); i++ {
				r := &records[i%devices]
				r.Offset, r.Arrival = i, partitiontest.Base+windows.Tick(i)*100
				if err := c.Apply(r); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
