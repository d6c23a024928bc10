package timezone

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
)

func localWindow(t *testing.T, zone string, size, hop, offset windows.Tick) windows.Window {
	t.Helper()
	w := localDays(t, zone, 1)
	w.Size, w.Hop, w.Offset = size*windows.Minute, hop*windows.Minute, offset*windows.Minute
	return w
}

func TestLengthsOfWindowsWhenClocksChange(t *testing.T) {
	for _, c := range []struct {
		zone              string
		size, hop, offset windows.Tick // in minutes, like want
		firstEnd          string
		want              []windows.Tick
	}{
		{"Europe/Rome", 480, 480, 360, "2026-03-28T22:00:00+01:00", []windows.Tick{480, 420, 480}},
		{"Europe/Rome", 480, 480, 360, "2026-10-24T22:00:00+02:00", []windows.Tick{480, 540, 480}},
		{"Europe/Rome", 60, 60, 0, "2026-10-25T02:00:00+02:00", []windows.Tick{60, 60, 60, 60}},
		{"Europe/Rome", 15, 15, 0, "2026-10-25T02:45:00+02:00", []windows.Tick{15, 15, 15, 15}},
		{"Europe/Rome", 120, 120, 0, "2026-10-25T02:00:00+02:00", []windows.Tick{120, 180, 120}},
		{"Europe/Rome", 120, 120, 30, "2026-03-29T03:30:00+02:00", []windows.Tick{120, 60, 120}},
		{"Europe/Rome", 2880, 1440, 0, "2026-03-29T00:00:00+01:00", []windows.Tick{2880, 2820, 2820, 2880}},
		{"Europe/Rome", 120, 60, 0, "2026-10-25T02:00:00+02:00", []windows.Tick{120, 120, 120, 120}},
		{"Asia/Kathmandu", 60, 60, 0, "2026-01-01T00:00:00+05:45", []windows.Tick{60}},
		{"Australia/Lord_Howe", 60, 60, 0, "2026-04-05T01:00:00+11:00", []windows.Tick{60, 90, 60}},
		{"Australia/Lord_Howe", 60, 60, 0, "2026-10-04T01:00:00+10:30", []windows.Tick{60, 60, 30, 60}},
		{"America/Havana", 720, 720, 0, "2025-11-02T00:00:00-04:00", []windows.Tick{720, 780, 720}},
		{"Pacific/Apia", 480, 480, 360, "2011-12-29T22:00:00-10:00", []windows.Tick{480, 480, 480}},
	} {
		w := localWindow(t, c.zone, c.size, c.hop, c.offset)
		end := instant(t, c.firstEnd)
		if w.FirstEnd(end) != end {
			t.Errorf("%+v: the first end is %v", c, w.FirstEnd(end))
		}
		var got []windows.Tick
		for ; len(got) < len(c.want); end = w.NextEnd(end) {
			got = append(got, (end-w.Start(end))/windows.Minute)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestEveryPathOfTheOperatorAgreesWhenClocksChange(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	for _, change := range [][2]string{
		{"Europe/Rome", "2026-03-29T01:00:00Z"}, {"Europe/Rome", "2026-10-25T01:00:00Z"},
		{"Australia/Lord_Howe", "2026-04-04T15:00:00Z"}, {"Australia/Lord_Howe", "2026-10-03T15:30:00Z"},
		{"Antarctica/Troll", "2026-03-29T01:00:00Z"}, {"Antarctica/Troll", "2026-10-25T01:00:00Z"},
		{"America/Sao_Paulo", "2018-11-04T03:00:00Z"}, {"Pacific/Apia", "2011-12-30T10:00:00Z"},
	} {
		for _, s := range [][2]windows.Tick{
			{45, 45}, {60, 60}, {70, 70}, {480, 480}, {61, 60}, {240, 25}, {100, 65}, {600, 120}, {720, 90}, {20, 50}, {30, 180}, {90, 120},
		} {
			for i, offset := range []windows.Tick{0, 0, 30, 75} {
				w := localWindow(t, change[0], s[0], s[1], offset)
				w.StartInclusive = i%2 == 1
				t.Run(fmt.Sprintf("%s %d %d", change, s, i), func(t *testing.T) {
					var times []windows.Tick
					for n := windows.Tick(-45); n <= 45; n++ {
						times = append(times, instant(t, change[1])+n*15*windows.Minute)
					}
					checkPaths(t, w, times, countsOf(t, w, times))
				})
			}
		}
	}
}

// counts has the number of records by the start and the end of a window.
type counts map[[2]windows.Tick]int64

// countsOf checks the invariants of the windows around the times, and counts the times in each window.
func countsOf(t *testing.T, w windows.Window, times []windows.Tick) counts {
	want := counts{}
	for previous := w.FirstEnd(times[0] - 3*w.Hop); w.Start(previous) <= times[len(times)-1]; {
		end := w.NextEnd(previous)
		start := w.Start(end)
		if end <= previous || w.PreviousEnd(end) != previous || start >= end || start < w.Start(previous) || end-start > w.Longest() ||
			w.Size >= w.Hop && start > previous || w.Size <= w.Hop && start < previous {
			t.Fatalf("the window from %v to %v follows the window from %v to %v", start, end, w.Start(previous), previous)
		}
		for _, at := range times {
			if w.StartInclusive {
				at++
			}
			if start < at && at <= end {
				want[[2]windows.Tick{start, end}]++
			}
		}
		previous = end
	}
	return want
}

func checkPaths(t *testing.T, w windows.Window, times []windows.Tick, want counts) {
	operator := func(o windows.Options) *windows.Operator {
		o.Aggregates = []windows.Aggregate{{Kind: windows.CountAll}}
		return must(windows.New(o))
	}
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	got := map[string]counts{}
	into := func(path string) func(*windows.Result) error {
		got[path] = counts{}
		return func(r *windows.Result) error {
			got[path][[2]windows.Tick{r.Start, r.End}] = r.Records
			return nil
		}
	}
	plain, merger := operator(windows.Options{Window: w}), operator(windows.Options{Window: w})
	sender := operator(windows.Options{Window: w.Slices(), Partials: true})
	late := operator(windows.Options{Window: w, AcceptLate: true, Grace: 9 * windows.Day})
	perKey, key := operator(windows.Options{Window: w, PerKey: true}), []byte("a")
	emitPlain, emitPerKey := into("plain"), into("per key")
	check(late.Fire(times[0]+3*windows.Day, nil))
	for _, at := range times {
		for _, op := range []*windows.Operator{plain, sender, late} {
			op.Add(0, at, key, nil)
		}
		perKey.AddFor(key, 0, at, key, nil)
		check(plain.Fire(at, emitPlain))
		check(perKey.FireKey(key, at, emitPerKey))
	}
	check(plain.Fire(windows.MaxTick, emitPlain))
	check(perKey.Fire(windows.MaxTick, emitPerKey))
	check(late.FireDirty(into("late")))
	check(sender.Fire(windows.MaxTick, func(r *windows.Result) error {
		_, err := merger.Merge(0, r.Last, r.Key, r.Partial)
		return err
	}))
	check(merger.Fire(windows.MaxTick, into("merged")))
	for path, rows := range got {
		if !maps.Equal(rows, want) {
			t.Errorf("%s:\ngot  %v\nwant %v", path, rows, want)
		}
	}
}

func TestSliceTakesLateRecordsUntilTheGraceOfItsFinalWindowEnds(t *testing.T) {
	w := localWindow(t, "Europe/Rome", 2880, 1440, 0)
	op := must(windows.New(windows.Options{Window: w.Slices(), Partials: true, AcceptLate: true, Grace: windows.Hour}))
	for extra := range windows.Tick(2) {
		err := op.Fire(instant(t, "2026-10-26T01:00:00+01:00")+extra, func(*windows.Result) error { return nil })
		if out := op.Add(0, instant(t, "2026-10-24T12:00:00Z"), nil, nil); err != nil || out.PastGrace != (extra > 0) {
			t.Errorf("%d ticks after the grace: %+v, %v", extra, out, err)
		}
	}
}
