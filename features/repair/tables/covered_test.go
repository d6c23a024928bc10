package tables

import (
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// newPipeline returns the table of a pipeline that has started in the middle of the tenth hour.
func newPipeline() *Table {
	t := newTable()
	t.Begin = 9*hour + hour/2
	return t
}

func hinderedBy(code reasons.Code, first, last windows.Tick) doubts.Set {
	return at("", first, last).Changed(func(e *doubts.Entry) { e.Obstacle = because(code) })
}

func fill(t *Table, first, last windows.Tick, found recompute.Findings) {
	found.Computed = windows.Span{After: (first - 1) * hour, Until: last * hour}
	t.Settle(Piece{Repair: Range}, t.BeginPiece(Range), found, now)
}

func TestAFillDoubtsOnlyTheWindowsThatNothingHasComputed(t *testing.T) {
	for name, c := range map[string]struct {
		found recompute.Findings
		want  []string
	}{
		"all input exists": {},
		"input has expired": {
			found: recompute.Findings{Lacking: hinderedBy(reasons.LostToExpiry, 1, 4)},
			want:  []string{"1-4 incomplete marked-rows lost-to-expiry"},
		},
		"the pipeline's own past has expired too": {
			found: recompute.Findings{Lacking: hinderedBy(reasons.LostToExpiry, 1, 15)},
			want:  []string{"1-10 incomplete marked-rows lost-to-expiry"},
		},
		"a window is too large": {
			found: recompute.Findings{Kept: hinderedBy(reasons.TooLarge, 3, 3)},
			want:  []string{"3-3 incomplete marked-rows too-large"},
		},
		"the source has the doubt": {found: recompute.Findings{Lacking: hinderedBy(reasons.NeedsRefill, 1, 4)}},
	} {
		t.Run(name, func(t *testing.T) {
			table := newPipeline()
			fill(table, 1, 20, c.found)
			expect(t, table.Entries, c.want...)
		})
	}
}

func TestARowOfOnePieceHidesNoLossFromTheNextPiece(t *testing.T) {
	table := newPipeline()
	fill(table, 1, 3, recompute.Findings{Written: at("a", 1, 1)})
	fill(table, 4, 6, recompute.Findings{Lacking: hinderedBy(reasons.LostInGap, 5, 5)})
	expect(t, table.Entries, "5-5 incomplete marked-rows lost-in-gap")
}

func TestASecondFillAddsNoDoubtAboutWhatTheFirstHasSettled(t *testing.T) {
	table := newPipeline()
	fill(table, 1, 20, recompute.Findings{Lacking: hinderedBy(reasons.LostToExpiry, 1, 2)})
	table.Accept(nil, now)

	fill(table, 1, 20, recompute.Findings{Lacking: hinderedBy(reasons.LostToExpiry, 1, 15)})
	expect(t, table.Entries, "1-2 incomplete marked-rows accepted")
}

func TestAnEditOutdatesTheWindowsInWhichAFillHasFoundNoRow(t *testing.T) {
	for cause, want := range map[reasons.Code]string{
		reasons.QueryChanged:     "5-20 outdated query-changed",
		reasons.ReferenceChanged: "5-20 outdated reference-changed",
		reasons.Restored:         "10-20 incomplete restored",
	} {
		table := newPipeline()
		fill(table, 5, 20, recompute.Findings{})

		note := settings.Note{Cause: cause, Ends: windows.UpTo(20 * hour)}
		table.Take(note, Sight{FirstRow: 10 * hour}, windows.Unset, now)
		expect(t, table.Entries, want)
	}
}
