//go:build lives

package lives

import (
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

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
		return !f.isRight() && slices.ContainsFunc(f.row.Readings(), isSkipped) && f.row.MayBeStale(f.got)
	default:
		isAboutReadings := f.Rule == quiet && strings.Contains(f.Text, "readOtherwise")
		return isAboutReadings && slices.ContainsFunc(l.model.Readings, isSkipped)
	}
}

// Until the next reread, the hub does not know that the readings of a deleted device are stale.
func deletedMeterDoesNotWarn(l *life, f *finding) bool {
	isMissed := func(r model.Reading) bool { return l.model.IsOrphan(r) && l.model.AwaitsReread(r) }
	switch {
	case f.Rule != honest:
		return false
	case f.row != nil:
		return slices.ContainsFunc(f.row.Readings(), isMissed) && f.row.MayBeStale(f.got)
	}
	return f.reading != nil && isMissed(*f.reading)
}

// The next repair of a window goes back to the twins of that time.
func lateReadingUndoesPresentTwins(p wrongRow) bool {
	return slices.ContainsFunc(p.Events(model.Repaired), func(correction model.Event) bool {
		return correction.Sites != nil && slices.ContainsFunc(p.Events(model.Repaired, model.Remedied, model.InputChanged, model.TypeEdited), func(e model.Event) bool {
			isLater := e.IsAfter(correction) || (e.Kind == model.InputChanged && p.mayBePending(e, correction.At))
			return isLater && e.Sites == nil
		})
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

	if f.Rule != curable { // the table knows which rows it has kept
		return false
	}

	p := wrongRow{Past: *f.row}
	if p.beganEarlier() || len(p.Events(model.Recreated)) > 0 {
		return true
	}

	// The present twin cannot stand in for the lost version of a device that has been moved or deleted.
	hasOtherTwin := func(r model.Reading) bool { return p.IsOrphan(r) || len(p.Devices[r.Device].Moves) > 1 }
	isTooLate := func(e model.Event) bool { return e.At.Sub(p.Window.From) > 2*p.Retention }
	repairs := slices.Concat(p.Events(model.Repaired), p.Events(model.Remedied))
	lacksVersions := len(p.Events(model.Restored)) > 0 || slices.ContainsFunc(repairs, isTooLate)
	return p.neededRepair() && lacksVersions && slices.ContainsFunc(p.Readings(), hasOtherTwin)
}

// An imported reading that is older than the twin history gets the tags of its import, and not those of its time.
func oldImportGetsPresentTags(p wrongRow) bool {
	return p.Pipeline.Name == model.Sites && slices.ContainsFunc(p.Readings(), func(r model.Reading) bool {
		isOlder := r.Import != "" && r.Measured.Before(p.Tables[model.Sites].Created)
		device, exists := p.Devices[r.Device]
		return isOlder && exists && device.SiteAt(r.Delivered) != r.Site
	})
}

// An erasure counts as the loss of all earlier readings of its device. So no repair completes an earlier row of that
// device, or one that combines devices, even if the row has had none of those readings.
func historyDeleteFreezesAllSites(_ *life, f *finding) bool {
	if f.Rule != curable || f.row == nil {
		return false
	}

	// A lost reading may have been stamped this far ahead of its arrival.
	const early = 5 * time.Minute
	return slices.ContainsFunc(f.row.Hub.Events, func(e model.Event) bool {
		return e.Kind == model.Erased && f.row.Concerns(e.Device) && f.row.Pipeline.Input(f.row.Window).From.Before(e.At.Add(early))
	})
}
