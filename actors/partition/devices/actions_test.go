package devices

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// act applies the action of a row whose deadline is an hour after the first record.
func (f *fleet) act(kind, source, id string, row int, headers ...string) partition.Reply {
	f.t.Helper()
	body := fmt.Sprintf(`{"properties":{"desired":{"row":%d}}}`, row)
	deadline := (partitiontest.Base + windows.Hour).Time().UnixMilli()
	return f.apply(kind, id, body, append(headers, device.HeaderSize, strconv.Itoa(len(body)),
		device.HeaderSource, source, device.HeaderRow, strconv.Itoa(row), device.HeaderDeadline, strconv.FormatInt(deadline, 10))...)
}

// effectsOn counts the twin updates and the queued messages of a device.
func (f *fleet) effectsOn(id string) int {
	f.t.Helper()
	d, err := f.core.Get(device.Ref{Device: id})
	if err != nil {
		f.t.Fatal(err)
	}
	return int(d.Twin.Desired.Version) - 1 + d.Queue.Len()
}

// marks counts the committed marks, and reports whether a sweep is committed.
func (f *fleet) marks() (n int, sweeps bool) {
	f.commit()
	for key := range f.state {
		if strings.HasPrefix(key, "/"+nameMark) {
			n++
		}
	}
	return n, f.state["/"+nameMarkSweep] != nil
}

// passTo applies a record that changes nothing, some time after the first record.
func (f *fleet) passTo(after windows.Tick) {
	r := partition.Record{Offset: int64(len(f.log)), Arrival: partitiontest.Base + after, Headers: []partition.Header{text(device.HeaderKind, device.KindSetting)}}
	f.log = append(f.log, r)
	f.feed(r)
}

func TestARowActsOnce(t *testing.T) {
	for _, kind := range []string{device.KindTwin, device.KindCommand} {
		f := newFleet(t)
		f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
		f.apply(device.KindIdentity, "d2", change(t, "d2", "", 0))
		wantErr(t, f.act(kind, "s.0", "d1", 7), nil)
		wantErr(t, f.act(kind, "s.0", "d1", 7), device.ErrRepeated)
		wantErr(t, f.act(kind, "s.0", "d1", 6), device.ErrRepeated)
		wantErr(t, f.act(kind, "s.0", "d2", 3), nil) // another device may be behind
		wantErr(t, f.act(kind, "s.1", "d1", 0), nil) // and so may another source
		wantErr(t, f.act(kind, "s.0", "d1", 8), nil)
		if d1, d2 := f.effectsOn("d1"), f.effectsOn("d2"); d1 != 3 || d2 != 1 {
			t.Errorf("%s: the devices had %d and %d actions, want 3 and 1", kind, d1, d2)
		}
		f.apply(device.KindDelete, "d1", "")
		f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
		wantErr(t, f.act(kind, "s.0", "d1", 8), device.ErrRepeated)
	}
}

func TestARefusedActionLeavesNoMark(t *testing.T) {
	f := newFleet(t)
	for _, kind := range []string{device.KindTwin, device.KindCommand, device.KindMethod} {
		wantErr(t, f.act(kind, "s.0", "unknown", 1), device.ErrNotFound)
	}
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	wantErr(t, f.act(device.KindTwin, "s.0", "d1", 1, device.HeaderDeadline, "1"), device.ErrExpired)
	wantErr(t, f.act(device.KindTwin, "s.0", "d1", 1, device.HeaderRow, "x"), device.ErrArgument)
	if n, sweeps := f.marks(); n > 0 || sweeps || f.effectsOn("d1") > 0 {
		t.Errorf("refused actions left %d marks and %d effects", n, f.effectsOn("d1"))
	}
	for row := range device.MaxCommands {
		wantErr(t, f.act(device.KindCommand, "s.0", "d1", row), nil)
	}
	for range 2 { // a sink that crashed before the dead letter learns the reason again
		wantErr(t, f.act(device.KindCommand, "s.0", "d1", device.MaxCommands), device.ErrQueueFull)
	}
}

