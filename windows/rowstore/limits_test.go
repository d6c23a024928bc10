package rowstore

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// telemetry makes rows like those of a device, without allocating.
type telemetry struct{ stage.Row }

func newTelemetry() *telemetry {
	return &telemetry{stage.Row{Key: make([]byte, 12), Values: []windows.Value{windows.StringOf("device-00042"), windows.FloatOf(21.5), windows.BigintOf(7)}}}
}

func (r *telemetry) row(t, key int) *stage.Row {
	r.Time, r.Offset = windows.Tick(t), int64(t)
	binary.BigEndian.PutUint64(r.Key, uint64(key))
	return &r.Row
}

// filler gives the containers one interface: add the i-th entry, and remove the oldest entry.
type filler struct {
	container
	add    func(i int)
	remove func() bool
}

func forContainers(t *testing.T, test func(g *rig, open func(stage.Storage) filler)) {
	in := newTelemetry()
	t.Run("Reorder", func(t *testing.T) {
		test(newRig(t, 0), func(s stage.Storage) filler {
			r := NewReorder(s)
			return filler{r, func(i int) { r.Add(0, in.row(i+i%2*1e6, i)) }, func() bool { _, row := r.Next(Never); return row != nil }}
		})
	})
	t.Run("Rows", func(t *testing.T) {
		test(newRig(t, 0), func(s stage.Storage) filler {
			r := NewRows(s)
			return filler{r, func(i int) { r.Append(in.row(i, i)) }, func() bool { row, _ := r.Next(Never); return row != nil }}
		})
	})
	t.Run("Map", func(t *testing.T) {
		test(newRig(t, 0), func(s stage.Storage) filler {
			m := NewMap(s, bytesCodec())
			add := func(i int) {
				e, _ := m.Open(in.row(i, i).Key)
				e.Value = make([]byte, 48)
				m.SetTimer(e, windows.Tick(i))
			}
			return filler{m, add, func() bool {
				e, _ := m.Next(Never)
				if e != nil {
					m.Delete(e)
				}
				return e != nil
			}}
		})
	})
}

func TestMemoryStaysNearTheBudget(t *testing.T) {
	const budget, entries = 64 << 10, 8000
	forContainers(t, func(g *rig, open func(stage.Storage) filler) {
		c := open(g.storageWith(budget))
		check := func(when string) {
			if size := c.Size(); size.Memory > budget*3/2 {
				g.Fatalf("%s, the size is %+v", when, size)
			}
		}
		g.must(c.Load(g.store))
		for i := range entries {
			c.add(i)
			check("while adding")
		}
		if size := c.Size(); size.Entries != entries || size.Spilled < 4*budget || g.unsaved < 4*budget {
			g.Fatalf("the size is %+v, and %d bytes are unsaved", size, g.unsaved)
		}
		g.save(c)
		g.release(c)
		g.scratch = &memory{}
		c = open(g.storageWith(budget))
		g.must(c.Load(g.store))
		removed := 0
		for ; c.remove(); removed++ {
			check("after Load")
		}
		if g.must(c.Err()); removed != entries {
			g.Fatalf("%d entries came back", removed)
		}
	})
}

func TestSaveWritesOnlyWhatIsNew(t *testing.T) {
	forContainers(t, func(g *rig, open func(stage.Storage) filler) {
		c := open(stage.Storage{})
		g.must(c.Load(g.store))
		for i := range 2000 {
			c.add(i)
		}
		g.save(c)
		g.store.written = 0
		c.add(2000)
		for range 500 {
			c.remove()
		}
		if g.save(c); g.store.written > blockBytes+100 {
			g.Fatalf("one more entry wrote %d bytes", g.store.written)
		}
	})
}

func TestDiskErrorsAreReported(t *testing.T) {
	for _, entries := range []int{0, 2000} { // before the disk breaks: writing fails, or reading does
		forContainers(t, func(g *rig, open func(stage.Storage) filler) {
			c := open(g.storageWith(16 << 10))
			for i := range 2000 {
				g.scratch.broken = i >= entries
				c.add(i)
			}
			g.scratch.broken = true
			for c.remove() {
			}
			if c.Size(); !errors.Is(c.Err(), errBroken) || !errors.Is(c.Save(new(batch)), errBroken) {
				g.Fatalf("the error is %v", c.Err())
			}
			g.release(c)
		})
	}
}

