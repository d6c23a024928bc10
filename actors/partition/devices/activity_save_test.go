package devices

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/windows"
)

// timedFleet is a fleet of a new hub, with a simulated clock.
type timedFleet struct {
	*fleet
	now     windows.Tick
	topic   []partition.Output // the state topic, compacted
	journal []partition.Entry
	written map[string]int // records, by topic
}

func newTimedFleet(t testing.TB) *timedFleet {
	f := &timedFleet{fleet: newFleet(t), now: partitiontest.Base, written: map[string]int{}}
	f.own(true)
	return f
}

func (f *timedFleet) must(err error) {
	if err != nil {
		f.t.Helper()
		f.t.Fatal(err)
	}
}

func (f *timedFleet) own(hourly bool) {
	plan := &RoutingPlan{Routing: Routing{HourlyTwinActivity: hourly}}
	f.must(f.core.RestoreRoutes(plan, plan.Hash()))
}

func (f *timedFleet) send(kind string, ref device.Ref, headers ...partition.Header) partition.Record {
	r := partition.Record{Offset: int64(len(f.log)), Arrival: f.now, Key: []byte(ref.Device), Value: []byte("{}")}
	r.Headers = append(headers, partition.Header{Key: device.HeaderKind, Value: []byte(kind)}, partition.Header{Key: device.HeaderModule, Value: []byte(ref.Module)})
	if kind == device.KindIdentity {
		c := device.Change{Wanted: device.Identity{DeviceID: ref.Device, ModuleID: ref.Module, Auth: device.Auth{Type: device.AuthCA}}}
		var err error
		r.Value, err = c.AppendBinary(nil)
		f.must(err)
	}
	f.log = append(f.log, r)
	f.feed(r)
	return r
}

func (f *timedFleet) connect(devices int) (refs []device.Ref) {
	for i := range devices {
		refs = append(refs, device.Ref{Device: fmt.Sprintf("device-%07d", i)})
		f.send(device.KindIdentity, refs[i])
		f.send(device.KindConnected, refs[i])
	}
	f.tick(0)
	f.flush()
	clear(f.written)
	return refs
}

// tick saves the activity that is due, and commits.
func (f *timedFleet) tick(logStart int64) {
	f.must(f.core.SaveActivity(f.now, logStart))
	e := f.take()
	f.journal = append(f.journal, e.Journal...)
	for i := range e.Len() {
		o := e.Output(i)
		if f.written[o.Topic]++; o.Topic == "state" {
			o.Key, o.Value = slices.Clone(o.Key), slices.Clone(o.Value)
			f.topic = append(slices.DeleteFunc(f.topic, func(old partition.Output) bool { return bytes.Equal(old.Key, o.Key) }), o)
		}
	}
	e.Reset()
	f.core.Take(e) // reuses the buffers
}

// rebuild replaces the core with one that has lost its store.
func (f *timedFleet) rebuild() *ActivityReplay {
	unsaved := f.core.OldestUnsaved()
	f.store = partitiontest.Memory{}
	f.open(int64(len(f.log)))
	var a ActivityReplay
	for _, o := range f.topic {
		f.must(errors.Join(f.core.Restore(string(o.Key), o.Value), a.State(string(o.Key), o.Value)))
	}
	for _, r := range f.log[unsaved:] {
		a.Apply(&r)
	}
	f.core.RestoreActivity(&a)
	f.own(true)
	return &a
}

// restart replaces the core with one that replays the log and the journal from its store.
func (f *timedFleet) restart(from int64) {
	unsaved, journal := f.core.OldestUnsaved(), f.journal
	f.open(from)
	f.own(true)
	f.core.Suppress(true)
	for at := from; at <= int64(len(f.log)); at++ {
		for ; len(journal) > 0 && journal[0].Position <= at; journal = journal[1:] {
			f.must(f.core.Replay(journal[0]))
		}
		if at < int64(len(f.log)) {
			f.feed(f.log[at])
		}
	}
	f.core.Suppress(false)
	f.core.SavedBelow(unsaved)
}

// countedState counts the reads of single keys.
type countedState struct {
	windows.State
	reads int
}

func (s *countedState) Get(key []byte) ([]byte, error) {
	s.reads++
	return s.State.Get(key)
}

