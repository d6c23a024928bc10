package grouprows

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// Doubts returns what the group may know of the doubtful windows of its topic: those of its own devices, and those
// whose cause concerns the whole table.
func (r *Rule) Doubts(all doubts.Table) doubts.Table {
	own := all
	own.Remarks = nil // they are about rows without windows
	own.Writers = slices.Clone(all.Writers)

	for i := range own.Writers {
		w := &own.Writers[i]
		w.Entries = w.Entries.Changed(func(e *doubts.Entry) { r.limit(e, &w.Layout) })
		w.Entries = w.Entries.Where(func(e doubts.Entry) bool { return !e.Ends.IsEmpty() })
		slices.SortStableFunc(w.Entries, func(a, b doubts.Entry) int { return cmp.Compare(a.Ends.After, b.Ends.After) })
	}
	return own
}

// limit leaves an entry only the windows and reasons that the group may know.
func (r *Rule) limit(e *doubts.Entry, table *doubts.Layout) {
	if firstStart, isMember := r.devices[e.Device]; isMember {
		if firstStart > windows.MinTick { // earlier windows are those of a deleted device
			shortest := table.Length * 9 / 10 // as February is among the months
			e.Ends = e.Ends.Common(windows.Since(firstStart + shortest))
		}
		return
	}

	if !concernsAll(e.Obstacle.Code) { // a repair may have met it in another group's rows
		e.Obstacle = reasons.Reason{}
	}

	if !isForAll(e, table) {
		e.Ends = windows.Span{}
	}
}

// isForAll reports whether every group may know an entry that names none of its devices.
func isForAll(e *doubts.Entry, table *doubts.Layout) bool {
	switch {
	case e.Device != "": // of another group
		return false
	case table.DeviceKeys != nil: // such a table names the devices unless they are too many
		return true
	case e.Cause.Code == reasons.MarkedRows: // an obstacle says which input the rows lack
		return e.Obstacle.Code != ""
	}
	return concernsAll(e.Cause.Code)
}

// concernsAll reports whether a reason is an event of the pipeline or the hub. Any other reason comes from the
// readings of some devices, which may be another group's even if the entry does not name them.
func concernsAll(code reasons.Code) bool {
	switch code {
	case reasons.QueryChanged, reasons.WindowsChanged, reasons.ReferenceChanged, reasons.RepairAdded, reasons.Recreated, reasons.CountedTwice:
		return true // the pipeline has changed
	case reasons.MeaningCorrected, reasons.ZoneChanged, reasons.OpenAtUpgrade:
		return true // the hub was upgraded
	case reasons.FormerTwins:
		return true // the owner has replaced the twins of all devices
	case reasons.LostFromLog, reasons.LostToExpiry, reasons.LostToSizeLimit, reasons.LostInGap, reasons.LostFile,
		reasons.LostWithTopic, reasons.LostToRestore, reasons.LostToSetback:
		return true // the records of a whole period are gone
	}
	return code.LosesRows()
}

// DropWarnings removes the warnings that a snapshot's reader may have derived from the rows of other groups. Those
// that stay are about the whole topic.
func DropWarnings(s *history.Snapshot) {
	aboutAll := []string{history.BeginsLater, history.Gap, history.OpenRows}
	s.Warnings = slices.DeleteFunc(s.Warnings, func(w warning.Coded) bool { return !slices.Contains(aboutAll, w.Code) })
	s.Findings = nil
}