func TestLoadNoticesAMissingBlock(t *testing.T) {
	g, in := newRig(t, 0), newTelemetry()
	r := NewRows(stage.Storage{})
	for i := range 300 {
		r.Append(in.row(i, i))
	}
	g.save(r)
	for i := 1; i < len(g.store.keys); i++ {
		s := g.store.clone()
		s.keys, s.values = slices.Delete(s.keys, i, i+1), slices.Delete(s.values, i, i+1)
		if err := NewRows(stage.Storage{}).Load(s); !errors.Is(err, windows.ErrState) {
			t.Errorf("without block %d, the error is %v", i, err)
		}
	}
}

func TestAScanReadsLittleOfASpilledHotKey(t *testing.T) {
	g, in := newRig(t, 0), newTelemetry()
	r := NewRows(g.storageWith(64 << 10))
	for i := range 20_000 {
		r.Append(in.row(i, 0))
	}
	g.scratch.reads = 0
	found := 0
	r.Scan(in.Key, 5000, 5009, func(Ref, *stage.Row) bool { found++; return true })
	r.ScanBack(in.Key, 0, 9000, func(Ref, *stage.Row) bool { found++; return false })
	if found != 11 || g.scratch.reads > 12 {
		t.Fatalf("%d rows took %d reads", found, g.scratch.reads)
	}
}

func TestNewKeysRarelyReadFromDisk(t *testing.T) {
	const keys = 20_000
	g, in := newRig(t, 0), newTelemetry()
	m := NewMap(g.storageWith(64<<10), bytesCodec())
	g.must(m.Load(g.store))
	reads := 0
	for i := range keys {
		g.scratch.reads = 0
		e, _ := m.Open(in.row(i, i).Key)
		reads += g.scratch.reads
		m.SetTimer(e, windows.Tick(i+2000))
		if e, _ := m.Next(windows.Tick(i)); e != nil {
			m.Delete(e)
		}
	}
	if size := m.Size(); size.Spilled == 0 || size.Keys != 2001 || reads > keys/5 || len(m.coldKeys.generations) > 4 {
		t.Fatalf("%d reads and %d filters, with the size %+v", reads, len(m.coldKeys.generations), size)
	}
}

func TestRowsInMemoryAreNotAllocatedOneByOne(t *testing.T) {
	in, reorder, rows, m := newTelemetry(), NewReorder(stage.Storage{}), NewRows(stage.Storage{}), NewMap(stage.Storage{}, bytesCodec())
	now := 0
	allocs := testing.AllocsPerRun(5, func() {
		for range 1000 {
			now++
			reorder.Add(0, in.row(now, now%100))
			if _, row := reorder.Next(windows.Tick(now)); row != nil {
				rows.Scan(row.Key, 0, Never, func(Ref, *stage.Row) bool { return true })
				rows.Append(row)
				rows.Drop(row.Time - 500)
				e, _ := m.Open(row.Key)
				m.SetTimer(e, row.Time+500)
				m.Next(row.Time)
			}
		}
	})
	if allocs > 100 {
		t.Fatalf("1000 rows took %v allocations", allocs)
	}
}

// A pipeline that starts afresh deletes the state of an earlier run only in its first Save.
func TestANewMapIgnoresWhatIsInTheStore(t *testing.T) {
	g, in := newRig(t, 0), newTelemetry()
	old := NewMap(g.storageWith(0), bytesCodec())
	old.Open([]byte("old"))
	g.save(old)
	s := g.storageWith(0)
	s.Store = g.store
	m := NewMap(s, bytesCodec())
	for i := range 10 {
		m.Open(in.row(i, i).Key)
	}
	if e := m.Peek([]byte("old")); e != nil || m.Size().Spilled == 0 {
		t.Fatalf("found %+v, with the size %+v", e, m.Size())
	}
}
