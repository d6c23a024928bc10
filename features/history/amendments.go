package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// newAmendments returns the service that changes the past. k is nil on a node without a history.
func newAmendments(p *hub.Parts, needs Needs, past pastsql.Service, rewriting *rewriter, k *keeper) *amend.Service {
	o := amend.Options{
		Store: rewriting.corrections, Deleted: rewriting.deletions, Reader: rewriting.Reader, Fleet: p.Actors.Registry, Types: needs.Types,
		IsAlone: p.OtherNodes == nil, Trouble: p.Trouble,
		Mark: func(ctx context.Context, c corrections.Change, timesIn amend.TimesIn) error {
			return markChange(ctx, p, c, timesIn)
		},
		Advice: func(c corrections.Change) []string { return adviceOn(p, c) },
		Keeps: func(ctx context.Context) (time.Duration, error) {
			kept, err := past.Keeps(ctx, history.Devices)
			return kept.Longest(), err
		},
		Imported: func() windows.Span {
			facts, _ := rewriting.Facts.Known(history.Devices) // queries report the error
			return facts.Imported.Span()
		},
		Stamp: func() time.Time {
			_, stamp := p.Log.Now()
			return stamp
		},
		Now: past.Now, Logger: p.Logger, Registerer: p.Registerer,
	}

	if k != nil {
		o.Recorder, o.File = k, rewriting.fileCorrections
	}
	return amend.New(o)
}

// fileCorrections implements [amend.Options.File].
func (w *rewriter) fileCorrections(ctx context.Context, devices []string, arrived windows.Span) error {
	set, err := w.corrections.Known()
	if err != nil {
		return err
	}

	// Any other row may have a correction of which a restore has lost the record. No repair would follow its end.
	unfiled := set.Unfiled(devices, arrived)
	return w.Refile(ctx, devices, arrived, func(row *history.Row, _ int64) ([]byte, error) {
		if !unfiled[string(row.Key)].HasMillis(row.Time) {
			return row.Readings, nil
		}
		return w.applyListed(row)
	})
}

// Corrected implements [pastsql.Rewriter]. It keeps a correction of which a restore has lost the record.
func (w *rewriter) Corrected(row *history.Row) ([]byte, error) {
	set, err := w.corrections.Known()
	if err != nil {
		return nil, err
	}

	readings, err := set.Apply(row)
	if endsCorrection := device.Readings(row.Readings).IsCorrected() && !readings.IsCorrected(); !endsCorrection || err != nil {
		return readings, err
	}

	id := string(row.Key)
	if mayBeUndone := set.Unfiled([]string{id}, windows.AllTime())[id].HasMillis(row.Time); mayBeUndone {
		return readings, nil
	}
	return row.Readings, nil
}

// applyListed gives a row exactly the corrections that the hub lists.
func (w *rewriter) applyListed(row *history.Row) ([]byte, error) {
	set, err := w.corrections.Known()
	if err != nil {
		return nil, err
	}
	return set.Apply(row)
}

// markChange implements [amend.Options.Mark].
func markChange(ctx context.Context, p *hub.Parts, c corrections.Change, timesIn amend.TimesIn) error {
	if c.Import != nil {
		return markImport(ctx, p, c.Time, spansOf(c.Import))
	}

	shared := p.Actors.SharedSettings()
	if err := shared.CatchUpShared(ctx); err != nil {
		return err
	}

	// A backfill reads the log, which has none of this.
	changed := c.Period.Span().Common(windows.UpTo(windows.TickOfMillis(c.Time)))
	if c.Correction != nil {
		changed = c.Correction.Arrived.Span().Join(c.Correction.Measured.Span())
	}

	facts := witness.Store{Settings: shared}
	if err := facts.Change(ctx, history.Devices, func(f *witness.Facts) { f.Rewritten.Extend(changed) }); err != nil {
		return err
	}

	readers, err := importReaders(p)
	var list []marks.Mark
	for i := range readers {
		list = append(list, marksOfChange(&readers[i], c, timesIn)...)
	}

	return cmp.Or(err, publishMarks(ctx, p, list))
}

