package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/actor"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// stateTopic has the state of the rig's only actor.
const stateTopic = "state."

// commitState moves the records of the actor's topic from the effects to the rig.
func (r *rig) commitState(e *partition.Effects) {
	var moved [][2]int
	for i := range e.Len() {
		if o := e.Output(i); o.Topic == stateTopic {
			r.state, moved = append(r.state, [2][]byte{slices.Clone(o.Key), slices.Clone(o.Value)}), append(moved, [2]int{i, i + 1})
		}
	}
	if moved != nil {
		e.Retract(moved)
	}
}

// fillTables does what the host does after a recovery and after a Switch.
func (r *rig) fillTables() {
	for _, t := range r.core.ActorTables() {
		if t.Ready {
			continue
		}
		r.check(t.Load(func(actor.Synced) bool { return true }))
		for _, record := range r.state[t.Synced.Offset:] {
			r.check(t.Apply(record[0], record[1]))
		}
		t.Ready = true
	}
}

const (
	overDevices = "SELECT * INTO o FROM actor.f(devices PARTITION BY deviceId)"
	counting    = "function onMessage(self, row) { self.state.n = (self.state.n ?? 0) + 1; self.emit(self.state); %s }"
)

func actorDefinition(query, code string) []Definition {
	return []Definition{
		{Name: "other", Query: "SELECT v INTO other FROM devices WHERE v < 0", Early: windows.Hour},
		{
			Name: "p", Query: query, Early: windows.Hour, Late: windows.Minute, OutOfOrder: windows.Minute,
			Functions: spec.FunctionsOf(map[string]string{"f": code, "g": "function main(n) { return n == 3 ? 1 + main(n) : n }"}),
		},
	}
}

func newActorRig(t *testing.T, query, code string, o ActorOptions) *rig {
	r := newRig(t, Options{FromDevices: true, Partitions: 1, Actors: o, PieceBytes: testPiece}, 0)
	r.plans(actorDefinition(query, code), nil)
	return r
}

func (r *rig) message(second windows.Tick, id, payload string, headers ...partition.Header) {
	r.apply(partition.Record{Offset: int64(len(r.log)), Arrival: partitiontest.Base + second*windows.Second, Key: []byte(id), Value: []byte(payload), Headers: headers})
}

// wantRows commits, and compares the values of the rows since the last call. A dead letter is the word dead.
func (r *rig) wantRows(want string) {
	r.t.Helper()
	r.commit()
	var got []string
	for _, row := range r.rows {
		if fields := strings.SplitN(row, " ", 3); fields[0] == "dead" {
			got = append(got, "dead")
		} else {
			got = append(got, strings.ReplaceAll(fields[2], `"`, ""))
		}
	}
	if text := strings.Join(got, " "); text != want {
		r.t.Errorf("got %s, want %s\n%s", text, want, strings.Join(r.rows, "\n"))
	}
	r.rows = nil
}

func (r *rig) wantSuspended(cause string) {
	r.t.Helper()
	if got := r.core.Behind()["p"].Suspended; !strings.Contains(got, cause) {
		r.t.Fatalf("the cause of the suspension is %q, want %q", got, cause)
	}
}

func TestASuspendedActorKeepsTheCallsBeforeTheRunaway(t *testing.T) {
	recursion := fmt.Sprintf(counting, "if (row.v == 3) (function f() { return 1 + f() })()")
	for name, c := range map[string]struct{ query, code, fixed, cause, want string }{
		"resumed":  {overDevices, recursion, recursion, `nested calls for the key "d"`, "dead {n:3} {n:4}"},
		"new code": {overDevices, recursion, fmt.Sprintf(counting, ""), "actor.f exceeded", "{n:3} {n:4} {n:5}"},
		"in a later function of a second reader": {
			"WITH a AS (SELECT * FROM actor.f(devices PARTITION BY deviceId)) SELECT n INTO o FROM a WHERE n = 3 SELECT udf.g(n) AS n INTO o FROM a",
			fmt.Sprintf(counting, ""), fmt.Sprintf(counting, ""), "udf.g exceeded", "{n:3} dead {n:4} {n:5}",
		},
	} {
		for _, end := range []ending{kept, lost} {
			t.Run(name, func(t *testing.T) {
				r := newActorRig(t, c.query, c.code, ActorOptions{})
				r.message(1, "d", `[{"v":1},{"v":2},{"v":3},{"v":4}]`)
				r.message(2, "d", `{"v":-5}`)
				r.wantRows("{n:1} {n:2} {v:-5}")
				r.crash(end)
				r.wantSuspended(c.cause)
				r.defs = actorDefinition(c.query, c.fixed)
				resume(r)
				r.wantRows(c.want)
			})
		}
	}
}

