package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// importReaders returns the pipelines whose rows an import corrects.
func importReaders(p *hub.Parts) ([]catalog.Repairable, error) {
	all, err := p.Actors.Catalog.Repairables()
	return slices.DeleteFunc(all, func(r catalog.Repairable) bool {
		return r.Repair == 0 || !slices.Contains(r.Sources, history.Devices)
	}), err
}

// announceImport implements [recorder.Options.Announce].
func (k *keeper) announceImport(ctx context.Context, imported int64, spans []recorder.DeviceSpan) error {
	shared := k.p.Actors.SharedSettings()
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
	return appendMarks(ctx, k.p, imported, spans)
}

// appendMarks starts the repairs for readings that were added or changed at a time.
func appendMarks(ctx context.Context, p *hub.Parts, at int64, spans []recorder.DeviceSpan) error {
	readers, err := importReaders(p)
	if err != nil {
		return err
	}
	for i := range readers {
		if err := p.Actors.Catalog.AppendMarks(ctx, marksOf(&readers[i], at, spans)); err != nil {
			return err
		}
	}
	return nil
}

// marksOf returns the marks for those readings of an import that are within a pipeline's setting repair.
func marksOf(r *catalog.Repairable, imported int64, spans []recorder.DeviceSpan) (list []marks.Mark) {
	oldest := windows.TickOfMillis(imported) - r.Repair
	for _, s := range spans {
		m := marks.Mark{Pipeline: r.Name, Events: s.Common(windows.Since(oldest))}
		if r.OwnTime { // only the query knows the event times
			m.Events = windows.Between(oldest, s.Last()+r.Early)
		}
		if r.Plan.PerDevice {
			m.Device = s.Device
		}
		if !m.Events.IsEmpty() {
			list = append(list, m)
		}
	}
	return slices.Compact(list)
}

// Warnings implements editapi.Editor.
func (e editor) Warnings(oldest, now time.Time) (list []string) {
	readers, _ := importReaders(e.p) // the import has reported the error
	for i := range readers {
		r := &readers[i]
		if repair := r.Repair.Duration(); now.Sub(oldest) > repair {
			list = append(list, fmt.Sprintf("some readings are too old to correct the rows of pipeline %s, whose setting repair is %s; to correct those rows, run 'gemello pipeline repair %[1]s --from %[3]s'",
				r.Name, duration.Format(repair), oldest.UTC().Format(time.RFC3339)))
		}
	}
	return list
}
