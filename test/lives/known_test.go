//go:build lives

package lives

import (
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// knownFault is a fault of the product that is not fixed yet. Its story is stories/NAME.txt, which must
// still fail. To remove an entry, fix the fault: the story then stays as a regression test.
type knownFault struct {
	name string

	// excuses reports whether the fault explains a finding. The condition must be as narrow as possible,
	// because it also hides any other fault that meets the condition.
	excuses func(l *life, f *finding) bool
}

// knownFaults lists special cases before general ones, because a finding counts for the first entry that
// excuses it.
func knownFaults() []knownFault {
	return []knownFault{
		// A reading does not remember its type.
		{"deleted-meter-keeps-wrong-scale", deletedMeterKeepsWrongScale},
		{"deleted-meter-does-not-warn", deletedMeterDoesNotWarn},

		// A table does not know that its rows are outdated.
		{"rows-await-a-reread", silent(rowsAwaitAReread)},
		{"rename-leaves-empty-rows", silent(renameLeavesEmptyRows)},
		{"old-field-name-freezes-rows", silent(oldFieldNameFreezesRows)},
		{"repair-before-reread-is-forgotten", silent(repairBeforeRereadIsForgotten)},
		{"recreation-drops-repairs", silent(recreationDropsRepairs)},
		{"recreated-row-stays-incomplete", recreatedRowStaysIncomplete},
		{"edited-query-mixes-rows", silent(editedQueryMixesRows)},
		{"change-beyond-repair-is-forgotten", silent(changeBeyondRepairIsForgotten)},
		{"kept-rows-lose-their-warning", silent(keptRowsLoseTheirWarning)},

		// Tags have no dates, and an erasure has no bounds.
		{"late-reading-undoes-present-twins", silent(lateReadingUndoesPresentTwins)},
		{"twins-have-no-past", twinsHaveNoPast},
		{"history-delete-freezes-all-sites", silent(historyDeleteFreezesAllSites)},

		// A backup has no results, and a table does not know what a restore or retention has taken.
		{"restore-loses-results", silent(restoreLosesResults)},
		{"long-outage-loses-rows", silent(longOutageLosesRows)},
		{"repair-keeps-restored-short-row", silent(repairKeepsRestoredShortRow)},
		{"restore-early-repair-ignored", silent(restoreEarlyRepairIgnored)},
		{"restore-refill-forgotten", silent(restoreRefillForgotten)},
		{"restored-chain-blames-all-devices", restoredChainBlamesAllDevices},
		{"restored-rows-stay-incomplete", restoredRowsStayIncomplete},
		{"backup-has-old-alarm-timers", backupHasOldAlarmTimers},

		// Warnings that nobody can act on.
		{"silence-is-a-remark", counterRemark("because of a gap")},
		{"counter-restart-is-a-remark", counterRemark("counted as a restart from zero")},
		{"waiting-edit-is-a-remark", waitingEditIsARemark},
		{"table-warns-of-its-beginning", tableWarnsOfItsBeginning},
	}
}

func (l *life) knownFaultOf(f *finding) string {
	for _, k := range knownFaults() {
		if k.excuses(l, f) {
			return k.name
		}
	}
	return ""
}

// wrongRow is what a condition knows about a row.
type wrongRow struct {
	model.Past
	got, want []model.Totals
	hasRested func(model.Span) bool
}

// silent limits a condition to wrong rows of which no query warns.
func silent(condition func(wrongRow) bool) func(*life, *finding) bool {
	return func(l *life, f *finding) bool {
		return f.Rule == honest && f.row != nil && condition(wrongRow{*f.row, f.got, f.want, l.hasRested})
	}
}

// isShort reports whether the row is missing, or lacks readings.
func (p wrongRow) isShort() bool {
	// A counter's first step can lack the reading of an earlier window.
	if len(p.got) == 1 && len(p.want) == 1 {
		return p.got[0].Count < p.want[0].Count || (p.Pipeline.Name == model.Used && p.got[0].Count == p.want[0].Count)
	}
	return len(p.got) == 0
}

// hasChanged reports whether the row's input or meaning has changed since its window began.
func (p wrongRow) hasChanged() bool {
	hasNewTwins := slices.ContainsFunc(p.Events(model.Repaired), func(e model.Event) bool { return e.Sites != nil })
	return hasNewTwins || len(p.Events(model.InputChanged, model.LateArrived, model.Edited)) > 0
}

// beganEarlier reports whether the window is older than a pipeline of its chain.
func (p wrongRow) beganEarlier() bool {
	from := p.Pipeline.Input(p.Window).From
	return from.Before(p.Tables[p.Pipeline.Name].Created) || from.Before(p.Tables[p.First().Pipeline.Name].Created)
}

// neededRepair reports whether the running pipeline alone may have left the row wrong.
func (p wrongRow) neededRepair() bool {
	return p.hasChanged() || p.beganEarlier() || len(p.Events(model.Recreated, model.Restored, model.InputLost)) > 0
}

// mayBePending reports whether the repair of a change may not have run by a time.
func (p wrongRow) mayBePending(change model.Event, at time.Time) bool {
	due := change.At
	if closed := model.WindowOf(change.Span.To, p.First().Pipeline.Window).To; closed.After(due) {
		due = closed
	}
	return p.Concerns(change.Device) && !p.hasRested(model.Span{From: due, To: at}) && at.Sub(due) < 2*longestWindow
}

// counterRemark excuses a remark about INCREASE in a faultless life. Remarks have no codes yet.
func counterRemark(phrase string) func(*life, *finding) bool {
	return func(_ *life, f *finding) bool {
		return f.Rule == quiet && f.Table == model.Used && strings.Contains(f.Text, phrase)
	}
}

// A reread skips the readings of a deleted device.
func deletedMeterKeepsWrongScale(l *life, f *finding) bool {
	isSkipped := func(r model.Reading) bool { return l.model.IsOrphan(r) && l.model.AwaitsReread(r) }
	reread, wasReread := l.model.Last(model.Reread)
	edit, _ := l.model.Last(model.TypeEdited)

	switch {
	case !wasReread || edit.IsAfter(reread):
		return false
	case f.reading != nil:
		return f.Rule == curable && isSkipped(*f.reading)
	case f.row != nil:
		return f.Rule == honest && slices.ContainsFunc(f.row.Readings(), isSkipped) && f.row.MayBeStale(f.got)
	default:
		isAboutReadings := f.Rule == quiet && strings.Contains(f.Text, "readOtherwise")
		return isAboutReadings && slices.ContainsFunc(l.model.Readings, isSkipped)
	}
}

// After a change of the type, only a query of devices warns.
func rowsAwaitAReread(p wrongRow) bool {
	return slices.ContainsFunc(p.Readings(), p.AwaitsReread) && p.MayBeStale(p.got)
}

// The window closed after the type had the new name, and before the pipeline had it. The reread changes none
// of those readings, so it causes no repair.
func renameLeavesEmptyRows(p wrongRow) bool {
	isEmpty := len(p.got) == 1 && !p.got[0].Sum.Valid
	isFollowedByReread := func(e model.Event) bool {
		reread, ok := p.Last(model.Reread)
		return ok && reread.IsAfter(e) && e.Before.Field != p.Pipelines[e.Table].Field
	}
	return isEmpty && slices.ContainsFunc(p.Unrepaired(model.Edited), isFollowedByReread)
}

// An edit corrects no closed window, and no query says so.
func editedQueryMixesRows(p wrongRow) bool {
	// A repair withdraws a row of the old size only when the new window around it has closed.
	around := model.WindowOf(p.Window.To, p.Pipeline.Window)
	awaitsClose := around != p.Window && time.Since(around.To) < restTime

	return (len(p.Unrepaired(model.Edited)) > 0 || awaitsClose) && p.MayBeStale(p.got)
}

// A late reading, an import, an undo, a reread or a recreation that reaches beyond the setting repair is reported
// only once.
func changeBeyondRepairIsForgotten(p wrongRow) bool {
	isOldInput := func(e model.Event) bool {
		return p.Concerns(e.Device) && e.At.Sub(e.Span.To) > p.First().Pipeline.Repair-time.Minute
	}
	isOldGap := func(e model.Event) bool {
		return e.Gap.Overlaps(p.Pipeline.Input(p.Window)) && e.At.Sub(p.Window.From) > p.Pipelines[e.Table].Repair
	}
	return slices.ContainsFunc(p.Unrepaired(model.InputChanged), isOldInput) || slices.ContainsFunc(p.Unrepaired(model.Recreated), isOldGap)
}

// A repair keeps a row whose input has partly expired. Only pipeline list says so, and not for long.
func keptRowsLoseTheirWarning(p wrongRow) bool {
	return p.neededRepair() && slices.ContainsFunc(p.Events(model.Repaired, model.InputChanged, model.Recreated), func(e model.Event) bool {
		return p.Concerns(e.Device) && (p.HadExpiredAt(e.At) || p.First().HadExpiredAt(e.At))
	})
}

// The next repair of a window goes back to the twins of that time.
func lateReadingUndoesPresentTwins(p wrongRow) bool {
	return slices.ContainsFunc(p.Events(model.Repaired), func(correction model.Event) bool {
		return correction.Sites != nil && slices.ContainsFunc(p.Events(model.Repaired, model.InputChanged), func(e model.Event) bool {
			isLater := e.IsAfter(correction) || (e.Kind == model.InputChanged && p.mayBePending(e, correction.At))
			return isLater && e.Sites == nil
		})
	})
}

// A repair keeps a row if one of its readings has another name for the field, which no reread can change. It also
// keeps the rows between two such readings.
func oldFieldNameFreezesRows(p wrongRow) bool {
	var fromBefore, fromAfter bool
	for _, r := range p.Hub.Readings {
		if p.Concerns(r.Device) && r.Stored.Energy.Valid && r.Stored.Field != p.First().Pipeline.Field {
			fromBefore = fromBefore || !r.Stored.Time.After(p.Window.To)
			fromAfter = fromAfter || r.Stored.Time.After(p.Window.From)
		}
	}
	return p.First().Pipeline.ReadsField() && fromBefore && fromAfter
}

// Deleting a pipeline drops its pending repairs, and a new pipeline misses the late readings from between.
func recreationDropsRepairs(p wrongRow) bool {
	return slices.ContainsFunc(p.Unrepaired(model.Recreated), func(recreation model.Event) bool {
		return slices.ContainsFunc(p.Events(model.InputChanged, model.Recreated), func(change model.Event) bool {
			isRelevant := change.Kind == model.InputChanged || change.Gap.Overlaps(p.Pipeline.Input(p.Window))
			return isRelevant && recreation.IsAfter(change) && p.mayBePending(change, recreation.Gap.From)
		})
	})
}

// After an erasure, no repair writes an earlier row that combines devices, or an earlier row of that device, even
// for readings that came afterwards.
func historyDeleteFreezesAllSites(p wrongRow) bool {
	hasErased := slices.ContainsFunc(p.Readings(), func(r model.Reading) bool { return r.Erased })
	isFrozen := slices.ContainsFunc(p.Events(model.Erased), func(e model.Event) bool { return p.Concerns(e.Device) })
	return isFrozen && (hasErased || p.neededRepair())
}

// A restored hub has empty tables, and no query says so.
func restoreLosesResults(p wrongRow) bool {
	return len(p.Unrepaired(model.Restored)) > 0 && p.isShort()
}

// A repair writes no row for a window that overlaps the gap of a restore, however short the gap is.
func repairKeepsRestoredShortRow(p wrongRow) bool {
	return (p.isShort() || p.hasChanged()) && slices.ContainsFunc(p.Events(model.Restored), func(e model.Event) bool { return e.Gap.Overlaps(p.Pipeline.Input(p.Window)) })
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

// A gap may have had late readings for the windows before it, so their repaired rows are incomplete. The
// warning advises another repair, and the owner cannot accept the rows.
func restoredRowsStayIncomplete(_ *life, f *finding) bool {
	hasGap := func(e model.Event) bool { return !e.Gap.IsEmpty() }
	return f.Rule == curable && f.row != nil && f.isRight() && slices.ContainsFunc(f.row.Events(model.Restored), hasGap)
}

// If retention has taken unread input, the rows that it would have made or corrected are missing or stay short.
func longOutageLosesRows(p wrongRow) bool {
	return slices.ContainsFunc(p.Events(model.InputLost), func(loss model.Event) bool {
		wasPending := func(change model.Event) bool { return loss.IsAfter(change) && p.mayBePending(change, loss.Gap.From) }
		return loss.Gap.Overlaps(p.Pipeline.Input(p.Window)) || slices.ContainsFunc(p.Events(model.InputChanged), wasPending)
	})
}

// Until the next reread, not even a query of devices warns about the readings of a deleted device.
func deletedMeterDoesNotWarn(l *life, f *finding) bool {
	return f.Rule == honest && f.reading != nil && l.model.IsOrphan(*f.reading) && l.model.AwaitsReread(*f.reading)
}

// A requested repair skips a row whose readings still have the old name of a field. After the reread, the
// automatic repair does not finish what was requested.
func repairBeforeRereadIsForgotten(p wrongRow) bool {
	return slices.ContainsFunc(p.Unrepaired(model.InputChanged), func(reread model.Event) bool {
		return reread.Renamed && p.Concerns(reread.Device) && slices.ContainsFunc(p.Events(model.Repaired), reread.IsAfter)
	})
}

// The hub keeps earlier twins only while a pipeline reads them, and not for as long as the readings. So a new pipeline
// by site cannot be filled, and a late repair keeps its rows.
func twinsHaveNoPast(l *life, f *finding) bool {
	if f.Table != model.Sites {
		return false
	}
	if f.row == nil {
		wasDeleted := !l.model.Tables[model.Sites].Deleted.IsZero()
		return f.Rule == quiet && wasDeleted && strings.Contains(f.Text, "older than the twin history")
	}

	p := wrongRow{Past: *f.row}
	wasDeleted := func(e model.Event) bool {
		return e.Gap.Overlaps(p.Window) || p.hasChanged() || len(p.Events(model.Restored)) > 0
	}
	if f.Rule == honest && (p.beganEarlier() || slices.ContainsFunc(p.Events(model.Recreated), wasDeleted)) {
		return true
	}

	// The present twin cannot stand in for the lost version of a device that has been moved or deleted.
	hasOtherTwin := func(r model.Reading) bool { return p.IsOrphan(r) || len(p.Devices[r.Device].Moves) > 1 }
	isTooLate := func(e model.Event) bool { return e.At.Sub(p.Window.From) > 2*p.Retention }
	lacksVersions := len(p.Events(model.Restored)) > 0 || slices.ContainsFunc(p.Events(model.Repaired), isTooLate)
	return f.Rule == honest && p.neededRepair() && lacksVersions && slices.ContainsFunc(p.Readings(), hasOtherTwin)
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

// A query of a table that is empty, or whose old rows have expired, warns that the range begins too early.
// Honest has already shown that no row of the range is missing.
func tableWarnsOfItsBeginning(_ *life, f *finding) bool {
	return f.Rule == quiet && f.Table != readingsTable && strings.Contains(f.Text, "says: beginsLater")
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

// A recreated pipeline marks the row whose HOLD reaches into the time without the pipeline. The mark can outlast
// the advised repair, although the history has all readings.
func recreatedRowStaysIncomplete(_ *life, f *finding) bool {
	if f.Rule != curable || f.Table != model.Used || !f.isRight() {
		return false
	}
	return slices.ContainsFunc(f.row.Events(model.Recreated), func(e model.Event) bool {
		return e.Gap.Overlaps(f.row.Pipeline.Input(f.row.Window))
	})
}

// On a hub whose log has expired while the devices were silent, an edit waits for the end of the window, and blames
// retention.
func waitingEditIsARemark(l *life, f *finding) bool {
	edit, wasEdited := l.model.Last(model.Edited)
	isRecent := wasEdited && time.Since(edit.At) < 2*longestWindow
	return f.Rule == quiet && isRecent && strings.Contains(f.Text, "the change takes over at")
}
