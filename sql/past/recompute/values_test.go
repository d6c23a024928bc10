package recompute

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

func TestOnlyACarefulPieceKeepsARowThatWouldLoseAValue(t *testing.T) {
	const kept = "+0 ~0 -0 =0, kept 1 in 1..1 a"
	for name, c := range map[string]struct {
		columns, having   string
		careful, careless string
		reason            reasons.Reason
		emptied           int64
	}{
		"another value":        {columns: "SUM(2 * v) AS v", careful: "+0 ~1 -0 =0"},
		"a renamed column":     {columns: "SUM(v) AS w", careful: "+0 ~1 -0 =0"},
		"a new, empty column":  {columns: "SUM(v) AS v, SUM(w) AS w", careful: "+0 ~1 -0 =0"},
		"an emptied column":    {columns: "SUM(w) AS v", careful: kept, careless: "+0 ~1 -0 =0", reason: reasons.Reason{Code: reasons.EmptiesValue, Subject: "v"}, emptied: 1},
		"renamed, and emptied": {columns: "SUM(w) AS w", careful: kept, careless: "+0 ~1 -0 =0", reason: reasons.Reason{Code: reasons.EmptiesValue, Subject: "w"}, emptied: 1},
		"a withdrawn row":      {columns: "SUM(v) AS v", having: " HAVING SUM(v) > 5", careful: kept, careless: "+0 ~0 -1 =0", reason: reasons.Reason{Code: reasons.WithdrawsRow}},
	} {
		t.Run(name, func(t *testing.T) {
			r := started(t, sums(byHour), hourly(1, "a"))
			edited := define("SELECT deviceId, System.Timestamp() AS t, " + c.columns + " FROM devices TIMESTAMP BY at GROUP BY deviceId, " + byHour + c.having)
			careful := requested(1, 1)
			careful.Careful = true

			o := r.expect(edited, careful, c.careful)
			if len(o.Kept) == 0 {
				return
			}
			if found := o.Tables["output"].Kept; len(found) != 1 || found[0].Obstacle != c.reason || found[0].Device != "a" {
				t.Errorf("the piece has kept %+v, want the obstacle %v", found, c.reason)
			}
			if o := r.expect(edited, requested(1, 1), c.careless); o.Emptied != c.emptied {
				t.Errorf("the piece counts %d emptied values, want %d", o.Emptied, c.emptied)
			}
		})
	}
}

func TestAPieceLeavesAloneTheWindowsThatItMustSkip(t *testing.T) {
	d := sums(byHour + " HAVING SUM(v) < 20")
	r := started(t, d, hourly(2, "a", "b"))
	r.store(late("a", 0.7), late("a", 1.7), late("a", 1.8), late("a", 2.7), late("a", 3.7), late("b", 0.7))

	piece := hours(1, 4)
	piece.Skips = func(topic, device string, ends windows.Span) bool {
		return topic == "output" && device == "a" && ends.First() <= hour(3)
	}
	r.expect(d, piece, "+1 ~1 -0 =1")
	r.expect(d, hours(1, 4), "+1 ~1 -1 =3")
}

func TestTotalsAddUpTheAggregatesOfTheTableBeforeAndAfter(t *testing.T) {
	d := define("SELECT deviceId, 7 AS site, SUM(v) AS v, COUNT(*) AS n FROM devices TIMESTAMP BY at GROUP BY deviceId, " + byHour + " HAVING SUM(v) < 20")
	r := started(t, d, hourly(3, "a"))
	r.store(late("a", 0.7), late("a", 1.7), late("a", 1.8), late("a", 3.7))

	// The first piece keeps the second row, which counts on both sides. The next piece withdraws that row.
	careful := requested(1, 4)
	careful.Careful = true
	want := []Total{{Topic: "output", Column: "v", Before: 3, After: 23}, {Topic: "output", Column: "n", Before: 3, After: 5}}
	if got := r.expect(d, careful, "+1 ~1 -0 =1, kept 1 in 2..2 a").Totals; !slices.Equal(got, want) {
		t.Errorf("the totals are %v, want %v", got, want)
	}

	want = []Total{{Topic: "output", Column: "v", Before: 23, After: 22}, {Topic: "output", Column: "n", Before: 5, After: 4}}
	if got := r.expect(d, requested(1, 4), "+0 ~0 -1 =3").Totals; !slices.Equal(got, want) {
		t.Errorf("the totals are %v, want %v", got, want)
	}
}