func TestAFailedCallKeepsTheEarlierState(t *testing.T) {
	for code, want := range map[string]string{
		"self.state.big = 'x'.repeat(300000)":                      "256 KiB",
		"self.state.n = NaN":                                       "NaN",
		"for (let i = 0; i < 1001; i++) self.setTimer('t' + i, 1)": "timers",
	} {
		r := newActorRig(t, overDevices, fmt.Sprintf(counting, "if (row.v == 2) "+code)+"function onTimer(self) { self.emit({}) }", ActorOptions{})
		r.message(1, "d", `[{"v":1},{"v":2},{"v":3}]`)
		r.tick(afterCrowd)
		if r.commit(); !strings.Contains(r.rows[1], want) || !strings.Contains(r.rows[1], `for the key \"d\"`) {
			t.Errorf("%s: the dead letter is %s", code, r.rows[1])
		}
		r.wantRows("{n:1} dead {n:2}")
	}
}

func TestKeysEndWithTheirDeviceAfterItsWaitingRows(t *testing.T) {
	deletion := partition.Header{Key: device.HeaderKind, Value: []byte(device.KindDelete)}
	for _, end := range []ending{kept, lost} {
		r := newActorRig(t, "SELECT * INTO o FROM actor.f(devices TIMESTAMP BY t PARTITION BY sensor, deviceId)",
			fmt.Sprintf(counting, "self.setTimer('t', 100000)")+"function onTimer(self) { self.emit({key: self.key}) }",
			ActorOptions{Deleted: func(string, int64) (bool, error) { return false, nil }})
		reading := func(id string, sensor int, second windows.Tick) {
			r.message(30, id, fmt.Sprintf(`{"sensor":%d,"t":%q}`, sensor, partitiontest.Base+second*windows.Second))
		}
		reading("d", 1, 1)
		reading("d", 2, 2)
		reading("d2", 1, 20)
		r.message(30, "d", "", deletion)
		r.message(30, "d2", "", deletion, partition.Header{Key: device.HeaderIfMatch, Value: []byte("refused")})
		r.message(30, "d2", "", deletion, partition.Header{Key: device.HeaderModule, Value: []byte("m")})
		reading("d", 1, 3)
		reading("d2", 1, 21)
		r.flush()
		r.crash(end)
		r.tick(afterCrowd)
		r.wantRows("{n:1} {n:1} {n:1} {n:1} {n:2} {key:[1,d]} {key:[1,d2]}")
	}
}

func TestTimersFireInPiecesExactlyOnce(t *testing.T) {
	for _, store := range []ending{kept, lost} {
		r := newActorRig(t, overDevices, `function onMessage(self) { self.setTimer('t', 1000) }
			function onTimer(self) { self.state.n = (self.state.n ?? 0) + 1; self.emit(self.state); if (self.state.n < 3) self.setTimer('t', 1000) }`, ActorOptions{})
		for i := range crowd {
			r.message(1, fmt.Sprint("d", i), "{}")
		}
		r.flush()
		kills := r.killAfter(35, store)
		if r.tick(afterCrowd); *kills < 2 {
			t.Errorf("%d kills", *kills)
		}
		r.wantRows(strings.TrimSpace(strings.Repeat("{n:1} ", crowd) + strings.Repeat("{n:2} ", crowd) + strings.Repeat("{n:3} ", crowd)))
	}
}

