package tables

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// mixedTable has the windows 1 and 2 accepted, of which the device a has 2 in doubt again. 3 is outdated, 4 is
// incomplete, 5 awaits a reread, and 6 is final.
func mixedTable() *Table {
	t := newTable()
	t.Add(at("", 1, 2), because(reasons.QueryChanged), now)
	t.Accept(nil, now)
	t.Reopen(at("a", 2, 2), now)
	t.Add(at("", 3, 3), because(reasons.ValuesRemoved), now)
	t.Add(at("", 4, 4), because(reasons.Restored), now)
	t.Add(at("", 5, 5), because(reasons.NeedsReread), now)
	return t
}

func TestEachKindOfRepairWritesAndSettlesItsOwnWindows(t *testing.T) {
	const accepted, awaiting = "1-2 outdated query-changed accepted", "5-5 outdated needs-reread"
	for name, c := range map[string]struct {
		repair         Repair
		skipsA, skipsB []windows.Tick
		left           []string
	}{
		"automatic": {
			repair: Automatic, skipsA: []windows.Tick{1, 2, 3, 5}, skipsB: []windows.Tick{1, 2, 3, 5},
			left: []string{accepted, "3-3 outdated values-removed", awaiting, "a 2-2 outdated input-changed"},
		},
		"remedy": {repair: Remedy, skipsA: []windows.Tick{1, 5}, skipsB: []windows.Tick{1, 2, 5}, left: []string{accepted, awaiting}},
		"range":  {repair: Range, left: []string{awaiting}},
	} {
		t.Run(name, func(t *testing.T) {
			table := mixedTable()
			guard := table.BeginPiece(c.repair)
			for device, want := range map[string][]windows.Tick{"a": c.skipsA, "b": c.skipsB} {
				skipped := slices.DeleteFunc([]windows.Tick{1, 2, 3, 4, 5, 6}, func(end windows.Tick) bool { return !guard.Skips(device, span(end, end)) })
				if !slices.Equal(skipped, want) {
					t.Errorf("the piece skips %d of %s, want %d", skipped, device, want)
				}
			}

			table.Settle(Piece{Repair: c.repair}, guard, recompute.Findings{Computed: span(1, 6)}, now)
			expect(t, table.Entries, c.left...)
		})
	}
}

func TestAPieceSettlesOnlyItsWindowsAndDevices(t *testing.T) {
	table := newTable()
	table.Add(slices.Concat(at("a", 1, 4), at("b", 1, 4)), because(reasons.BeyondRepair), now)
	table.Add(at("", 2, 2), because(reasons.QueryChanged), now)

	table.Settle(Piece{Repair: Remedy, Devices: []string{"a"}}, table.BeginPiece(Remedy), recompute.Findings{Computed: span(2, 3)}, now)
	expect(t, table.Entries, "2-2 outdated query-changed", "a 1-1 outdated beyond-repair", "a 4-4 outdated beyond-repair", "b 1-4 outdated beyond-repair")
}

func TestADoubtFromDuringAPieceOutlastsThatPiece(t *testing.T) {
	for _, repair := range []Repair{Automatic, Remedy, Range} {
		table := newTable()
		table.Add(at("a", 1, 3), because(reasons.InputLost), now)
		guard := table.BeginPiece(repair)
		table.Add(at("a", 2, 2), because(reasons.InputLost), now)

		table.Settle(Piece{Repair: repair}, guard, recompute.Findings{Computed: span(1, 3)}, now)
		expect(t, table.Entries, "a 2-2 incomplete input-lost")

		table.Settle(Piece{Repair: repair}, table.BeginPiece(repair), recompute.Findings{Computed: span(1, 3)}, now)
		expect(t, table.Entries)
	}
}

