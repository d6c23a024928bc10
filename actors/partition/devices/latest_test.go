package devices

import (
	"bytes"
	"compress/gzip"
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
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/windows"
)

// record appends a record with a body to the log.
func (f *timedFleet) record(kind string, ref device.Ref, body string, headers ...partition.Header) {
	r := partition.Record{Offset: int64(len(f.log)), Arrival: f.now, Key: []byte(ref.Device), Value: []byte(body)}
	r.Headers = append(headers, partition.Header{Key: device.HeaderKind, Value: []byte(kind)}, partition.Header{Key: device.HeaderModule, Value: []byte(ref.Module)})
	f.log = append(f.log, r)
	f.feed(r)
}

// fieldTexts are latest values as "VALUE at TIME", by path.
type fieldTexts map[string]string

func textsOf(v latest.Values) fieldTexts {
	texts := fieldTexts{}
	for _, f := range v.Fields() {
		texts[strings.Join(f.Names, ".")] = fmt.Sprint(f.Value, " at ", f.Time.UnixMilli())
	}
	return texts
}

// latestModel has the registered devices and modules with their values.
type latestModel struct {
	on       bool
	readsNaN bool
	forgets  bool // some records delete the values of a device
	values   map[device.Ref]fieldTexts
	disabled map[string]bool
}

func (m *latestModel) set(ref device.Ref, path, value string, at windows.Tick) {
	if fields := m.values[ref]; fields != nil && m.on && !m.disabled[ref.Device] {
		maps.DeleteFunc(fields, func(old, _ string) bool { return strings.HasPrefix(old, path+".") || strings.HasPrefix(path, old+".") })
		fields[path] = fmt.Sprint(value, " at ", at.Time().UnixMilli())
	}
}

// randomRecord applies one record to the core and to the model.
func (m *latestModel) randomRecord(f *timedFleet, g *rand.Rand) {
	ref := device.Ref{Device: fmt.Sprint("d", g.IntN(4)), Module: []string{"", "", "m"}[g.IntN(3)]}
	owner := device.Ref{Device: ref.Device}
	switch n := g.IntN(40); {
	case n < 4:
		if f.send(device.KindIdentity, ref); m.values[ref] == nil && (ref == owner || m.values[owner] != nil) {
			m.values[ref] = fieldTexts{}
		}
	case n == 4:
		f.send(device.KindDelete, ref)
		if delete(m.values, ref); ref == owner {
			delete(m.values, device.Ref{Device: ref.Device, Module: "m"})
			delete(m.disabled, ref.Device)
		}
	case n < 7 && m.values[owner] != nil:
		status := []device.Status{device.Enabled, device.Enabled, device.Disabled}[g.IntN(3)]
		f.record(device.KindIdentity, owner, change(f.t, ref.Device, "*", status))
		m.disabled[ref.Device] = status == device.Disabled
	case n < 11:
		f.send([]string{device.KindConnected, device.KindDisconnected, device.KindReported}[g.IntN(3)], ref)
	case n == 11:
		f.record(device.KindTelemetry, ref, `{"a":"of a deleted identity"}`, partition.Header{Key: device.HeaderGeneration, Value: []byte("old")})
	case n == 14 && m.forgets && m.values[ref] != nil && !m.disabled[ref.Device]:
		f.now += windows.Millisecond
		f.record(device.KindTelemetry, ref, `{"wrong":77}`)
		f.record(device.KindReread, ref, f.correction(ref, `{"wrong":77}`, `{"a":25}`))
		m.set(ref, "a", "25", f.now)
	case n == 13 && m.forgets:
		f.record(KindForget, owner, "")
		clear(m.values[owner])
		clear(m.values[device.Ref{Device: ref.Device, Module: "m"}])
	case n == 12 && len(f.log)%2 == 0:
		f.record(device.KindTelemetry, ref, `{"a":nan,"b":5}`)
		if m.readsNaN {
			m.set(ref, "a", "null", f.now)
			m.set(ref, "b", "5", f.now)
		}
	case n == 12:
		f.record(device.KindTelemetry, ref, `{"a":"cut off",`)
	default:
		path, value := []string{"a", "b", "c", "c.x", "c.y"}[g.IntN(5)], fmt.Sprint(g.IntN(2000))
		if g.IntN(5) == 0 {
			value = `"` + strings.Repeat("v", g.IntN(900)) + `"`
		}
		f.record(device.KindTelemetry, ref, `{"`+strings.ReplaceAll(path, ".", `":{"`)+`":`+value+strings.Repeat("}", 1+strings.Count(path, ".")))
		m.set(ref, path, value, f.now)
	}
}