func TestTheWatermarkShowsTimersThatAreBehind(t *testing.T) {
	r := newActorRig(t, overDevices, "function onMessage(self) { self.setTimer('t', 1000) }; const onTimer = onMessage", ActorOptions{})
	shown := func() windows.Tick {
		var f partition.Figures
		r.core.Report(&f)
		return f.Pipelines[1].Watermark - partitiontest.Base
	}
	r.message(0, "d", "{}")
	least := windows.Day
	r.between = func() error { least = min(least, shown()); return nil }
	if r.message(1000, "d", "{}"); least > 500*windows.Second || shown() < 900*windows.Second {
		t.Errorf("the watermark was at least %s while the timers fired, and is now %s", least.Duration(), shown().Duration())
	}
}

func TestOnlyTimersThatCannotKeepUpSuspendAnActor(t *testing.T) {
	for delay, suspends := range map[int]bool{1000: true, 1_000_000: false} {
		now := time.Unix(1, 0)
		r := newActorRig(t, overDevices, fmt.Sprintf(`function onMessage(self) { self.setTimer('t', 1000); self.setTimer('rare', 1000) }
			function onTimer(self, name) { self.setTimer(name, name == 't' ? %d : 30 * 864e5) }`, delay),
			ActorOptions{Now: func() time.Time { now = now.Add(time.Second); return now }})
		for i := range 20 {
			r.message(1, fmt.Sprint("d", i), "{}")
		}
		r.message(3600, "d", `{"v":-1}`)
		if r.wantRows("{v:-1}"); suspends {
			r.wantSuspended("the timers of actor.f cannot keep up")
		} else if behind := r.core.Behind(); behind != nil {
			t.Errorf("rare timers at one instant: %v", behind)
		}
	}
}

func TestKeysThatNeverRepeatGetARemark(t *testing.T) {
	for name, c := range map[string]struct {
		rows, remarks int
		key           func(i int) int
		code          string
	}{
		"most rows":           {2001, 1, func(i int) int { return i - i%4/3 }, "self.state.seen = true"},
		"large keys":          {90, 1, func(i int) int { return i }, "self.state.last = 'x'.repeat(200000)"},
		"large keys that end": {180, 0, func(i int) int { return i / 2 }, "self.state = self.state.last ? {} : {last: 'x'.repeat(200000)}"},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && strings.HasPrefix(name, "large") {
				t.Skip("slow: runs in make test-all")
			}
			r := newActorRig(t, "SELECT * INTO o FROM actor.f(devices PARTITION BY deviceId, id)", "function onMessage(self) {"+c.code+"}", ActorOptions{})
			for i := range c.rows {
				r.message(1, "d", fmt.Sprintf(`{"id":%d}`, c.key(i)))
			}
			lines := r.core.Remarks(partitiontest.Base)["p"].Lines("")
			if len(lines) != c.remarks || len(lines) > 0 && (!strings.Contains(lines[0], "deviceId, id") || !strings.Contains(lines[0], "state_ttl")) {
				t.Errorf("the remarks are %q", lines)
			}
		})
	}
}

func TestPagesListAndForgetSpilledKeys(t *testing.T) {
	r := newRig(t, Options{FromDevices: true, Partitions: 1}, 1)
	r.plans(actorDefinition(overDevices, "function onMessage(self, row) { self.state = row.state }"), nil)
	var want, got []string
	for i := range 60 {
		if r.message(1, fmt.Sprint(100+i), `{"state":{"a":1}}`); i%3 > 0 {
			want = append(want, fmt.Sprintf(`"%d"`, 100+i))
		}
		if i == 30 {
			r.flush()
		}
	}
	for i := 0; i < 60; i += 3 {
		r.message(1, fmt.Sprint(100+i), `{"state":{}}`)
	}
	table := r.core.ActorTables()[0]
	for page := (actor.Page{Range: actor.RangeOf([]byte{}), Keys: 7, Bytes: 1000}); page.From != nil && len(got) <= len(want); {
		views, next, err := table.List(table.Actor, page)
		r.check(err)
		for _, v := range views {
			got = append(got, string(v.Key))
		}
		page.From = next
	}
	compare(t, want, got)
	n, _, err := table.Forget(actor.Page{Range: actor.RangeOf(nil), Keys: 100, Bytes: 10_000})
	r.commit()
	if r.crash(kept); err != nil || n != len(want) || r.core.ActorTables()[0].Size().Keys != 0 {
		t.Errorf("forgot %d keys, and %+v are left: %v", n, r.core.ActorTables()[0].Size(), err)
	}
	r.plans(nil, nil)
	if r.flush(); len(r.store) > 0 {
		t.Errorf("the store has %d keys of a deleted pipeline", len(r.store))
	}
}

