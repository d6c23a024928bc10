//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// A restored hub has empty tables, and no query says so.
func restoreLosesResults(p wrongRow) bool {
	return len(p.Unrepaired(model.Restored)) > 0 && p.isShort()
}

// If retention has taken unread input, the rows that it would have made or corrected are missing or stay short.
func longOutageLosesRows(p wrongRow) bool {
	return slices.ContainsFunc(p.Events(model.InputLost), func(loss model.Event) bool {
		wasPending := func(change model.Event) bool { return loss.IsAfter(change) && p.mayBePending(change, loss.Gap.From) }
		return loss.Gap.Overlaps(p.Pipeline.Input(p.Window)) || slices.ContainsFunc(p.Events(model.InputChanged), wasPending)
	})
}

// A row that was repaired after the start of a later gap may have counted late readings from that gap. So the next
// repair keeps the row, and only pipeline list says so.
func laterGapFreezesRepairedRows(p wrongRow) bool {
	causes := slices.DeleteFunc(p.Events(model.InputChanged, model.Repaired), func(e model.Event) bool { return !p.Concerns(e.Device) })

	return len(p.got) == 1 && slices.ContainsFunc(p.Hub.Events, func(loss model.Event) bool {
		if loss.Kind != model.InputLost || loss.Gap.From.Before(p.Window.To) {
			return false
		}

		first := slices.IndexFunc(causes, func(e model.Event) bool { return e.At.After(loss.Gap.From) })
		return first >= 0 && causes[len(causes)-1].At.After(causes[first].At)
	})
}

// A repair writes no row for a window that overlaps the gap of a restore, however short the gap is. Up to the
// gap, it does not replace the rows of another window size.
func repairKeepsRestoredShortRow(p wrongRow) bool {
	// A lost reading may have been stamped this far ahead of its arrival, so the hub's gap ends later.
	const early = 5 * time.Minute

	isKept := func(restore model.Event) bool {
		hadOtherSize := func(e model.Event) bool {
			return e.Before.Window != p.Pipelines[e.Table].Window && p.Window.From.Before(restore.At.Add(e.Before.Window))
		}
		hasGap := restore.Kind == model.Restored && !restore.Gap.IsEmpty()
		gap := model.Span{From: restore.Gap.From, To: restore.Gap.To.Add(early)}
		return hasGap && (gap.Overlaps(p.Pipeline.Input(p.Window)) || slices.ContainsFunc(p.Events(model.Edited), hadOtherSize))
	}
	return (p.isShort() || p.hasChanged()) && slices.ContainsFunc(p.Hub.Events, isKept)
}

// If no pipeline has repair, the hub dates a restore's loss when it notices the loss. A repair of the writer
// before that moment does not count for the reader.
func restoreEarlyRepairIgnored(p wrongRow) bool {
	writer, isReader := p.Writer()
	restore, wasRestored := p.Last(model.Restored)
	if !isReader || !wasRestored || p.Pipeline.Repair > 0 || writer.Pipeline.Repair > 0 {
		return false
	}

	return !slices.ContainsFunc(writer.Events(model.Repaired), func(e model.Event) bool {
		return p.hasRested(model.Span{From: restore.At, To: e.At}) && p.IsRepairedAfter(e)
	}) && len(p.Events(model.Restored)) > 0
}

// The proof that a writer was refilled after a restore is among its last ten requests, and ends with the pipeline.
// Without the proof, the reader's rows from before the restore never change again.
func restoreRefillForgotten(p wrongRow) bool {
	const remembered = 10

	restores := p.Events(model.Restored)
	if p.Pipeline.Writer() == "" || len(restores) == 0 {
		return false
	}

	requests := 0
	for _, e := range p.Hub.Events {
		if e.Table != p.Pipeline.Writer() || !e.IsAfter(restores[len(restores)-1]) {
			continue
		}
		if e.Kind == model.Repaired {
			requests++
		}
		if e.Kind == model.Recreated || requests > remembered {
			return true
		}
	}
	return false
}

// If the refill of a restored writer keeps the rows of one device, the reader's rows of all devices stay missing
// or incomplete.
func restoredChainBlamesAllDevices(_ *life, f *finding) bool {
	if f.row == nil || f.row.Pipeline.Writer() == "" || len(f.row.Events(model.Restored)) == 0 {
		return false
	}

	hasOldName := func(r model.Reading) bool {
		return f.row.Window.Has(r.Stored.Time) && r.Stored.Field != f.row.First().Pipeline.Field
	}
	return len(f.row.Events(model.Erased)) > 0 || slices.ContainsFunc(f.row.Hub.Readings, hasOldName)
}

// After two restores, the repairs of a chain can leave the reader without its rows from before the second one.
// That depends on a race, and shows in about one run of three.
func secondRestoreEmptiesChain(p wrongRow) bool {
	restores := 0
	for _, e := range p.Hub.Events {
		if e.Kind == model.Restored {
			restores++
		}
	}
	return p.Pipeline.Writer() != "" && len(p.got) == 0 && restores > 1 && len(p.Events(model.Restored)) > 0
}

// A gap may have had late readings for the windows before it, so their repaired rows are incomplete. The
// warning advises another repair, and the owner cannot accept the rows.
func restoredRowsStayIncomplete(_ *life, f *finding) bool {
	hasGap := func(e model.Event) bool { return !e.Gap.IsEmpty() }
	return f.Rule == curable && f.row != nil && f.isRight() && slices.ContainsFunc(f.row.Events(model.Restored), hasGap)
}

// A backup has the timers of a rule with --for as they were some seconds earlier. So a restored hub misses an alarm,
// or raises one that a later message has cancelled.
func backupHasOldAlarmTimers(l *life, f *finding) bool {
	if f.device == "" || l.model.Rule.Hold == 0 {
		return false
	}

	return slices.ContainsFunc(l.model.Events, func(e model.Event) bool {
		justBefore := model.Span{From: e.BackedUp.Add(-30 * time.Second), To: e.BackedUp}
		return slices.ContainsFunc(l.model.Readings, func(r model.Reading) bool { return r.Device == f.device && justBefore.Has(r.Delivered) })
	})
}
