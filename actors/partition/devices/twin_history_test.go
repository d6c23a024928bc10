package devices

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
)

// binaryTwins returns the core's twins by key.
func (f *fleet) binaryTwins() map[string]string {
	list, err := f.core.ListEntities(device.Ref{}, 1000)
	if err != nil {
		f.t.Fatal(err)
	}
	twins := map[string]string{}
	for i := range list {
		b, err := list[i].Twin.AppendBinary(nil)
		if err != nil {
			f.t.Fatal(err)
		}
		twins[list[i].Identity.Ref().Key()] = string(b)
	}
	return twins
}

// eachHistoryRecord commits, and visits what the commit writes to the history.
func (f *fleet) eachHistoryRecord(visit func(key string, r twinhistory.Record)) {
	e := f.take()
	for i := range e.Len() {
		if o := e.Output(i); o.Topic == "history" {
			r, err := twinhistory.Decode(o.Value)
			if err != nil || !o.Alongside {
				f.t.Fatalf("%x: %v", o.Value, err)
			}
			visit(string(o.Key), r)
		}
	}
}

func (f *fleet) startHistory() {
	f.core.TwinHistory().Topic = "history"
	if started, err := f.core.SwitchTwinHistory(twinhistory.Demand{Wanted: true}, time.Unix(0, 0)); err != nil || !started {
		f.t.Fatalf("the history has not started: %v", err)
	}
}

func TestTheHistoryHasEveryChangeOfATwinAndNothingElse(t *testing.T) {
	for seed := range uint64(3) {
		r, f := rand.New(rand.NewPCG(seed, 9)), newFleet(t)
		for range 60 {
			f.randomRecord(r)
		}
		f.flush()
		f.startHistory()
		seen := map[string]string{}
		for i := range 300 {
			switch id := fmt.Sprintf("d%02d", r.IntN(20)); r.IntN(25) {
			case 0:
				f.configuration("c", i+1, 1, fmt.Sprintf("tags.t = %d", r.IntN(9)), fmt.Sprintf(`{"deviceContent":{"properties.desired.c":%d}}`, i))
				f.sweep()
			case 1:
				f.apply(device.KindTwin, id, `{"tags":{"t":0}}`, device.HeaderIfMatch, "stale")
			case 2:
				f.apply(device.KindReported, id, `{"bad name":1}`)
			case 3:
				f.apply(device.KindReported, id, fmt.Sprintf(`{"m":%d}`, i), device.HeaderModule, "m1")
			default:
				f.randomRecord(r)
			}
			f.eachHistoryRecord(func(key string, r twinhistory.Record) {
				switch {
				case r.Kind == twinhistory.KindVersion && seen[key] == string(r.Twin):
					t.Errorf("seed %d: a version of %q repeats the one before it", seed, key)
				case len(r.Twin) > 0:
					seen[key] = string(r.Twin)
				default:
					delete(seen, key)
				}
			})
			want := f.binaryTwins()
			if !maps.EqualFunc(seen, want, sameContent) {
				t.Fatalf("seed %d: after %d records, the history has\n%q\nand the core has\n%q", seed, len(f.log), seen, want)
			}
		}
	}
}

// sameContent compares binary twins without their model, which queries cannot read.
func sameContent(a, b string) bool {
	var x, y device.Twin
	if x.UnmarshalBinary([]byte(a)) != nil || y.UnmarshalBinary([]byte(b)) != nil {
		return false
	}
	y.ModelID = x.ModelID
	again, _ := y.AppendBinary(nil)
	return string(again) == a
}

func TestASnapshotInStepsShowsTheTwinsOfItsBeginning(t *testing.T) {
	f := newFleet(t)
	large := strings.Repeat(`"`+strings.Repeat("x", 4000)+`",`, 7)
	for i := range 100 {
		id := fmt.Sprintf("d%03d", i)
		f.apply(device.KindIdentity, id, change(t, id, "", 0))
		f.apply(device.KindReported, id, `{"large":[`+large+`0]}`)
	}
	f.flush()
	want := f.binaryTwins()
	f.startHistory()
	if f.core.TwinHistory().Open == 0 {
		t.Fatal("3 MB of twins were written in one step")
	}
	f.apply(device.KindReported, "d099", `{"late":1}`)
	f.apply(device.KindDelete, "d098", "")
	f.apply(device.KindIdentity, "new", change(t, "new", "", 0))
	f.core.history.walked = "" // as after a crash
	for f.core.TwinHistory().Open != 0 {
		if err := f.core.SnapshotTwins(twinhistory.Demand{Wanted: true}, time.Unix(0, 0)); err != nil {
			t.Fatal(err)
		}
	}
	got := map[string]string{}
	f.eachHistoryRecord(func(key string, r twinhistory.Record) {
		if _, known := got[key]; r.Kind == twinhistory.KindCopy && !known {
			got[key] = string(r.Twin)
		}
	})
	if want["new"] = ""; !maps.Equal(got, want) {
		t.Errorf("the snapshot has %d twins, of which some are not those of its beginning", len(got))
	}
}