func TestNewCodeKeepsTheOtherQueriesOfItsPipeline(t *testing.T) {
	const query = overDevices + " SELECT v INTO o FROM devices"
	r := newActorRig(t, query, fmt.Sprintf(counting, ""), ActorOptions{})
	r.message(1, "d", `{"v":1}`)
	r.plans(actorDefinition(query, fmt.Sprintf(counting, "self.emit({code: 2})")), nil)
	r.plans(r.defs[1:], nil)
	r.message(2, "d", `{"v":2}`)
	r.wantRows("{n:1} {v:1} {n:2} {code:2} {v:2}")
}

func TestAWindowDoesNotBringBackTheKeyOfADeletedDevice(t *testing.T) {
	r := newActorRig(t, "SELECT * INTO o FROM actor.f((SELECT deviceId, COUNT(*) AS n FROM devices GROUP BY deviceId, Tumbling(second, 10)) PARTITION BY deviceId)",
		fmt.Sprintf(counting, ""), ActorOptions{})
	r.message(1, "d", "{}")
	r.message(2, "d", "", partition.Header{Key: device.HeaderKind, Value: []byte(device.KindDelete)})
	r.tick(afterCrowd)
	if r.wantRows("{n:1}"); r.core.ActorTables()[0].Size().Keys != 0 {
		t.Error("the deleted device has state")
	}
}

func TestLargeStatesLeaveMemory(t *testing.T) {
	const budget = 1 << 20
	r := newRig(t, Options{FromDevices: true, Partitions: 1}, budget)
	r.plans(actorDefinition(overDevices, "function onMessage(self) { self.state.a = 'x'.repeat(50000) }"), nil)
	for i := range 35 {
		r.message(1, fmt.Sprint("d", i), "{}")
	}
	if size := r.core.ActorTables()[0].Size(); size.Keys != 35 || size.Memory > budget*5/4 {
		t.Errorf("the table has %+v", size)
	}
}

func TestANewDeviceSharesNoStateWithADeletedOne(t *testing.T) {
	for _, first := range []int64{0, 1 << 51} { // a restored log begins at such an offset
		for _, end := range []ending{kept, lost} {
			const deletedAt = 3
			o := ActorOptions{Deleted: func(_ string, offset int64) (bool, error) { return offset <= first+deletedAt, nil }}
			r := newRig(t, Options{FromDevices: true, Partitions: 1, Actors: o}, 0)
			r.plans(actorDefinition("SELECT * INTO o FROM actor.f(devices TIMESTAMP BY t PARTITION BY deviceId)", fmt.Sprintf(counting, "")), nil)
			next := first
			apply := func(payload string, h partition.Header) {
				rec := partition.Record{Offset: next, Arrival: partitiontest.Base, Key: []byte("d"), Value: []byte(payload), Headers: []partition.Header{h}}
				if next++; first == 0 {
					r.apply(rec)
				} else {
					r.check(r.core.Apply(&rec))
				}
			}
			reading := func(created int64, second windows.Tick) {
				apply(fmt.Sprintf(`{"t":%q}`, partitiontest.Base+second*windows.Second), partition.Header{Key: device.HeaderGeneration, Value: fmt.Appendf(nil, "1-0-%d", first+created)})
			}
			reading(0, 1)
			reading(1, 2) // from a new module
			reading(0, 25)
			apply("", partition.Header{Key: device.HeaderKind, Value: []byte(device.KindDelete)})
			reading(4, 3)
			reading(4, 30)
			if first == 0 {
				r.flush()
				r.crash(end)
			}
			r.check(r.core.Tick(partitiontest.Base+windows.Hour, partitiontest.Base+windows.Hour))
			if r.commit(); !strings.Contains(strings.Join(r.rows, ""), fmt.Sprintf(`"offset":%d,`, first+2)) {
				t.Errorf("no dead letter has the offset %d: %q", first+2, r.rows)
			}
			r.wantRows("{n:1} {n:2} {n:1} dead {n:2}")
		}
	}
}
