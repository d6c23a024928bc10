package keyed

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
	"github.com/gemello/gemello/windows/stage/stagetest"
)

// countersRig computes two kinds of INCREASE and LASTVALUE, like the stages that wrote testdata/counters-*.hex.
func countersRig(t *testing.T, isFormer bool, report remark.Reporter) *rig {
	aggregates := []windows.Aggregate{{Kind: windows.Increase}, {Kind: windows.Increase, LargestStep: 10}, {Kind: windows.LastValue}}

	return newRig(t, aggregates, nil, func(o Options) stage.Stage {
		o.Storage.FormerCounters, o.Storage.Remarks = isFormer, report
		h, err := NewHeld(HeldOptions{Options: o, Window: windows.Window{Size: 200, Hop: 100}, Valid: 50, Text: func(int) string { return "x" }})
		if err != nil {
			t.Fatal(err)
		}
		return h
	})
}

// addStoredReadings adds the readings that those files have. One meter has expired at their end.
func addStoredReadings(r *rig) {
	r.add(10, "silent", windows.BigintOf(70))
	r.add(20, "silent", windows.BigintOf(74))
	r.add(80, "busy", windows.BigintOf(4997))
	r.add(90, "busy", windows.BigintOf(4998))
	r.add(110, "busy", windows.BigintOf(5000))
	r.add(120, "busy", windows.BigintOf(5001))
	r.check(r.Advance(125))
}

func TestStoredCountersContinue(t *testing.T) {
	for release, isFormer := range map[string]bool{"0.6": true, "0.7": false} {
		gaps := 0
		r := countersRig(t, isFormer, func(e remark.Event) { gaps += int(oneIf(e.Kind == remark.Gap)) })
		r.store = stagetest.ReadStore(t, "testdata/counters-"+release+".hex").Entries
		r.open()

		// After the first save, only the busy meter has been written again.
		for i, reading := range []int64{0, 5002, 5003} {
			r.add(windows.Tick(130+i), "busy", windows.BigintOf(reading))
			r.check(r.Advance(windows.Tick(131 + i)))
			r.save()
			r.open()
		}
		r.add(140, "silent", windows.BigintOf(80))
		r.add(150, "silent", windows.BigintOf(81))

		var got []string
		for _, row := range r.finish() {
			got = append(got, fmt.Sprint(int64(row.end), row.values[0].Float(), row.values[1].Float(), row.values[2].Bigint()))
		}

		want := []string{"200 6 6 5003", "200 5 5 81", "300 5 5 5003", "300 1 1 81"}
		if !slices.Equal(got, want) || gaps != 2 {
			t.Errorf("%s: got %q with %d gaps, want %q with 2", release, got, gaps, want)
		}
	}
}

func TestCountersAreStoredAsInTheLastRelease(t *testing.T) {
	r := countersRig(t, false, nil)
	addStoredReadings(r)
	r.save()

	want := stagetest.ReadStore(t, "testdata/counters-0.7.hex").Entries
	if !maps.EqualFunc(r.store, want, slices.Equal) {
		t.Errorf("got %x, want %x", r.store, want)
	}
}
