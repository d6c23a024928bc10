package recompute

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

func TestRowsWithoutAnIdentityAreNotDoubled(t *testing.T) {
	d := sums(byHour)
	for _, body := range []string{fmt.Sprintf(`{"t":"%s"}`, hour(2)), "{}"} {
		r := newRig(t)
		r.store(hourly(3, "a")...)
		r.write("output", hour(2.01), []byte("a"), []byte(body), nil)
		r.expect(d, hours(1, 3, "a"), "+1 ~0 -0 =0, kept 2 in 1..2")
		r.expect(d, requested(1, 3), "+0 ~0 -0 =1, kept 2 in 1..2")
	}
	r := started(t, d, hourly(3, "a"), func(l *rowid.Label) { l.Loose = l.End == hour(2) })
	r.expect(d, requested(1, 3), "+0 ~0 -0 =2, kept 1 in 2..2")
}

func TestAStrayRecordBlocksNoRepair(t *testing.T) {
	const added, kept = "+2 ~0 -0 =0", "+0 ~0 -0 =0, kept 2 in 1..2"
	for _, c := range []struct {
		body    string
		arrival float64
		want    string
	}{
		{body: "hello", arrival: 4, want: added},
		{body: "", arrival: 4, want: added},
		{body: `{"test":1}`, arrival: 6, want: added},
		{body: `{"test":1}`, arrival: 4, want: kept},
		{body: fmt.Sprintf(`{"t":"%s"}`, hour(2)), arrival: 6, want: kept},
	} {
		r := newRig(t)
		r.o.Stamp = uint64(hour(5).Time().UnixMicro())
		r.store(hourly(2, "a")...)
		r.write("output", hour(c.arrival), nil, []byte(c.body), nil)
		r.expect(sums(byHour), hours(1, 2, "a"), c.want)
	}
}

func TestARowWithTheGreatestVersionIsReplaced(t *testing.T) {
	d := sums(byHour)
	r := started(t, d, hourly(1, "a"), func(l *rowid.Label) { l.Version = rowid.MaxVersion })
	r.store(late("a", 0.7))
	r.expect(d, hours(1, 1), "+0 ~1 -0 =0")
	r.expect(d, hours(1, 1), "+0 ~0 -0 =1")
}

func TestARenamedPipelineDoesNotDoubleItsRows(t *testing.T) {
	former := sums(byHour)
	former.Name = "former"
	for exists, want := range map[bool]string{true: "+3 ~0 -0 =0", false: "+1 ~0 -0 =0, kept 2 in 1..2 a"} {
		r := started(t, former, hourly(2, "a"))
		r.store(late("b", 0.5))
		r.o.Writers = map[uint32]bool{rowid.Hash(former.Name): exists}
		r.expect(sums(byHour), requested(1, 2), want)
	}
}

func TestRowsOfAnotherPipelineStay(t *testing.T) {
	other := sums(byDay)
	other.Name = "other"
	started(t, other, hourly(3, "a")).expect(sums(byHour), requested(1, 24), "+3 ~0 -0 =0")
}

func TestAnAutomaticRepairKeepsRowsOfAnotherShape(t *testing.T) {
	for _, earlier := range []string{byDay, "site, " + byHour, "TumblingWindow(minute, 20)", "TumblingWindow(month, 1)"} {
		started(t, sums(earlier), hourly(48, "a")).expect(sums(byHour), hours(3, 3, "a"), "+0 ~0 -0 =0, kept 1 in 3..3")
	}
	r := started(t, sums(byHour), hourly(4, "b"))
	r.store(hourly(4, "a")...)
	r.expect(sums(byHour), hours(4, 4, "a"), "+1 ~0 -0 =0")
	r.live(sums("site, "+byHour), hourly(3, "a"))
	r.expect(sums(byHour), hours(3, 3, "a"), "+0 ~0 -0 =0, kept 1 in 3..3")
}

func TestARequestReplacesWholeWindowsOfAnotherShape(t *testing.T) {
	for _, c := range []struct {
		earlier, current string
		piece            Piece
		want             string
		lastEnd          float64
	}{
		{earlier: byDay, current: byHour, piece: requested(30, 31), want: "+24 ~0 -1 =0", lastEnd: 48},
		{earlier: byHour, current: byDay, piece: requested(40, 50), want: "+1 ~0 -24 =0", lastEnd: 50},
		{earlier: "TumblingWindow(hour, 2)", current: "TumblingWindow(hour, 3)", piece: requested(9, 9), want: "+2 ~0 -3 =0", lastEnd: 12},
		{earlier: "site, HoppingWindow(hour, 3, 1)", current: "HoppingWindow(hour, 3, 1)", piece: requested(9, 10), want: "+2 ~0 -2 =0", lastEnd: 10},
		{earlier: byDay, current: byHour, piece: Piece{Ends: windows.Between(hour(30), hour(31)), Requested: true}, want: "+0 ~0 -0 =0, kept 8 in 25..48", lastEnd: 31},
		{earlier: byHour, current: "TumblingWindow(hour, 1, 'Asia/Kolkata')", piece: requested(30, 31), want: "+3 ~0 -2 =0, kept 2 in 29..32", lastEnd: 31},
	} {
		r := started(t, sums(c.earlier), hourly(72, "a"))
		o := r.expect(sums(c.current), c.piece, c.want)
		if o.LastEnd != hour(c.lastEnd) || strings.Contains(strings.Join(r.changes[o.Withdrawn:], ""), "delete") {
			t.Errorf("%s: the piece ends at %v, and gives %q", c.current, o.LastEnd, r.changes)
		}
	}
}