// check compares single reads and scans with the model.
func (m *latestModel) check(f *timedFleet, when string) {
	f.t.Helper()
	q, err := query.Parse("SELECT latest FROM devices")
	f.must(err)
	scanned := map[device.Ref]string{}
	for _, modules := range []bool{false, true} {
		_, _, err := f.core.Scan("", modules, 100, func(r *Row) error {
			scanned[r.Ref] = string(q.Row(nil, r.Source()))
			return nil
		})
		f.must(err)
	}
	for ref, want := range m.values {
		got, err := f.core.Latest(ref)
		f.must(err)
		if !maps.Equal(textsOf(got.Values), want) || got.Enabled != m.on {
			f.t.Fatalf("%s: %s has %.40q, want %.40q", when, ref, textsOf(got.Values), want)
		}
		if row := string(q.Row(nil, &query.Twin{Latest: got.Values})); scanned[ref] != row {
			f.t.Fatalf("%s: a scan has %.200s for %s, want %.200s", when, scanned[ref], ref, row)
		}
	}
}

func (m *latestModel) checkBackup(f *timedFleet, a *ActivityReplay, when string) {
	f.t.Helper()
	for ref, want := range m.values {
		value, err := a.Updated(ref.Key(), f.state[ref.Key()])
		f.must(err)
		doc, err := decodeState(value)
		if f.must(err); !maps.Equal(textsOf(doc.latest), want) {
			f.t.Fatalf("%s: a backup has %.40q for %s, want %.40q", when, textsOf(doc.latest), ref, want)
		}
	}
}

func TestLatestValuesEqualTheModelThroughCrashesAndLostStores(t *testing.T) {
	seeds := []uint64{0, 1, 2, 3, 4, 5, 30, 41, 43, 45} // with seed 30, an activity record removes the values of a device
	for seed := uint64(100); soak.On() && seed < 400; seed++ {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		g := rand.New(rand.NewPCG(seed, 2))
		f, m := newTimedFleet(t), latestModel{values: map[device.Ref]fieldTexts{}, disabled: map[string]bool{}, forgets: seed > 40 && seed%2 == 1}
		var flushed, logStart int64
		flush := func() {
			f.tick(logStart)
			if g.IntN(2) == 0 { // as if other senders had used up the budget
				f.core.activity.excess += largeValuesBudget
				defer func() { f.core.activity.excess -= largeValuesBudget }()
			}
			f.flush()
			flushed, f.journal = f.core.Position(), nil
		}
		for step := range 200 {
			when := fmt.Sprintf("seed %d, step %d", seed, step)
			if step == 2 || g.IntN(20) == 0 && !m.on || g.IntN(60) == 0 {
				flush()
				f.core.SwitchLatest(f.core.LatestPeriod() + 1)
				m.on = !m.on
				for _, fields := range m.values {
					clear(fields)
				}
			}
			if step >= 100 && f.core.SkipsNaN() { // without a flush, so that replays cross the switch
				m.readsNaN = f.core.ReadNaN()
			}
			if step >= 110 {
				f.core.ReadTopics()
			}
			for range 10 {
				f.now += windows.Tick(g.IntN(30_000)) * windows.Millisecond
				m.randomRecord(f, g)
			}
			if f.tick(logStart); f.core.OldestUnsaved() < logStart {
				t.Fatalf("%s: a rebuild needs deleted records", when)
			}
			switch g.IntN(10) {
			case 0, 1:
				m.checkBackup(f, f.rebuild(), when)
				m.check(f, when)
				flush()
			case 2, 3:
				flush()
			case 4, 5:
				f.restart(flushed)
			case 6:
				logStart = flushed
			}
			m.check(f, when)
		}
	}
}

func TestLatestValuesCostNoRecordsReadsOrAllocations(t *testing.T) {
	const devices = 100
	f := newTimedFleet(t)
	f.core.SwitchLatest(1)
	refs := f.connect(devices)
	before := f.state[refs[0].Key()]
	store := &countedState{State: f.store}
	f.core.cache.state = store
	for i := range 61 * 3 {
		f.now += 20 * windows.Second
		store.reads = 0
		for _, ref := range refs {
			f.record(device.KindTelemetry, ref, fmt.Sprintf(`{"n":%d}`, i))
		}
		if store.reads > 0 {
			t.Fatalf("messages read the store %d times", store.reads)
		}
		f.tick(0)
	}
	if n := f.written["state"]; n < devices || n > devices+devices/10 || f.written["twins"] > n {
		t.Errorf("%v in 61 minutes, want about one record for each of %d devices", f.written, devices)
	}
	was, err := decodeState(before)
	f.must(err)
	doc, err := f.core.Get(refs[0])
	if f.must(err); doc.Twin.Version != was.Twin.Version || doc.Twin.ETag() != was.Twin.ETag() || bytes.Contains(f.twins[refs[0].Device], []byte(`"n"`)) {
		t.Errorf("the twin has changed: %s", f.twins[refs[0].Device])
	}
	f.core.Suppress(true) // routing has tests of its own
	r := f.log[len(f.log)-1]
	if n := testing.AllocsPerRun(20, func() { f.must(f.core.Apply(&r)) }); n > 0 {
		t.Errorf("%v allocations for a message", n)
	}
}