func TestADeviceThatSendsEveryMinuteWritesTwoRecordsAnHour(t *testing.T) {
	const devices = 200
	f := newTimedFleet(t)
	refs := f.connect(devices)
	store := &countedState{State: f.store}
	f.core.cache.state = store
	run := func(minutes int, senders []device.Ref) (reads int) {
		clear(f.written)
		for range minutes {
			f.now += windows.Minute
			store.reads = 0
			for _, ref := range senders {
				f.send(device.KindTelemetry, ref)
			}
			reads += store.reads
			before := f.written["state"]
			f.tick(0)
			if n := f.written["state"] - before; n > devices/10 {
				t.Fatalf("%d of %d devices were saved in one minute", n, devices)
			}
		}
		return reads
	}
	want := func(when string, state, twins int) {
		t.Helper()
		if f.written["state"] != state*devices || f.written["twins"] != twins*devices {
			t.Errorf("%s: %v, want %d state records and %d twins for each of %d devices", when, f.written, state, twins, devices)
		}
	}
	if reads := run(61, refs); reads > 0 {
		t.Errorf("messages read the store %d times", reads)
	}
	want("the first hour", 1, 1)
	f.restart(2 * devices)
	run(60, refs)
	want("the hour after a restart", 1, 1)
	f.own(false)
	run(60, refs)
	want("an hour with the setting on", 1, 60)
	f.own(true)
	run(2, refs)
	last := device.FormatTime(f.now.Time())
	run(60, nil)
	for id, twin := range f.twins {
		if !strings.Contains(string(twin), `"lastActivityTime":"`+last) {
			t.Fatalf("an hour after its last message at %s, the topic has for %s: %s", last, id, twin)
		}
	}
	if got := f.core.OldestUnsaved(); got != f.core.Position() {
		t.Errorf("offset %d is unsaved after a silent hour", got)
	}
	run(60, nil)
	want("the second silent hour", 0, 0)
}

// The model is a core that writes the whole document for each change of the last activity.
func TestEveryReaderSeesTheSameActivityHoweverItIsSaved(t *testing.T) {
	kinds := []string{device.KindIdentity, device.KindIdentity, device.KindDelete, device.KindConnected, device.KindDisconnected, device.KindReported}
	for seed := range uint64(6) {
		g := rand.New(rand.NewPCG(seed, 1))
		f, model := newTimedFleet(t), newFleet(t)
		var flushed, logStart int64
		f.core.Watch(0)
		model.core.Watch(0)
		for step := range 150 {
			for range 10 {
				f.now += windows.Tick(g.IntN(40_000)) * windows.Millisecond
				ref, kind := device.Ref{Device: fmt.Sprint("d", g.IntN(5)), Module: []string{"", "", "m"}[g.IntN(3)]}, device.KindTelemetry
				if g.IntN(7) == 0 {
					kind = kinds[g.IntN(len(kinds))]
				}
				generation := partition.Header{Key: device.HeaderGeneration}
				if doc, _ := model.core.Get(ref); doc != nil {
					generation.Value = []byte([]string{doc.Identity.GenerationID, "", "deleted"}[g.IntN(3)])
				}
				model.feed(f.send(kind, ref, generation))
			}
			if got, want := watched(f.core), watched(model.core); !maps.Equal(got, want) {
				t.Fatalf("seed %d, step %d: live queries get %v, want %v", seed, step, got, want)
			}
			if f.tick(logStart); f.core.OldestUnsaved() < logStart {
				t.Fatalf("seed %d, step %d: a rebuild needs deleted records", seed, step)
			}
			switch g.IntN(12) {
			case 0:
				f.wantBackup(f.rebuild(), model)
				fallthrough
			case 1, 2, 3:
				f.flush()
				f.indexed(activityIndex)
				flushed, f.journal = f.core.Position(), nil
			case 4, 5:
				f.restart(flushed)
			case 6:
				logStart = flushed
			case 7:
				f.now += windows.Tick(g.IntN(5)-2) * windows.Hour
			}
			if f.core.Watch(0); step%2 == 0 {
				continue
			}
			at := f.now - windows.Tick(g.IntN(60))*windows.Minute
			if got, want := f.activityViews(at), model.activityViews(at); got != want {
				t.Fatalf("seed %d, step %d:\n%s\nwant\n%s", seed, step, got, want)
			}
		}
		for key := range f.state {
			if IsActivityKey(key) && f.state[key[len(activityPrefix):]] == nil {
				t.Errorf("seed %d: the record %q has outlived its device", seed, key)
			}
		}
	}
}

func watched(c *Core) map[string]string {
	twins := map[string]string{}
	c.Changes(func(c Change) {
		if c.Doc != nil {
			twins[c.Key] = string(c.Doc.AppendServiceView(nil))
		}
	})
	return twins
}

func (f *timedFleet) wantBackup(a *ActivityReplay, model *fleet) {
	docs, err := model.core.ListEntities(device.Ref{}, 100)
	f.must(err)
	for i := range docs {
		key := docs[i].Identity.Ref().Key()
		value, err := a.Updated(key, f.state[key])
		f.must(err)
		got, err := decodeState(value)
		f.must(err)
		if want := docs[i].Presence.LastActivity; !got.Presence.LastActivity.Equal(want) {
			f.t.Fatalf("a backup has %v for %q, want %v", got.Presence.LastActivity, key, want)
		}
	}
}

