package tables

import (
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// maxRewrittenDevices keeps the entries for rewritten rows from filling the set, which would make all entries coarser.
const maxRewrittenDevices = doubts.MaxEntries / 16

// noteRewritten adds entries for the written rows whose windows are still accepted. The owner has agreed to the
// earlier rows, so the new rows must inherit the doubts about their source again.
func (t *Table) noteRewritten(written doubts.Set, now windows.Tick) {
	if t.Output != nil && t.Output.ReadsOnlyDevices() { // such a table inherits nothing
		return
	}

	rows := written.Common(t.Entries.Where(doubts.Entry.IsAccepted))
	hasManyDevices := len(rows.Devices()) > maxRewrittenDevices

	t.set(slices.Concat(t.Entries, rows.Changed(func(e *doubts.Entry) {
		e.Doubt = doubts.Doubt{State: doubts.Outdated, Cause: reasons.Reason{Code: reasons.Rewritten}, Accepted: true}
		e.Since = now
		if hasManyDevices || t.Layout.DeviceKeys == nil {
			e.Device = ""
		}
	})))
}

// takeRewritten removes the entries of [Table.noteRewritten], and returns them.
func (t *Table) takeRewritten() doubts.Set {
	rewritten := t.Entries.Where(doubts.Entry.IsRewritten)
	t.Entries = t.Entries.Where(func(e doubts.Entry) bool { return !e.IsRewritten() })
	return rewritten
}
