package recompute

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// remedyOf returns a piece for one window of the device a. All other windows are accepted.
func remedyOf(end float64) Piece {
	piece := requested(end, end)
	piece.Skips = func(_, device string, ends windows.Span) bool {
		return device != "a" || ends != windows.Instant(hour(end))
	}
	piece.Wants = func(_, device string, ends windows.Span) bool { return device != "b" && ends.Has(hour(end)) }
	return piece
}

const twoHours, threeHours = "TumblingWindow(hour, 2)", "TumblingWindow(hour, 3)"

func TestAWantedWindowTakesTheEarlierRowsOfItsBundleAlong(t *testing.T) {
	const counts = "SELECT System.Timestamp() AS t, SUM(v) AS v FROM devices TIMESTAMP BY at GROUP BY "
	const onlyA = "SELECT deviceId, System.Timestamp() AS t, SUM(v) AS v FROM devices TIMESTAMP BY at WHERE deviceId = 'a' GROUP BY deviceId, "

	for name, c := range map[string]struct{ earlier, current, want string }{
		"a day becomes hours":              {sums(byDay).Query, sums(byHour).Query, "+24 ~0 -1 =0"},
		"two old rows share a successor":   {sums(twoHours).Query, sums(threeHours).Query, "+2 ~0 -3 =0"},
		"the old row has all devices":      {counts + byHour, sums(byHour).Query, "+2 ~0 -1 =0"},
		"another device has no successors": {sums(byDay).Query, onlyA + byHour, "+24 ~0 -1 =0"},
	} {
		t.Run(name, func(t *testing.T) {
			started(t, define(c.earlier), hourly(24, "a", "b")).expect(define(c.current), remedyOf(3), c.want)
		})
	}
}

func TestABundleThatWasCutShortIsCompleted(t *testing.T) {
	crash := errors.New("crash")
	for written := 1; written < 5; written++ {
		r := started(t, sums(twoHours), hourly(6, "a"))
		p := r.compile(sums(threeHours))
		_, err := p.Run(t.Context(), remedyOf(3), r.o, func(c Change) error {
			if len(r.changes) == written {
				return crash
			}
			return r.commit(c)
		})
		if !errors.Is(err, crash) {
			t.Fatal(err)
		}

		r.run(p, remedyOf(3))
		r.expectTable("after a crash", started(t, sums(threeHours), hourly(6, "a")).table())
	}
}

func TestABundleStaysWholeIfItCannotBeReplaced(t *testing.T) {
	awaiting := remedyOf(3)
	awaiting.Awaits = func(_, _ string, ends windows.Span) bool { return ends.Has(hour(4)) }
	careful := remedyOf(24)
	careful.Careful = true

	for name, c := range map[string]struct {
		earlier, current string
		piece            Piece
		want             reasons.Code
	}{
		"the edges never meet":     {byDay, "TumblingWindow(day, 1, 'Asia/Tokyo')", remedyOf(111), reasons.AcceptedRows},
		"a part awaits a reread":   {byDay, byHour, awaiting, reasons.OtherShape},
		"the owner has not agreed": {byHour, byDay, careful, reasons.WithdrawsRow},
	} {
		t.Run(name, func(t *testing.T) {
			r := started(t, sums(c.earlier), hourly(240, "a"))
			c.piece.Closed = hour(300)
			o := r.run(r.compile(sums(c.current)), c.piece)

			kept := o.Tables["output"].Kept.Within(c.piece.Ends)
			if len(r.changes) > 0 || len(kept) == 0 || kept[0].Obstacle.Code != c.want {
				t.Errorf("the piece writes %q and keeps %+v, want only the obstacle %s", r.changes, kept, c.want)
			}
		})
	}
}

func TestAWantedWindowWithoutARowStaysInDoubtWithItsEarlierRow(t *testing.T) {
	r := started(t, sums(byHour), hourly(2, "a"))
	none := define("SELECT deviceId, System.Timestamp() AS t, SUM(v) AS v FROM devices TIMESTAMP BY at WHERE v > 1 GROUP BY deviceId, " + byDay)
	piece := remedyOf(24)
	piece.Careful = true

	if kept := r.run(r.compile(none), piece).Tables["output"].Kept; len(kept.Within(piece.Ends)) == 0 {
		t.Errorf("the piece keeps only %+v, and so ends the doubt about the day", kept)
	}
}
