package tables

import (
	"slices"

	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// Repair says on whose behalf a piece runs.
type Repair uint8

// The kinds of repairs.
const (
	Automatic Repair = iota // for marks; writes no outdated or accepted window
	Remedy                  // for the doubtful windows; writes an accepted window only if it is in doubt again
	Range                   // for a range; writes every window
)

// Piece describes a piece of a repair.
type Piece struct {
	Repair Repair
	// Devices are sorted, or nil for all devices.
	Devices []string
	// Pending has the pending windows that the piece answers. An automatic piece takes them out of the queue.
	Pending doubts.Set
	// PresentTwins says that the owner wants the windows to have the present twins.
	PresentTwins bool
	// Edited is when the pipeline was last changed.
	Edited windows.Tick
}

// Curable returns the windows that a remedy computes. Computing those that await a reread would change nothing.
func (t *Table) Curable() doubts.Set {
	return t.Entries.Where(func(e doubts.Entry) bool { return e.IsOpen() && !e.AwaitsReread() })
}

// stale returns the windows that await a reread, unless the owner has accepted them.
func (t *Table) stale() doubts.Set {
	return t.Entries.Where(func(e doubts.Entry) bool { return e.IsOpen() && e.AwaitsReread() })
}

// Frozen returns the windows that no automatic repair writes. That includes those which await a remedy.
func (t *Table) Frozen() doubts.Set {
	return t.Entries.Where(func(e doubts.Entry) bool { return e.Accepted || e.State != doubts.Incomplete })
}

// Guard says which windows a piece must leave alone. It is immutable, so the piece can use it without a lock.
type Guard struct {
	frozen   doubts.Set // are left alone, unless they are wanted
	awaiting doubts.Set // are left alone in any case

	frozenIndex, wantedIndex, awaitingIndex doubts.Index
}

// BeginPiece must be called before a piece reads anything.
func (t *Table) BeginPiece(repair Repair) *Guard {
	t.fresh = nil

	g := &Guard{}
	switch repair {
	case Automatic:
		g.frozen = t.Frozen()
	case Remedy:
		wanted := t.Curable()
		g.wantedIndex = wanted.Index()
		g.frozen = t.Entries.Where(doubts.Entry.IsAccepted).Without(wanted)

		// Before the reread, a query with a renamed field would count only the new readings.
		g.awaiting = t.stale()
	case Range:
	}

	g.frozenIndex, g.awaitingIndex = g.frozen.Index(), g.awaiting.Index()
	return g
}

// Skips reports whether the piece must leave alone any of some windows of a device.
func (g *Guard) Skips(device string, ends windows.Span) bool {
	// A set cannot leave out one device, so an entry for all devices can still have a wanted window.
	isWanted := device != "" && ends.First() == ends.Last() && g.Wants(device, ends)
	isFrozen := !isWanted && g.frozenIndex.Overlaps(device, ends)
	return isFrozen || g.Awaits(device, ends)
}

// Wants reports whether the piece is a remedy for any of some windows of a device.
func (g *Guard) Wants(device string, ends windows.Span) bool {
	return g.wantedIndex.Overlaps(device, ends)
}

// Awaits reports whether the piece skips any of some windows of a device because they await a reread.
func (g *Guard) Awaits(device string, ends windows.Span) bool {
	return g.awaitingIndex.Overlaps(device, ends)
}

// Settle removes the windows that a finished piece has computed, and adds what it has found out.
func (t *Table) Settle(p Piece, g *Guard, found recompute.Findings, now windows.Tick) {
	t.beginCovering(now)

	covered := doubts.Set{{Ends: found.Computed}}
	if p.Devices != nil {
		covered = nil
		for _, device := range p.Devices {
			covered = append(covered, doubts.Entry{Device: device, Ends: found.Computed})
		}
	}

	rewritten := slices.Concat(t.takeRewritten(), found.Written)
	if p.Repair == Range {
		t.reopenAcceptedBefore(p.Edited, covered, now)
	}

	// Only a reread ends the wait for a reread.
	settled := t.Entries.Where(func(e doubts.Entry) bool { return !e.AwaitsReread() })
	touched := settled.Common(covered)
	skipped, tried := touched.Common(g.frozen), touched.Without(g.frozen)
	if p.Repair == Remedy { // it has tried all open entries, also within an accepted entry for all devices
		accepted := touched.Where(doubts.Entry.IsAccepted)
		skipped = slices.Concat(accepted.Common(g.frozen), touched.Common(g.awaiting))
		tried = slices.Concat(touched.Where(doubts.Entry.IsOpen), accepted.Without(g.frozen)).Without(g.awaiting)
	}

	obstacles := slices.Concat(found.Kept, found.Lacking.Without(found.Kept))
	left := slices.Concat(
		t.Entries.Where(doubts.Entry.AwaitsReread),
		settled.Without(covered),
		skipped,
		hindered(tried, obstacles),
		touched.Where(doubts.Entry.IsAccepted).Common(found.Marked),
		t.rewrittenStale(found.Written, now),
		t.fresh,
	)
	t.set(left)

	switch p.Repair {
	case Automatic:
		t.keepPending(p.Pending.Without(g.frozen), found, now)
	case Remedy: // an automatic repair must not do next what the remedy has left to the owner
		refused := found.Kept.Where(func(e doubts.Entry) bool { return e.Obstacle.NeedsForce() })
		t.keepPending(p.Pending.Without(t.Entries.Where(doubts.Entry.IsOpen)), recompute.Findings{Kept: refused}, now)
	case Range:
	}

	if p.PresentTwins {
		t.doubtFormerTwins(found, now)
	}

	// An incomplete row is in the set however it came to be written.
	marked := t.newlyIncomplete(p.Repair, found).Changed(func(e *doubts.Entry) {
		e.State, e.Cause, e.Since = doubts.Incomplete, reasons.Reason{Code: reasons.MarkedRows}, now
	})
	t.set(slices.Concat(t.Entries, marked))
	t.noteRewritten(rewritten, now)

	// A row that is missing is as much a part of the table as a written row.
	if rows := slices.Concat(found.Written, marked); len(rows) > 0 {
		t.Begin = min(t.Begin, rows.Span().After)
	}
	if p.Repair == Range {
		t.doubtUnreplaced(found, now)
		t.cover(found.Computed)
	}
}

// reopenAcceptedBefore takes back the accepts from before an edit, in the windows to which a range has applied that edit.
// The owner has agreed to the rows of the earlier query. With the setting repair, the edit itself adds a doubt.
func (t *Table) reopenAcceptedBefore(edited windows.Tick, covered doubts.Set, now windows.Tick) {
	if t.Output == nil || t.Output.Pipeline.Repair > 0 {
		return
	}

	isEarlier := func(e doubts.Entry) bool { return e.Accepted && e.Since < edited && !e.AwaitsReread() }
	isLater := func(e doubts.Entry) bool { return e.Accepted && e.Since >= edited }
	earlier := t.Entries.Where(isEarlier).Common(covered).Without(t.Entries.Where(isLater))

	reopened := earlier.Changed(func(e *doubts.Entry) { e.Accepted, e.Since = false, now })
	t.set(slices.Concat(t.without(earlier), reopened))
}

// doubtUnreplaced makes the rows of other windows outdated that a range has kept. Without the setting repair, the edit
// has left them final. But the owner has now asked for the present windows, which the table lacks.
func (t *Table) doubtUnreplaced(found recompute.Findings, now windows.Tick) {
	// With these obstacles, a row only waits for the window that replaces it, or for a range that includes it.
	isStuck := func(e doubts.Entry) bool {
		return e.Obstacle.Code != reasons.OpenSuccessor && e.Obstacle.Code != reasons.OverlapAtEdge
	}
	known := t.Entries.Where(func(e doubts.Entry) bool { return e.IsOpen() || HasOtherEnds(e.Cause.Code) })

	outdated := found.Unreplaced.Where(isStuck).Without(known).Changed(func(e *doubts.Entry) {
		e.State, e.Cause, e.Since = doubts.Outdated, reasons.Reason{Code: reasons.WindowsChanged}, now
	})
	t.set(slices.Concat(t.Entries, outdated))
}

// doubtFormerTwins makes the rows outdated that a repair with the present twins has kept. The owner has said that
// their twins were wrong, so they cannot be final.
func (t *Table) doubtFormerTwins(found recompute.Findings, now windows.Tick) {
	if t.Output == nil || !t.Output.ReadsTwins() {
		return
	}

	// An accepted window can lack its row. The owner has agreed to that under the former twins.
	accepted := t.Entries.Where(doubts.Entry.IsAccepted)
	missing := found.Lacking.Common(accepted).Without(found.Kept).Without(found.Written)

	outdated := slices.Concat(found.Kept, missing).Without(t.Entries.Where(doubts.Entry.IsOpen)).Changed(func(e *doubts.Entry) {
		e.State, e.Cause, e.Since = doubts.Outdated, reasons.Reason{Code: reasons.FormerTwins}, now
	})
	t.set(slices.Concat(t.Entries, outdated))
}

// newlyIncomplete returns the windows that a piece has found incomplete, unless the set already says so.
func (t *Table) newlyIncomplete(repair Repair, found recompute.Findings) doubts.Set {
	explained := t.Entries.Where(func(e doubts.Entry) bool { return !e.Accepted && e.Obstacle.Code != "" })
	accepted := t.Entries.Where(doubts.Entry.IsAccepted)
	if repair != Range {
		return found.Marked.Without(explained).Without(accepted)
	}

	// A range may reach back before the pipeline's start, where no restore has marked the windows without rows.
	lost := found.Lacking.Where(func(e doubts.Entry) bool { return e.Obstacle.Code == reasons.LostToRestore })
	lost = slices.Concat(lost, t.unfilled(found))
	incomplete := slices.Concat(found.Marked.Without(lost), lost)

	// The owner has agreed to the earlier rows, and not to those that the range has written.
	rewritten := found.Marked.Common(found.Written).Common(accepted)
	return slices.Concat(incomplete.Without(accepted), rewritten).Without(explained)
}

// rewrittenStale returns new entries for written rows whose stale readings the owner has accepted. The owner has
// agreed to the earlier rows, and not to these.
func (t *Table) rewrittenStale(written doubts.Set, now windows.Tick) doubts.Set {
	stale := t.Entries.Where(func(e doubts.Entry) bool { return e.Accepted && e.AwaitsReread() })
	return stale.Common(written).Changed(func(e *doubts.Entry) { e.Accepted, e.Since = false, now })
}

// keepPending keeps the pending windows in doubt that a piece could not compute.
func (t *Table) keepPending(pending doubts.Set, found recompute.Findings, now windows.Tick) {
	as := func(state doubts.State, parts doubts.Set) doubts.Set {
		return parts.Changed(func(e *doubts.Entry) {
			e.State, e.Cause, e.Since = state, reasons.Reason{Code: reasons.InputChanged}, now
		})
	}

	// Where no row has stayed, a later reading can still improve the row, so those windows are not frozen.
	kept := hindered(pending, found.Kept)
	lacking := hindered(pending, found.Lacking).Without(kept).Without(t.Entries)
	t.set(slices.Concat(t.Entries, as(doubts.Outdated, kept), as(doubts.Incomplete, lacking)))
}

// hindered returns the parts of some entries that have met obstacles, each with its obstacle.
func hindered(entries, obstacles doubts.Set) (parts doubts.Set) {
	var seen []reasons.Reason
	for _, o := range obstacles {
		if slices.Contains(seen, o.Obstacle) {
			continue
		}
		seen = append(seen, o.Obstacle)

		same := obstacles.Where(func(other doubts.Entry) bool { return other.Obstacle == o.Obstacle })
		parts = append(parts, entries.Common(same).Changed(func(e *doubts.Entry) {
			if e.IsOpen() {
				e.Obstacle = o.Obstacle
			}
			if e.State == doubts.Pending { // no further repair is due
				e.State = doubts.Outdated
			}
		})...)
	}
	return parts
}