// activityViews renders what queries, scans, lists and single reads show.
func (f *fleet) activityViews(at windows.Tick) string {
	var b strings.Builder
	for _, from := range []string{"devices", "devices.modules"} {
		for _, op := range []string{"<", ">="} {
			q, err := query.Parse(fmt.Sprintf("SELECT * FROM %s WHERE lastActivityTime %s '%s'", from, op, device.FormatTime(at.Time())))
			if err != nil {
				f.t.Fatal(err)
			}
			keys, _ := f.rows(q, 2, true)
			fmt.Fprintf(&b, "%s: %q\n", q, keys)
		}
	}
	_, _, scanErr := f.core.Scan("", false, 100, func(r *Row) error {
		doc, err := r.Device()
		if err == nil {
			fmt.Fprintln(&b, doc.Presence)
		}
		return err
	})
	entries, err := f.core.ListEntries("", 100)
	if err := errors.Join(scanErr, err); err != nil {
		f.t.Fatal(err)
	}
	for i := range entries {
		fmt.Fprintln(&b, entries[i].Presence)
	}
	return b.String() + f.all()
}

func TestASearchForSilentDevicesSkipsTheActiveDevices(t *testing.T) {
	var table activityTable
	table.move("d1", partitiontest.Base, 0)
	for op, want := range map[string]int{"<": 0, ">": 1} {
		q, err := query.Parse("SELECT * FROM devices WHERE lastActivityTime " + op + " '2023-11-13T00:00:00Z'")
		if err != nil {
			t.Fatal(err)
		}
		if keys, ok := table.candidates(q.Reach().Spans, 1); !ok || len(keys) != want {
			t.Errorf("%s: %q, %v; want %d candidates", q, keys, ok, want)
		}
	}
}

func TestAFullSlotIsSavedAtOnce(t *testing.T) {
	f := newTimedFleet(t)
	slot := &f.core.activity.slots[0]
	id := []byte("d00000000")
	for i := 0; slot.unsaved < maxSlotSenders; i++ {
		if partitiontest.Put(id[1:], i); f.core.activity.slotOf(partition.Text(id)) == slot {
			f.send(device.KindIdentity, device.Ref{Device: string(id)})
			f.send(device.KindTelemetry, device.Ref{Device: string(id)})
		}
	}
	f.must(f.core.SaveActivity(f.now, 0))
	if slot.senders.Len() > 0 {
		t.Errorf("the slot keeps %d senders", slot.senders.Len())
	}
}

func TestFormatPageShowsActivityAsItIsStored(t *testing.T) {
	const at = 1767323045 * windows.Second
	record := documentedDevice(t, "activity")
	if got := appendActivity(nil, 41, at); !bytes.Equal(got, record) {
		t.Errorf("the record is %x, but the page has %x", got, record)
	}
	extended := append(slices.Clone(record), 7, 2, 'a', 'b')
	for n := range len(extended) + 1 {
		offset, last, _, err := decodeActivity(extended[:n])
		if whole := n == len(record) || n == len(extended); whole && (offset != 41 || last != at) || whole == errors.Is(err, partition.ErrCorrupt) {
			t.Errorf("%x: %d, %d, %v", extended[:n], offset, last, err)
		}
	}
	var table activityTable
	table.move("d1", at, 41)
	table.move("d1", at+windows.Minute, 42)
	store, slot := partitiontest.Memory{}, documentedDevice(t, "slot")
	if table.save(partitiontest.MemoryBatch(store)); !bytes.Equal(store[string(slot[:5])], slot[5:]) {
		t.Errorf("the store has %x, but the page has %x", store, slot)
	}
}

// BenchmarkTelemetry is the way of a message through one of a hub's eight cores at 16,667 messages
// per second, with commits and saves.
func BenchmarkTelemetry(b *testing.B) {
	for _, devices := range []int{1250, 125_000} {
		b.Run(fmt.Sprintf("devices=%d", devices), func(b *testing.B) {
			f := newTimedFleet(b)
			d := f.core
			d.cache.limit = 4096
			effects := &partition.Effects{}
			commit := func() {
				f.must(d.SaveActivity(f.now, 0))
				effects.Reset()
				if effects = d.Take(effects); d.Unsaved() >= 200_000 {
					f.must(d.Save(partitiontest.MemoryBatch(f.store)))
				}
			}
			key := []byte("device-0000000")
			for i := range devices {
				partitiontest.Put(key[len("device-"):], i)
				f.send(device.KindIdentity, device.Ref{Device: string(key)})
				f.send(device.KindConnected, device.Ref{Device: string(key)})
				f.log = f.log[:0]
				commit()
			}
			f.now += windows.Minute
			r := partition.Record{Key: key, Value: make([]byte, 100)}
			for b.Loop() {
				f.now += windows.Minute / 125_000
				r.Offset, r.Arrival = d.Position(), f.now
				partitiontest.Put(key[len("device-"):], int(r.Offset)%devices)
				if f.must(d.Apply(&r)); r.Offset%1000 == 0 {
					commit()
				}
			}
			with := heapBytes()
			d.activity = activityTable{}
			b.ReportMetric((with-heapBytes())/float64(devices), "table-B/device")
			runtime.KeepAlive(commit)
		})
	}
}

func heapBytes() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}