// marksOfChange returns the marks by which a pipeline follows a change.
func marksOfChange(r *catalog.Repairable, c corrections.Change, timesIn amend.TimesIn) []marks.Mark {
	switch {
	case c.IsErasure(): // the rows that have counted the device stay as they are
		return nil
	case c.Import != nil:
		return marksOf(r, c.Time, spansOf(c.Import))
	}

	exact := *r
	exact.OwnTime = false // eventsOf has allowed for that

	changed, isGuess := eventsOf(r, c, timesIn)

	var spans []recorder.DeviceSpan
	for _, events := range changed {
		spans = append(spans, recorder.DeviceSpan{Device: c.Device, Span: events})
	}

	// If only the query knows the event times, they may be older than the setting repair although the reading is not.
	if chosen := c.Correction; isGuess {
		first := windows.TickOfMillis(min(chosen.Arrived.From, chosen.Measured.From))
		if first >= windows.TickOfMillis(c.Time)-r.Repair {
			exact.Repair += max(r.Repair, r.Late)
		}
	}

	list := marksOf(&exact, c.Time, spans)
	for i := range list {
		if list[i].Cause != "" {
			list[i].Cause = reasons.OldCorrection
		}
	}
	return list
}

// eventsOf returns the event times at which a change can affect a pipeline's rows. It reports whether it has had to
// include all times that a late reading can have. timesIn may be nil.
func eventsOf(r *catalog.Repairable, c corrections.Change, timesIn amend.TimesIn) (events []windows.Span, isGuess bool) {
	if c.Correction == nil {
		if slices.ContainsFunc(c.Tags, r.Plan.ReadsTag) {
			events = append(events, c.Period.Span())
		}
		return events, false
	}

	// The corrected fields do not narrow this, because a reread may have renamed them, and a value can bring a voided
	// reading back.
	chosen := c.Correction
	for _, leaf := range r.Plan.Leaves() {
		switch {
		case !leaf.FromDevices:
		case leaf.Timestamp == nil:
			events = append(events, chosen.Arrived.Span())
		case leaf.TimedByMeasurement():
			events = append(events, chosen.Measured.Span())
		default:
			times, isKnown := ownTimesOf(r, leaf, chosen, timesIn)
			events, isGuess = append(events, times...), isGuess || !isKnown
		}
	}
	return events, isGuess
}

// ownTimesOf returns the event times that a leaf with its own TIMESTAMP BY can have given to the readings of a
// correction. It reports false if only the query knows them.
func ownTimesOf(r *catalog.Repairable, leaf *sql.Query, c *corrections.Correction, timesIn amend.TimesIn) (times windows.Spans, isKnown bool) {
	arrived := c.Arrived.Span()
	if readsMember := leaf.TimeColumn != "" && r.Format == pipeline.JSON; readsMember && timesIn != nil {
		times, isKnown = timesIn(leaf.TimeColumn)
	}
	if !isKnown {
		return windows.SpansOf(arrived.Join(c.Measured.Span()).Widen(max(r.Repair, r.Late), r.Early)), false
	}

	// The pipeline leaves out an early reading, or gives it the latest time that is allowed.
	latest := windows.Between(arrived.First()+r.Early, arrived.Last()+r.Early)
	if r.OnEarly == "clamp" && times.Overlaps(windows.Since(latest.First())) {
		times = times.With(latest)
	}
	return times.Within(windows.UpTo(latest.Last())), true
}

// adviceOn implements [amend.Options.Advice].
func adviceOn(p *hub.Parts, c corrections.Change) (list []string) {
	all, _ := p.Actors.Catalog.Repairables() // the status of the pipelines has the error

	for i := range all {
		r := &all[i]
		events, _ := eventsOf(r, c, nil)
		if len(events) == 0 || r.Repair != 0 || !readsAnyField(r, c.Correction) {
			continue
		}

		first := slices.MinFunc(events, func(a, b windows.Span) int { return cmp.Compare(a.After, b.After) }).FromMillis()
		list = append(list, fmt.Sprintf("pipeline %s has no setting repair; to correct its rows, run '%s'",
			r.Name, repairFrom(r.Name, time.UnixMilli(max(first-1, 0)))))
	}

	if c.Correction != nil {
		list = append(list, p.Actors.Catalog.BeyondRepair()...)
	}
	return list
}

func repairFrom(name string, from time.Time) shellword.Command {
	return shellword.Gemello("pipeline", "repair").Operands(name).With("--from", from.UTC().Format(time.RFC3339))
}

// readsAnyField reports false if a correction, which may be nil, is only about fields that a pipeline does not read.
func readsAnyField(r *catalog.Repairable, c *corrections.Correction) bool {
	reads := func(f corrections.Field) bool {
		member, _, _ := strings.Cut(f.Name, ".")
		return r.Plan.ReadsField(f.Name) || r.Plan.ReadsField(member)
	}
	return c == nil || len(c.Fields) == 0 || slices.ContainsFunc(c.Fields, reads)
}

// Erased implements [pastsql.Rewriter].
func (w *rewriter) Erased(stamp int64) (devices []string, _ int64) {
	set, _ := w.deletions.Known() // queries report the error
	for _, d := range set.After(stamp) {
		devices, stamp = append(devices, d.Device), d.Stamp
	}
	return devices, stamp
}
