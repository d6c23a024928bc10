package rowstore

import (
	"encoding/hex"
	"flag"
	"runtime"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/store"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

var (
	stateFlag = flag.Int("state", 64, "megabytes of rows in BenchmarkOnDisk")
	rowFlag   = flag.Int("row", 200, "bytes of text in each row of BenchmarkOnDisk")
)

// BenchmarkOnDisk takes the containers through their life on a real store: fill, look up, load and
// expire. The budget is 1/32 of the state. A node with 512 MiB has a budget of 80 MiB, so
// -state 2048 is what such a node does with a join of 2 GB. Run it with -benchtime 1x.
func BenchmarkOnDisk(b *testing.B) {
	b.Run("Rows", func(b *testing.B) {
		d := newOnDisk(b)
		r := NewRows(d.storage)
		find := func(key, want int) {
			r.Scan(d.row(0, key).Key, windows.Unset, Never, func(Ref, *stage.Row) bool { want--; return true })
			if want != 0 {
				b.Fatalf("key %d has the wrong number of rows; error %v", key, r.Err())
			}
		}
		d.must(r.Load(d.store))
		d.phase("probe+append", r, d.rows, func(i int) { find(i, 0); r.Append(d.row(i, i)) })
		d.phase("hit", r, d.rows/100, func(int) { find(d.IntN(d.rows), 1) })
		r.Release()
		r = NewRows(d.storage)
		d.load(r)
		d.phase("expire", r, d.rows, func(int) { r.Next(Never) })
	})
	b.Run("Reorder", func(b *testing.B) {
		d := newOnDisk(b)
		r := NewReorder(d.storage)
		d.must(r.Load(d.store))
		d.phase("add", r, d.rows, func(i int) { r.Add(0, d.row(i+i%4*d.rows, i)) })
		r.Release()
		r = NewReorder(d.storage)
		d.load(r)
		d.phase("next", r, d.rows, func(int) { r.Next(Never) })
	})
	b.Run("Map", func(b *testing.B) {
		d := newOnDisk(b)
		m := NewMap(d.storage, bytesCodec())
		d.must(m.Load(d.store))
		d.phase("open", m, d.rows, func(i int) {
			row := d.row(i, int(stage.MixID(uint64(i), 0)))
			e, _ := m.Open(row.Key)
			e.Value = []byte(row.Values[0].Str())
			m.SetTimer(e, row.Time)
		})
		m.Release()
		m = NewMap(d.storage, bytesCodec())
		d.load(m)
		d.phase("fire", m, d.rows, func(int) { e, _ := m.Next(Never); m.Delete(e) })
	})
}

type onDisk struct {
	*rig
	b       *testing.B
	store   *store.Store
	storage stage.Storage
	in      *telemetry
	text    string
	rows    int
	heap    uint64
}

func newOnDisk(b *testing.B) *onDisk {
	d := &onDisk{rig: newRig(b, 0), b: b, in: newTelemetry(), rows: *stateFlag << 20 / (*rowFlag + 50)}
	var err error
	d.store, err = store.Open(store.Options{Dir: b.TempDir()})
	d.must(err)
	b.Cleanup(func() { d.must(d.store.Close()) })
	d.storage = d.storageWith(int64(*stateFlag) << 20 / 32)
	d.storage.Scratch, err = d.store.Scratch()
	d.must(err)
	random := make([]byte, 1<<20)
	for i := range random {
		random[i] = byte(d.Uint32())
	}
	d.text = hex.EncodeToString(random)
	return d
}

func (d *onDisk) row(t, key int) *stage.Row {
	d.in.Values[0] = windows.StringOf(d.text[d.IntN(1<<20):][:*rowFlag])
	return d.in.row(t, key)
}

// phase runs so many steps, and saves as often as a core would.
func (d *onDisk) phase(name string, c container, steps int, step func(i int)) {
	start := time.Now()
	for i := range steps {
		if step(i); d.unsaved > 16<<20 || i%200_000 == 0 || i == steps-1 {
			batch := d.store.NewBatch()
			d.must(c.Save(batch))
			d.must(d.store.Flush(batch, store.Applied{}))
			d.unsaved = 0
			d.noteHeap()
		}
	}
	d.b.ReportMetric(float64(time.Since(start))/float64(steps), "ns/"+name)
}

func (d *onDisk) load(c container) {
	start := time.Now()
	d.must(c.Load(d.store))
	d.b.ReportMetric(time.Since(start).Seconds(), "s/load")
	d.noteHeap()
}

func (d *onDisk) noteHeap() {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	d.heap = max(d.heap, m.HeapAlloc)
	d.b.ReportMetric(float64(d.heap>>20), "MiB-live-heap")
}