func TestOnlyOneCallerMayInvokeTheMethodOfARow(t *testing.T) {
	f := newFleet(t)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	wantErr(t, f.act(device.KindMethod, "s.0", "d1", 4, device.HeaderCaller, "11"), nil)
	wantErr(t, f.act(device.KindMethod, "s.0", "d1", 4, device.HeaderCaller, "22"), device.ErrRepeated)
	wantErr(t, f.act(device.KindMethod, "s.0", "d1", 4, device.HeaderCaller, "11"), nil) // its reply was lost
}

// Three workers request the same rows, each at its own pace and with restarts, as frozen workers and
// their successors do. Meanwhile the core is restarted from its store or rebuilt from the state topic.
func TestRowsActOnceWhateverTheWorkersAndTheCoreGoThrough(t *testing.T) {
	const rows = 30
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 34))
		f := newFleet(t)
		f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
		var next [3]int
		for flushed := 0; next[0] < rows; {
			if w := r.IntN(len(next)); next[w] < rows {
				reply := f.act(device.KindTwin, "s.0", "d1", next[w])
				if reply.Err != nil && !errors.Is(reply.Err, device.ErrRepeated) {
					t.Fatalf("seed %d: %v", seed, reply.Err)
				}
				next[w] = max(0, next[w]+[]int{1, 1, 1, 1, 0, -2}[r.IntN(6)])
			}
			switch r.IntN(15) {
			case 0:
				f.flush()
				flushed = len(f.log)
			case 1:
				f.commit()
				f.open(int64(flushed))
				f.replay(f.log[flushed:])
			case 2:
				f.commit()
				f.store = partitiontest.Memory{}
				f.open(int64(len(f.log)))
				f.restore(f.state)
				f.flush()
				flushed = len(f.log)
			}
		}
		if got := f.effectsOn("d1"); got != rows {
			t.Errorf("seed %d: %d rows caused %d twin updates", seed, rows, got)
		}
	}
}

func TestMarksAreForgottenWhenDeadlinesProtectTheirRows(t *testing.T) {
	const sources = 2*sweepMarks + 10
	f := newFleet(t)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	for i := range sources {
		wantErr(t, f.act(device.KindTwin, fmt.Sprint("s.", i), "d1", 1), nil)
	}
	f.flush()
	flushed, store := len(f.log), maps.Clone(f.store)
	for _, step := range []struct {
		after windows.Tick
		want  int
	}{{25*windows.Hour + 30*windows.Minute, sources}, {27 * windows.Hour, 0}, {29 * windows.Hour, 0}} {
		for range 3 {
			f.passTo(step.after)
		}
		if n, _ := f.marks(); n != step.want {
			t.Errorf("there are %d marks after %v, want %d", n, step.after, step.want)
		}
	}
	if _, sweeps := f.marks(); sweeps {
		t.Error("the sweep is still stored although there are no marks")
	}
	replay := &fleet{t: t, store: store}
	replay.open(int64(flushed))
	for _, record := range f.log[flushed:] {
		replay.feed(record)
	}
	f.flush()
	replay.flush()
	if !maps.EqualFunc(f.store, replay.store, bytes.Equal) {
		t.Error("a replay gave another store")
	}
}

func TestMarksAreStoredAsDocumented(t *testing.T) {
	want := mark{offset: 41, until: 1767413345000}
	b := documentedDevice(t, "mark")
	if got, err := decodeMark("m", b); err != nil || got != want || !bytes.Equal(want.encode(), b) {
		t.Errorf("the documented mark is %+v (%v), and %+v is encoded as %x", got, err, want, want.encode())
	}
	for n := range b {
		if _, err := decodeMark("m", b[:n]); !errors.Is(err, device.ErrCorrupt) {
			t.Errorf("the first %d bytes gave %v", n, err)
		}
	}
	f := newFleet(t)
	f.core.setSweep(markSweep{at: 1767413345000 * windows.Millisecond, after: "as.0/d1"})
	if f.commit(); !bytes.Equal(f.state["/b"], documentedDevice(t, "sweep")) {
		t.Errorf("the sweep is stored as %x", f.state["/b"])
	}
}