func TestAWindowThatAPieceCannotComputeStaysAsItWas(t *testing.T) {
	expired := func(s doubts.Set) doubts.Set {
		return s.Changed(func(e *doubts.Entry) { e.Obstacle = because(reasons.LostToExpiry) })
	}
	lacking := expired(at("", 1, 2))

	for name, c := range map[string]struct {
		outdated doubts.Set
		piece    Piece
		found    recompute.Findings
		want     []string
	}{
		"a final row is kept": {
			piece: Piece{Repair: Range}, found: recompute.Findings{Kept: expired(at("a", 1, 2)), Lacking: lacking},
		},
		"an outdated row is kept": {
			outdated: at("", 2, 4), piece: Piece{Repair: Remedy}, found: recompute.Findings{Kept: expired(at("a", 2, 2))},
			want: []string{"a 2-2 outdated query-changed lost-to-expiry"},
		},
		"an outdated window lacks input": {
			outdated: at("", 2, 4), piece: Piece{Repair: Remedy}, found: recompute.Findings{Lacking: lacking},
			want: []string{"2-2 outdated query-changed lost-to-expiry"},
		},
		"a pending row is kept": {
			piece: Piece{Repair: Automatic, Pending: at("a", 2, 4)}, found: recompute.Findings{Kept: expired(at("a", 1, 2)), Lacking: lacking},
			want: []string{"a 2-2 outdated input-changed lost-to-expiry"},
		},
		"a pending window lacks input and a row": {
			piece: Piece{Repair: Automatic, Pending: at("a", 2, 4)}, found: recompute.Findings{Lacking: lacking},
			want: []string{"a 2-2 incomplete input-changed lost-to-expiry"},
		},
		"a missing row is written as incomplete": {
			piece: Piece{Repair: Range}, found: recompute.Findings{Marked: expired(at("a", 1, 1)), Written: at("a", 1, 1), Lacking: lacking},
			want: []string{"a 1-1 incomplete marked-rows lost-to-expiry"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			table := newTable()
			table.Add(c.outdated, because(reasons.QueryChanged), now)
			c.found.Computed = span(1, 4)
			table.Settle(c.piece, table.BeginPiece(c.piece.Repair), c.found, now)
			expect(t, table.Entries, c.want...)
		})
	}
}

func TestARowThatKeepsItsFormerTwinsIsOutdated(t *testing.T) {
	kept := at("", 1, 2).Changed(func(e *doubts.Entry) { e.Obstacle = because(reasons.LostToExpiry) })
	found := recompute.Findings{Computed: span(1, 4), Kept: kept, Lacking: kept}

	for key, want := range map[string][]string{
		"$twin.tags.site": {"1-2 outdated former-twins lost-to-expiry"},
		"$tags.site":      {"1-2 outdated former-twins lost-to-expiry"},
		"deviceId":        nil, // no twin can change these rows
	} {
		t.Run(key, func(t *testing.T) {
			table := newTable()
			table.Follow(outputOf(key))

			table.Settle(Piece{Repair: Range, PresentTwins: true}, table.BeginPiece(Range), found, now)
			expect(t, table.Entries, want...)
		})
	}
}

func TestAnAcceptedMissingRowIsInDoubtAgainIfItCannotGetThePresentTwins(t *testing.T) {
	table := newTable()
	table.Follow(outputOf("$tags.site"))
	table.Add(at("", 1, 2), because(reasons.InputLost), now)
	table.Accept(nil, now)

	// The later windows lack input too, but nothing says that they should have rows.
	lacking := at("", 1, 4).Changed(func(e *doubts.Entry) { e.Obstacle = because(reasons.LostToExpiry) })
	found := recompute.Findings{Computed: span(1, 4), Lacking: lacking}

	table.Settle(Piece{Repair: Range, PresentTwins: true}, table.BeginPiece(Range), found, now)
	expect(t, table.Entries.Where(doubts.Entry.IsOpen), "1-2 outdated former-twins lost-to-expiry")
}

