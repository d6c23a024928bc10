package history

import (
	"context"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// importReaders returns the pipelines whose rows an import corrects.
func importReaders(p *hub.Parts) ([]catalog.Repairable, error) {
	all, err := p.Actors.Catalog.Repairables()
	return slices.DeleteFunc(all, func(r catalog.Repairable) bool {
		return r.Repair == 0 || !slices.Contains(r.Sources, history.Devices)
	}), err
}

// announceImport implements [recorder.Options.Announce].
func (k *keeper) announceImport(ctx context.Context, request string, imported int64, spans []recorder.DeviceSpan) error {
	if err := markImport(ctx, k.p, imported, spans); err != nil {
		return err
	}
	return k.changes.End(ctx, corrections.Change{ID: request})
}

// markImport starts the repairs for the readings that an import has added or removed at a time.
func markImport(ctx context.Context, p *hub.Parts, imported int64, spans []recorder.DeviceSpan) error {
	shared := p.Actors.SharedSettings()
	if err := shared.CatchUp(ctx); err != nil {
		return err
	}
	err := witness.Store{Settings: shared}.Change(ctx, history.Devices, func(f *witness.Facts) {
		for _, s := range spans {
			f.Imported.Extend(s.Span)
		}
	})
	if err != nil {
		return err
	}
	return appendMarks(ctx, p, imported, spans)
}

func spansOf(im *corrections.Import) (spans []recorder.DeviceSpan) {
	for _, id := range slices.Sorted(maps.Keys(im.Readings)) {
		spans = append(spans, recorder.DeviceSpan{Device: id, Span: im.Readings[id].Span()})
	}
	return spans
}

// appendMarks starts the repairs for readings that were added or changed at a time.
func appendMarks(ctx context.Context, p *hub.Parts, at int64, spans []recorder.DeviceSpan) error {
	readers, err := importReaders(p)
	if err != nil {
		return err
	}

	var list []marks.Mark
	for i := range readers {
		list = append(list, marksOf(&readers[i], at, spans)...)
	}
	return publishMarks(ctx, p, list)
}

// marksOf returns the marks for some readings that were added or changed at a time. Those that are older than the
// pipeline's setting repair only put their rows in doubt.
func marksOf(r *catalog.Repairable, at int64, spans []recorder.DeviceSpan) (list []marks.Mark) {
	oldest := windows.TickOfMillis(at) - r.Repair
	for _, s := range spans {
		recent := markOf(r, s)
		recent.Events = s.Common(windows.Since(oldest))
		if r.OwnTime { // only the query knows the event times
			recent.Events = windows.Between(oldest, s.Last()+r.Early)
		}

		older := markOf(r, s)
		older.Events = s.Common(windows.UpTo(oldest - 1))
		older.Cause = reasons.BeyondRepair

		list = append(list, recent, older)
	}
	return slices.Compact(slices.DeleteFunc(list, func(m marks.Mark) bool { return m.Events.IsEmpty() }))
}

func markOf(r *catalog.Repairable, s recorder.DeviceSpan) marks.Mark {
	m := marks.Mark{Pipeline: r.Name, Events: s.Span}
	if r.Plan.PerDevice {
		m.Device = s.Device
	}
	return m
}
