package tables

import (
	"slices"

	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// Table has the outdated, incomplete and accepted windows among the rows that one pipeline writes to one topic. The
// windows that await an automatic repair are the queue of the pipeline's ledger, so that no second copy can differ.
//
// # Invariants
//
//   - Only [Table.Settle], [Table.Accept] and the end of the rows take the doubt from a window. A reread hands its
//     windows over to the queue.
//   - A window that a repair keeps stays as it is, and gets the obstacle. Keeping a window adds no doubt,
//     unless the repair was to replace its twins or the rows of other windows, or to compute it for the first time.
//   - An accept holds only for the query of its time.
//   - What enters during a piece outlasts that piece, whose scan may have missed the cause.
//
// Why not store the doubt in each row's label: a missing row has no label, and an edit would have to write every row
// again, which all sinks would take for corrections.
type Table struct {
	Pipeline, Topic string
	Layout          doubts.Layout
	// Output is nil if no stored pipeline of that name writes the topic. It is not stored.
	Output *graph.Output

	// Known says that the hub has looked at the topic, whose ID was TopicID then. The ID of a missing topic is "".
	Known   bool
	TopicID string
	// Begin is a time before all rows that the table has had, or [windows.Never].
	Begin windows.Tick
	// Covered has the ends of the windows that the live pipeline or a repair of a range has computed. It is nil before
	// the first piece.
	Covered windows.Spans
	// Noted is the stamp of the newest note that the table has taken.
	Noted uint64
	// Types has the device types as the table has last seen them.
	Types map[string]SeenType

	Entries doubts.Set

	fresh doubts.Set // the entries since BeginPiece
}

// New returns the table of an output that has none yet.
func New(o *graph.Output) *Table {
	return &Table{Pipeline: o.Pipeline.Name, Topic: o.Topic, Layout: o.Layout, Output: o, Begin: windows.Never}
}

// Follow adapts the table to the present output of its pipeline, which may be nil.
func (t *Table) Follow(o *graph.Output) {
	t.Output = o
	if o == nil {
		return
	}

	if o.Layout.DeviceKeys == nil && t.Layout.DeviceKeys != nil { // the new rows combine devices
		t.Entries = doubts.Set(nil).With(o, t.Entries.Changed(func(e *doubts.Entry) { e.Device = "" })...)
	}
	t.Layout = o.Layout
}

// Grid returns the ends of the table's windows.
func (t *Table) Grid() doubts.Grid {
	if t.Output == nil {
		return doubts.AnyTime{}
	}
	return t.Output
}

// Affected returns the ends of the rows that records with some event times can change.
func (t *Table) Affected(events windows.Span) windows.Span {
	if t.Output == nil {
		return events.Widen(0, t.Layout.Length)
	}
	return t.Output.Affected(events)
}

// set replaces the entries. It lets each begin with the end of a window, because cutting leaves parts between two ends.
func (t *Table) set(entries doubts.Set) {
	grid := t.Grid()
	t.Entries = doubts.Set(nil).With(grid, entries.Changed(func(e *doubts.Entry) {
		after := max(e.Ends.After, windows.MinTick)
		first := grid.NextEnd(after)
		if HasOtherEnds(e.Cause.Code) { // such rows can end at any time that a query can tell from the previous end
			first = min(first, after-after%windows.Millisecond+windows.Millisecond)
		}
		e.Ends.After = first - 1
	})...)
}

// HasOtherEnds reports whether the rows with a cause may be those of other windows than the present query has.
func HasOtherEnds(cause reasons.Code) bool {
	return slices.Contains([]reasons.Code{reasons.WindowsChanged, reasons.ZoneChanged, reasons.RepairAdded, reasons.KeptEarlier}, cause)
}

// WithSuccessors extends the entries for rows of other windows to the present windows that replace those rows.
func (t *Table) WithSuccessors(entries doubts.Set) doubts.Set {
	return entries.Changed(func(e *doubts.Entry) {
		if HasOtherEnds(e.Cause.Code) {
			e.Ends.Until = t.Grid().NextEnd(e.Ends.Last() - 1)
		}
	})
}

// Add puts some windows in doubt, whatever their present state. They keep their devices and ends.
func (t *Table) Add(where doubts.Set, cause reasons.Reason, now windows.Tick) {
	t.add(where, doubts.Doubt{State: StateOf(cause.Code), Cause: cause}, now)
}

func (t *Table) add(where doubts.Set, doubt doubts.Doubt, now windows.Tick) {
	added := where.Changed(func(e *doubts.Entry) {
		e.Doubt, e.Since = doubt, now
		if t.Layout.DeviceKeys == nil {
			e.Device = ""
		}
	})

	t.set(slices.Concat(t.Entries, added))
	t.fresh = t.fresh.With(t.Grid(), added...)
}

// StateOf returns the state that a cause gives to windows if no repair is due.
func StateOf(cause reasons.Code) doubts.State {
	if cause.LosesRows() || cause == reasons.MarkedRows {
		return doubts.Incomplete
	}
	return doubts.Outdated
}

// Reopen makes the accepted windows among some changed windows outdated, because no automatic repair writes them.
func (t *Table) Reopen(changed doubts.Set, now windows.Tick) {
	if accepted := t.Entries.Where(doubts.Entry.IsAccepted); len(accepted) > 0 {
		t.Add(changed.Common(accepted).OnGrid(t.Grid()), reasons.Reason{Code: reasons.InputChanged}, now)
	}
}

// Await makes the doubts about some windows pending, because a remedy computes them as soon as they have closed.
func (t *Table) Await(ends windows.Span, now windows.Tick) {
	if t.Output == nil {
		return
	}

	// The rows of other windows can end within the first window.
	ends.After = t.Output.Trim(windows.UpTo(ends.After)).Until
	awaited := t.Curable().Within(ends).Where(func(e doubts.Entry) bool { return e.State == doubts.Outdated })

	others := t.without(awaited)
	t.set(slices.Concat(others, awaited.Changed(func(e *doubts.Entry) { e.State, e.Obstacle, e.Since = doubts.Pending, reasons.Reason{}, now })))
}

// awaited returns the entries that [Table.Await] has made pending.
func (t *Table) awaited() doubts.Set {
	return t.Entries.Where(func(e doubts.Entry) bool { return e.IsOpen() && e.State == doubts.Pending })
}

// HoldsUpRemedy reports whether a remedy would skip some of the windows that await it, because they await a reread too.
func (t *Table) HoldsUpRemedy() bool { return len(t.awaited().Common(t.stale())) > 0 }

// EndWait makes the windows outdated again that still await a remedy, because none is due any more.
func (t *Table) EndWait() {
	if awaited := t.awaited(); len(awaited) > 0 {
		t.set(slices.Concat(t.without(awaited), awaited.Changed(func(e *doubts.Entry) { e.State = doubts.Outdated })))
	}
}

// Accept ends the warnings about the table's own windows, and about those that it has inherited. It returns the
// windows that it has accepted.
func (t *Table) Accept(inherited doubts.Set, now windows.Tick) doubts.Set {
	t.takeRewritten() // the owner agrees to those rows too

	open := slices.Concat(t.Entries.Where(doubts.Entry.IsOpen), inherited)
	return t.AcceptOnly(open, now)
}

// AcceptOnly accepts some of the table's entries, or parts of them.
func (t *Table) AcceptOnly(open doubts.Set, now windows.Tick) doubts.Set {
	// A repair can still complete a window that has not ended.
	accepted := open.Changed(func(e *doubts.Entry) {
		if e.State == doubts.Incomplete {
			e.Ends.Until = min(e.Ends.Until, now)
		}
	}).Where(func(e doubts.Entry) bool { return !e.Ends.IsEmpty() })

	left := t.without(accepted)

	accepted = accepted.Changed(func(e *doubts.Entry) {
		e.Doubt = doubts.Doubt{State: e.State, Cause: e.Cause, Accepted: true}
		e.Since = now
	})
	t.set(slices.Concat(left, accepted))
	return accepted
}

// without returns the entries without some of their parts. Other doubts about the same windows stay.
func (t *Table) without(parts doubts.Set) (left doubts.Set) {
	for _, e := range t.Entries {
		same := parts.Where(func(part doubts.Entry) bool { return part.Doubt == e.Doubt })
		left = append(left, doubts.Set{e}.Without(same)...)
	}
	return left
}

// Expirable reports whether the table has entries whose rows were written before a time.
func (t *Table) Expirable(before windows.Tick) bool {
	return slices.ContainsFunc(t.Entries, func(e doubts.Entry) bool { return e.Since < before && e.Ends.After < before && !isAcceptedLoss(e) })
}

func isAcceptedLoss(e doubts.Entry) bool { return e.Accepted && e.LacksRows() }

// Expire forgets the windows whose rows retention has deleted. Rows that were written before a time may be gone, and
// no row is left that ends before firstRow.
//
// Lost rows stay as accepted. A reader may keep its rows for longer, and its repair must not take the loss for a time
// without rows.
func (t *Table) Expire(before, firstRow windows.Tick) {
	gone := min(before, firstRow-1)
	expires := func(e doubts.Entry) bool { return e.Since < before } // otherwise a repair would write a row that is not about to expire

	lost := t.Entries.Where(expires).Where(doubts.Entry.LacksRows).Changed(func(e *doubts.Entry) {
		e.Ends.Until, e.Accepted = min(e.Ends.Until, gone), true
	})
	rest := t.Entries.Changed(func(e *doubts.Entry) {
		if expires(*e) {
			e.Ends.After = max(e.Ends.After, gone)
		}
	})
	t.set(slices.Concat(lost, rest))
}