func TestARowOfOtherWindowsIsOutdatedIfARangeCannotReplaceIt(t *testing.T) {
	const accepted = "1-2 incomplete restored accepted"
	for name, c := range map[string]struct {
		accepted, obstacle reasons.Code
		want               []string
	}{
		"the owner has accepted only a loss": {
			reasons.Restored, reasons.LostToRestore, []string{accepted, "1-2 outdated windows-changed lost-to-restore"},
		},
		"the owner has accepted the other windows": {
			reasons.WindowsChanged, reasons.LostToRestore, []string{"1-2 outdated windows-changed accepted"},
		},
		"the successor is still open": {reasons.Restored, reasons.OpenSuccessor, []string{accepted}},
	} {
		t.Run(name, func(t *testing.T) {
			table := newTable()
			table.Add(at("", 1, 2), because(c.accepted), now)
			table.Accept(nil, now)

			kept := at("", 1, 2).Changed(func(e *doubts.Entry) { e.Obstacle = because(c.obstacle) })
			found := recompute.Findings{Computed: span(1, 4), Kept: kept, Unreplaced: kept}
			table.Settle(Piece{Repair: Range}, table.BeginPiece(Range), found, now)
			expect(t, table.Entries, c.want...)
		})
	}
}

func TestWithoutRepairARangeTakesBackAnAcceptFromBeforeAnEdit(t *testing.T) {
	for name, c := range map[string]struct {
		repair, edited windows.Tick
		want           []string
	}{
		"edited since":  {edited: now + 1, want: []string{"1-2 incomplete restored lost-to-restore", "5-6 incomplete restored accepted"}},
		"edited before": {edited: now - 1, want: []string{"1-2 incomplete restored accepted", "5-6 incomplete restored accepted"}},
		"with repair":   {repair: windows.Day, edited: now + 1, want: []string{"1-2 incomplete restored accepted", "5-6 incomplete restored accepted"}},
	} {
		t.Run(name, func(t *testing.T) {
			table := newTable()
			table.Output.Pipeline.Repair = c.repair
			table.Add(at("", 1, 6), because(reasons.Restored), now)
			table.Accept(nil, now)

			lacking := at("", 1, 2).Changed(func(e *doubts.Entry) { e.Obstacle = because(reasons.LostToRestore) })
			found := recompute.Findings{Computed: span(1, 4), Lacking: lacking}
			table.Settle(Piece{Repair: Range, Edited: c.edited}, table.BeginPiece(Range), found, now+hour)
			expect(t, table.Entries, c.want...)
		})
	}
}

func TestAnAcceptedLossStaysAcceptedWhileItsRowIsMarked(t *testing.T) {
	table := newTable()
	table.Add(at("a", 1, 2), because(reasons.InputLost), now)
	table.Accept(nil, now)

	table.Settle(Piece{Repair: Range}, table.BeginPiece(Range), recompute.Findings{Computed: span(1, 2), Marked: at("a", 1, 1)}, now)
	expect(t, table.Entries, "a 1-1 incomplete input-lost accepted")
}

func TestARowThatIsComputedFromAcceptedStaleReadingsIsInDoubtAgain(t *testing.T) {
	table := newTable()
	table.Add(at("a", 1, 2), because(reasons.NeedsReread), now)
	table.Accept(nil, now)

	table.Settle(Piece{Repair: Range}, table.BeginPiece(Range), recompute.Findings{Computed: span(1, 2), Written: at("a", 2, 2)}, now)
	expect(t, table.Entries, "a 1-2 outdated needs-reread accepted", "a 2-2 outdated needs-reread")
}

func TestARowThatIsWrittenInAnAcceptedWindowIsNotedUntilTheNextAccept(t *testing.T) {
	table := newTable()
	table.Output = nil
	table.Accept(at("", 1, 2).Changed(func(e *doubts.Entry) { e.State, e.Cause = doubts.Outdated, because(reasons.QueryChanged) }), now)

	// The second repair finds the row unchanged.
	for _, written := range []doubts.Set{at("a", 2, 2), nil} {
		table.Reopen(at("a", 2, 2), now)
		table.Settle(Piece{Repair: Remedy}, table.BeginPiece(Remedy), recompute.Findings{Computed: span(1, 2), Written: written}, now)
		expect(t, table.Entries.Where(doubts.Entry.IsRewritten), "a 2-2 outdated rewritten accepted")
	}

	table.Accept(nil, now)
	expect(t, table.Entries.Where(doubts.Entry.IsRewritten))
}