func TestLargeValuesLeaveTheTableAtASave(t *testing.T) {
	f := newTimedFleet(t)
	f.core.o.TwinBytes = 1
	f.core.SwitchLatest(1)
	refs := f.connect(100)
	for _, ref := range refs {
		for field := range 10 {
			f.record(device.KindTelemetry, ref, fmt.Sprintf(`{"f%d":"%s"}`, field, strings.Repeat("v", 1000)))
		}
	}
	if f.core.Unsaved() < 1<<40 {
		t.Fatal("the core does not ask for a save")
	}
	f.flush()
	held := 0
	for i := range f.core.activity.slots {
		held += cap(f.core.activity.slots[i].values)
	}
	if got, err := f.core.Latest(refs[0]); err != nil || len(got.Values.Fields()) != 10 || held > 0 || f.core.Unsaved() > 0 {
		t.Errorf("%d fields, %v; the table holds %d bytes", len(got.Values.Fields()), err, held)
	}
}

func TestCompressedMessagesHaveLatestValues(t *testing.T) {
	f := newTimedFleet(t)
	f.core.SwitchLatest(1)
	ref := f.connect(1)[0]
	var body bytes.Buffer
	z := gzip.NewWriter(&body)
	_, err := z.Write([]byte(`[{"a":1},{"a":2,"b":3}]`))
	f.must(err)
	f.must(z.Close())
	f.record(device.KindTelemetry, ref, body.String())
	f.record(device.KindTelemetry, ref, body.String()[:20])
	got, err := f.core.Latest(ref)
	if text, _ := got.Values.Find(nil); err != nil || text != `{"a":2,"b":3}` || f.core.merger.figures != (partition.LatestFigures{Merged: 1, Skipped: 1}) {
		t.Errorf("got %s, %v, %+v", text, err, f.core.merger.figures)
	}
}

func TestFormatPageShowsLatestValuesAsTheyAreStored(t *testing.T) {
	const at = 1767323045 * windows.Second
	values, _ := new(latest.Merger).Merge(nil, 1, []byte(`{"t":21.5,"gps":{"lat":4}}`), at.Time().UnixMilli())
	var table activityTable
	s := table.move("d1", at, 41)
	table.hold(table.slotOf("d1"), s, values)
	store := partitiontest.Memory{}
	table.save(partitiontest.MemoryBatch(store))
	slot := slotKey(valuesSlotKind, 150)
	doc, err := decodeDevice(documentedDevice(t, "device"))
	if err != nil {
		t.Fatal(err)
	}
	doc.latest = values
	stored, err := appendDevice(nil, doc)
	if err != nil {
		t.Fatal(err)
	}
	// The page shows the values once, and in the other examples what precedes them.
	page := documentedDevice(t, "latest")
	for name, c := range map[string][2][]byte{
		"activity": {appendLatestSection(appendActivity(nil, 41, at), values), slices.Concat(documentedDevice(t, "activity-latest"), page)},
		"slot":     {slices.Concat(slot, store[string(slot)]), slices.Concat(documentedDevice(t, "slot-latest"), page)},
		"device":   {stored, slices.Concat(documentedDevice(t, "device5"), page, documentedDevice(t, "device")[len(documentedDevice(t, "device5"))-1:])},
		"switch":   {latestSwitch{period: 3, offset: 41}.encode(), documentedDevice(t, "period")},
		"nan":      {latestSwitch{3, 41, true, 42, false, 0}.encode(), documentedDevice(t, "period-nan")},
		"topics":   {latestSwitch{3, 41, true, 42, true, 43}.encode(), documentedDevice(t, "period-topics")},
	} {
		if !bytes.Equal(c[0], c[1]) {
			t.Errorf("%s: stored %x, but the page has %x", name, c[0], c[1])
		}
	}
	for n := 1; n < len(values); n++ {
		if values[:n].Valid() != (n == 10 || n == 25) {
			t.Errorf("the first %d bytes: valid is %v", n, values[:n].Valid())
		}
	}
}

// BenchmarkLatest is the way of a 100-byte message through a core, with commits and saves.
func BenchmarkLatest(b *testing.B) {
	for _, devices := range []int{1250, 125_000} {
		for period := range latest.Period(2) {
			b.Run(fmt.Sprintf("devices=%d/on=%v", devices, period.On()), func(b *testing.B) {
				f := newTimedFleet(b)
				d, effects := f.core, &partition.Effects{}
				d.SwitchLatest(period)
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
				r := partition.Record{Key: key, Value: []byte(`{"ts":"2026-01-02T03:04:05.678Z","temperature":21.53,"humidity":48.2,"battery":97,"status":"running"}`)}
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
}
