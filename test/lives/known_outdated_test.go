//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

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

// A repair keeps a row if one of its readings has another name for the field, which no reread can change. It also
// keeps the rows between two such readings. A row of an earlier window size stays with the kept window around it.
func oldFieldNameFreezesRows(p wrongRow) bool {
	around := model.WindowOf(p.Window.To, p.Pipeline.Window)
	window := p.Window
	if around.From.Before(window.From) || around.To.After(window.To) {
		window = around
	}

	var fromBefore, fromAfter bool
	for _, r := range p.Hub.Readings {
		if p.Concerns(r.Device) && r.Stored.Energy.Valid && r.Stored.Field != p.First().Pipeline.Field {
			fromBefore = fromBefore || !r.Stored.Time.After(window.To)
			fromAfter = fromAfter || r.Stored.Time.After(window.From)
		}
	}
	return p.First().Pipeline.ReadsField() && fromBefore && fromAfter
}

// A requested repair skips a row whose readings still have the old name of a field. After the reread, the
// automatic repair does not finish what was requested.
func repairBeforeRereadIsForgotten(p wrongRow) bool {
	return slices.ContainsFunc(p.Unrepaired(model.InputChanged), func(reread model.Event) bool {
		return reread.Renamed && p.Concerns(reread.Device) && slices.ContainsFunc(p.Events(model.Repaired), reread.IsAfter)
	})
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

// A recreated pipeline marks the rows that reach into the time without the pipeline. If another device has been
// erased, the advised repair leaves the mark, although the history has all readings of the row.
func recreatedRowStaysIncomplete(_ *life, f *finding) bool {
	if f.Rule != curable || f.row == nil || !f.isRight() || len(f.row.Events(model.Erased)) == 0 {
		return false
	}
	return slices.ContainsFunc(f.row.Events(model.Recreated), func(e model.Event) bool {
		return e.Gap.Overlaps(f.row.Pipeline.Input(f.row.Window))
	})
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

// The window of a chain's reader that was open when the reader was deleted can stay missing or short after the reader
// is created again.
func recreatedReaderLacksRows(p wrongRow) bool {
	return p.Pipeline.Writer() != "" && p.isShort() && slices.ContainsFunc(p.Unrepaired(model.Recreated), func(e model.Event) bool {
		return e.Table == p.Pipeline.Name && p.Window.Has(e.Gap.From)
	})
}

// A repair keeps a row whose input has partly expired. Only pipeline list says so, and not for long.
func keptRowsLoseTheirWarning(p wrongRow) bool {
	return p.neededRepair() && slices.ContainsFunc(p.Events(model.Repaired, model.InputChanged, model.Recreated), func(e model.Event) bool {
		return p.Concerns(e.Device) && (p.HadExpiredAt(e.At) || p.First().HadExpiredAt(e.At))
	})
}