func TestPiecesLeaveNoRowOfAnotherShape(t *testing.T) {
	shapes := []string{byDay, "TumblingWindow(hour, 5)", "site, " + byDay, "TumblingWindow(day, 1, 'Asia/Tokyo')", "HoppingWindow(hour, 24, 12)"}
	readings := hourly(100, "a")
	for _, current := range shapes {
		want := started(t, sums(current), readings).table()
		for _, earlier := range shapes {
			r := started(t, sums(earlier), readings)
			p := r.compile(sums(current))
			for piece := requested(0, 17); piece.Ends.First() < hour(160); {
				piece.More = true
				o := r.run(p, piece)
				if len(o.Kept) > 0 {
					t.Errorf("from %s to %s: %+v", earlier, current, o.Kept)
				}
				piece.Ends = windows.Span{After: o.LastEnd, Until: o.LastEnd + hour(17) - t0}
			}
			r.expectTable("from "+earlier+" to "+current, want)
		}
	}
}

func TestAPieceThatWasCutShortLeavesNoHole(t *testing.T) {
	crash := errors.New("crash")
	for _, written := range []int{1, 4, 8, 20} {
		d, r := sums(byHour), started(t, sums(byDay), hourly(24, "a"))
		_, err := r.compile(d).Run(t.Context(), requested(5, 6), r.o, func(c Change) error {
			if len(r.changes) == written {
				return crash
			}
			return r.commit(c)
		})
		if !errors.Is(err, crash) {
			t.Fatal(err)
		}
		r.expect(d, requested(5, 6), fmt.Sprintf("+%d ~0 -0 =%d", 25-written, written-1))
	}
}

func TestARowOfAnotherShapeStaysIfASuccessorLacksInput(t *testing.T) {
	for id, want := range map[string]string{"": "+48 ~0 -2 =0, kept 50 in 1..24", "b": "+72 ~0 -3 =0, kept 25 in 1..24 b"} {
		r := started(t, sums(byDay), hourly(48, "a", "b"))
		r.Losses[history.Devices] = []history.Loss{lost(-99, 3, id)}
		found := r.expect(sums(byHour), requested(1, 48), want).Tables["output"]

		if got := found.Unreplaced.Span(); got != hours(1, 24).Ends {
			t.Errorf("the unreplaced windows are %v, want those of the first day", got)
		}
	}
}

func TestForceWithdrawsARowOfAnotherWindowThatMayLackLateReadings(t *testing.T) {
	before, after, gap := sums(byHour), sums(byDay), lost(99.2, 99.7, "")
	before.Repair, after.Repair, gap.GoneBy = hour(200)-t0, hour(200)-t0, gap.Arrived.ToMillis()
	r := newRig(t)
	r.Losses[history.Devices] = []history.Loss{gap}
	r.store(hourly(2, "a")...)
	r.expect(before, hours(1, 2), "+2 ~0 -0 =0, kept 0 in 100..100")

	piece := requested(1, 24)
	if o := r.run(r.compile(after), piece); o.Withdrawn > 0 || len(o.Kept) != 1 || !o.Kept[0].Reason.NeedsForce() {
		t.Errorf("without force, the outcome is %+v", o)
	}

	piece.Force = true
	r.expect(after, piece, "+1 ~0 -2 =0, kept 0 in 120..120")
	r.expectIncomplete("output", true, true, false, false, true)
}

func TestTheSearchForEarlierRowsReadsNoRowsOfTheCurrentQuery(t *testing.T) {
	d := sums(byHour)
	r := started(t, d, hourly(6, "a"))
	r.expect(d, hours(1, 3), "+0 ~0 -0 =3")
	withoutSearch := r.Scans.Swap(0)
	r.expect(d, requested(1, 3), "+0 ~0 -0 =3")
	if scans := r.Scans.Load(); scans != withoutSearch {
		t.Errorf("the request has scanned %d parts instead of %d", scans, withoutSearch)
	}
}

// The days of two time zones never meet, so the pieces of a request overlap.
func TestOverlappingPiecesCountEachRowOnce(t *testing.T) {
	for name, c := range map[string]struct {
		piece Piece
		want  string
	}{
		"forced":    {Piece{}, "+5 -5 =0, 100 to 100"},
		"a dry run": {Piece{DryRun: true}, "+5 -5 =0, 100 to 100"},
		"careful":   {Piece{Careful: true}, "+0 -0 =0, 100 to 100"},
	} {
		r := started(t, sums(byDay), hourly(100, "a"))
		p := r.compile(sums("TumblingWindow(day, 1, 'Asia/Tokyo')"))
		emit := r.commit
		if c.piece.DryRun {
			emit = func(Change) error { return nil }
		}

		var all Outcome
		var before, after float64
		piece := c.piece
		piece.Ends, piece.Requested, piece.Closed, piece.More = requested(0, 17).Ends, true, hour(200), true
		for piece.Ends.First() < hour(160) {
			o, err := p.Run(t.Context(), piece, r.o, emit)
			if err != nil {
				t.Fatal(err)
			}

			all.Added, all.Withdrawn, all.Unchanged = all.Added+o.Added, all.Withdrawn+o.Withdrawn, all.Unchanged+o.Unchanged
			for _, total := range o.Totals {
				before, after = before+total.Before, after+total.After
			}
			piece.Ends, piece.Counted = windows.Span{After: o.LastEnd, Until: o.LastEnd + 24*windows.Hour}, o.Counted
		}

		if got := fmt.Sprintf("+%d -%d =%d, %v to %v", all.Added, all.Withdrawn, all.Unchanged, before, after); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
