package reread

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// The states of a job.
const (
	Running  = "running"
	Done     = "done"
	Canceled = "canceled"
	Failed   = "failed"
)

const maxExamples = 3

var errEnded = errors.New("the reread has been canceled")

// Status describes a job.
type Status struct {
	ID           string           `json:"id"`
	State        string           `json:"state"`
	DryRun       bool             `json:"dryRun"`
	PresentTwins bool             `json:"presentTwins"`
	Devices      []string         `json:"devices,omitempty"` // sorted; see [Request]
	Percent      int64            `json:"percent"`
	Counts       map[string]int64 `json:"counts"`          // messages by outcome
	Lost         map[string]int64 `json:"lost,omitempty"`  // how many values each field has lost
	Notes        []string         `json:"notes,omitempty"` // examples and advice
	Error        string           `json:"error,omitempty"` // why the job has failed, or must try again
}

type job struct {
	Status
	Meaning uint32         `json:"meaning"`
	Left    history.Period `json:"left"` // the arrival times that remain
	Rows    int64          `json:"rows"` // of the pieces so far
	Changed history.Period `json:"changed"`
	Oldest  int64          `json:"oldest,omitempty"` // the earliest time of a latest value that the pieces so far explain
	Damaged int            `json:"damaged"`          // files
	Stale   stale          `json:"stale"`            // what the pieces so far have left stale
}

// run repeats a job from its last piece until the job ends.
func (s *Service) run(ctx context.Context, name, id string) {
	retry := pause.Backoff{First: time.Second, Max: time.Minute}
	for {
		a := attempt{reader: s.newReader(s.Catalog.Current()), job: job{Status: Status{ID: id}}, name: name}
		cause := a.rewrite(ctx)
		if cause == nil {
			return
		}
		err := a.save(ctx, func(r *record) {
			r.Job.Error = cause.Error()
			if errors.Is(cause, rest.ErrConflict) {
				r.Job.State = Failed
			}
		})
		if errors.Is(err, errEnded) || !s.Sleep(ctx, retry.Next()) {
			return
		}
	}
}

// attempt has the progress of a job since its last error. Each piece takes these steps:
//
//  1. readRow gives each row its new readings, and collects the corrections of the latest values.
//  2. prepare sends the corrections, announces the removed values, and stores the cover for the rows in the log.
//  3. The history commits the piece's files.
//  4. done stores the position and the counts.
//
// After a failure the piece is repeated, and may then find no change. So whatever needs the old readings happens
// before step 3. Each write checks that the job is still running, which is how a cancellation takes effect.
type attempt struct {
	*reader
	job
	name      string
	suspected windows.Span     // in which the type had stale messages before the job
	counted   map[string]int64 // the part of Counts that the metric has
	removals  removals         // of the current piece

	cover       cover
	frozenBytes int   // of cover.Senders
	forgotten   stale // the rows of the senders that the cover has no room for

	merger          latest.Merger
	corrections     map[device.Ref]*latest.Correction
	unsent          map[device.Ref]*latest.Correction
	correctionBytes int
}

// save changes the type's record if the job is still running.
func (a *attempt) save(ctx context.Context, change func(*record)) error {
	return a.update(ctx, a.name, nil, func(r *record) error {
		if r.Job.ID != a.ID || r.Job.State != Running {
			return errEnded
		}
		change(r)
		return nil
	})
}

// loadTypes returns the present types, or an error if the job must not go on with them.
func (a *attempt) loadTypes(ctx context.Context) (*catalog.Set, error) {
	types, err := a.Catalog.Load(ctx)
	if err == nil && meaningOf(types.Named(a.name)) != a.Meaning {
		return nil, fmt.Errorf("the type was changed or deleted in the meantime; start another reread%.0w", rest.ErrConflict)
	}
	return types, err
}

// resume takes over what earlier attempts have stored.
func (a *attempt) resume(r *record) {
	a.job = r.Job
	a.Oldest = cmp.Or(a.Oldest, a.Left.To)
	a.suspected = r.Stale.Arrived.Span().Join(r.Forgotten.Arrived.Span())
	a.counted = maps.Clone(a.Counts)
	a.removals = removals{}
	a.corrections = map[device.Ref]*latest.Correction{}
	a.unsent = map[device.Ref]*latest.Correction{}
	a.cover = cover{Job: a.ID, Senders: map[string]frozen{}, PresentTwins: a.PresentTwins, Forced: a.Devices}
	a.forced = a.Devices
	if len(r.Covers) > 0 && r.Covers[0].Job == a.ID {
		a.cover.Arrived = r.Covers[0].Arrived
		a.cover.Full = r.Covers[0].Full
		maps.Copy(a.cover.Senders, r.Covers[0].Senders)
	}
	a.frozenBytes = len(rest.Marshal(a.cover.Senders))
}

func (a *attempt) rewrite(ctx context.Context) (err error) {
	if err := a.save(ctx, a.resume); err != nil {
		return err
	}
	a.Sleep(ctx, time.UnixMilli(a.Left.To).Sub(a.Past.Now())) // if ctx ends, the next call fails
	a.types, err = a.loadTypes(ctx)
	if err != nil {
		return err
	}
	a.cover.Type = a.types.Named(a.name).Stored
	ids, unnamed, err := a.findDevices(ctx)
	if err != nil {
		return err
	}
	if len(ids) > 0 && a.Left.From < a.Left.To {
		err := a.Rewriter.Rewrite(ctx, pastsql.Rewrite{
			Devices: ids, Arrived: a.Left.Span(), DryRun: a.DryRun,
			Read:    func(row *history.Row, recorded int64) ([]byte, error) { return a.readRow(ctx, row, recorded) },
			Prepare: func(p pastsql.Piece) error { return a.prepare(ctx, p) },
			Done:    func(p pastsql.Piece) error { return a.done(ctx, p) },
		})
		if err != nil {
			return err
		}
	}
	if a.Damaged > 0 {
		return fmt.Errorf("%d files of the history are missing or damaged, and keep their readings; see 'gemello problems'%.0w", a.Damaged, rest.ErrConflict)
	}
	notes, err := a.unreadLatest(ctx, ids)
	if err != nil {
		return err
	}
	orphans, err := a.findOrphans(ctx, unnamed)
	if err != nil {
		return err
	}
	return a.save(ctx, func(r *record) {
		a.finish(r)
		r.Orphans = orphans
		r.Job.Notes = slices.Concat(r.Job.Notes, notes, orphanAdvice(a.name, orphans))
	})
}

// findDevices returns the sorted IDs of the devices whose messages the job reads, and of those for findOrphans.
func (a *attempt) findDevices(ctx context.Context) (ids, unnamed []string, _ error) {
	if a.Devices != nil {
		return a.Devices, nil, nil
	}

	members, err := a.membersOf(ctx, a.types, a.name)
	if err != nil {
		return nil, nil, err
	}

	named, unnamed, err := a.findSenders(ctx, a.name, windows.Since(0))
	return slices.Compact(slices.Sorted(slices.Values(append(members, named...)))), unnamed, err
}

// finish leaves those messages stale that the job has kept, or that are outside its period or its devices.
func (a *attempt) finish(r *record) {
	older := r.Stale
	if a.Devices == nil {
		older.Arrived.To = min(older.Arrived.To, a.Left.From)
	} else {
		older.remove(windows.Since(windows.TickOfMillis(a.Left.From)), a.Devices)
	}

	r.Stale = r.Job.Stale
	r.Stale.merge(older)
	if !a.cover.Full {
		r.Forgotten.remove(a.cover.Arrived.Span(), a.cover.devices())
	}
	r.Job.Stale = stale{}
	r.Job.State = Done
	r.Job.Percent = 100
	r.Job.Error = ""
}

// readRow returns the new readings of a row, with the owner's corrections.
func (a *attempt) readRow(ctx context.Context, stored *history.Row, recorded int64) ([]byte, error) {
	row, shown := new(*stored), new(*stored)
	outcome, err := a.judge(ctx, a.name, row, recorded, a.PresentTwins)
	if outcome == "" {
		return stored.Readings, err
	}

	shown.Readings, err = a.Rewriter.Corrected(stored) // the file may not have followed a correction yet
	if err != nil {
		return nil, err
	}
	a.Counts[outcome]++
	result := shown.Readings
	if replaces(outcome) {
		result, err = a.corrected(row)
	}
	if err != nil {
		return nil, err
	}
	isOfUnknownType := a.Devices == nil && device.Readings(row.Readings).Type() == ""
	if outcome == Changed && isOfUnknownType && a.mayBeRetyped(row, recorded) {
		a.noteRetyped()
	}
	if replaces(outcome) {
		a.noteRemovals(shown, result)
		a.noteCorrected(result)
	}
	if outcome == KeptFailed && a.Counts[outcome] == 1 {
		a.Notes = append(a.Notes, fmt.Sprintf("%s: %s", a.from.ref, a.problems[0].Example))
	} else if a.DryRun && replaces(outcome) && a.Counts[outcome] <= maxExamples {
		a.Notes = append(a.Notes, fmt.Sprintf("%s: %.300s becomes %.300s", a.from.ref, describe(a.stored(shown)), describe(result)))
	}
	if a.DryRun || !replaces(outcome) {
		a.Stale.note(a.reader, row, outcome, a.suspected.HasMillis(row.Time))
	}
	if a.DryRun || row.Partition < 0 { // imports are neither in the log nor in the latest values
		return result, nil
	}
	a.noteSender(row, outcome)
	if isOfEarlierDevice := outcome == KeptEarlier || a.from.generation == ""; !isOfEarlierDevice {
		a.noteLatest(shown, result, replaces(outcome))
	}
	if a.correctionBytes > maxCache {
		err = a.sendLatest(ctx)
		clear(a.corrections)
		a.correctionBytes = 0
	}
	return result, err
}

// noteCorrected says once that a changed reading has a correction, which the owner may have made in the old unit.
func (a *attempt) noteCorrected(result device.Readings) {
	const note = "some changed readings keep your corrections; if their unit has changed, check the values in 'gemello history corrections'"
	if result.IsCorrected() && !result.IsVoided() && !slices.Contains(a.Notes, note) {
		a.Notes = append(a.Notes, note)
	}
}

// corrected applies the owner's corrections to the readings that a row has just got.
func (a *attempt) corrected(row *history.Row) ([]byte, error) {
	fresh := *row
	fresh.Readings = a.readings
	return a.Rewriter.Corrected(&fresh)
}

// describe returns readings for an example. It names the unfit fields, which may be all that has changed.
func describe(all device.Readings) string {
	text := string(bytes.TrimSpace(rest.Marshal(valuesOf(all))))
	for r := range all.All() {
		if r.Unfit != nil {
			return text + " with unfit " + string(r.Unfit)
		}
	}
	return text
}

// noteSender adds the sender of a row to the cover.
func (a *attempt) noteSender(row *history.Row, outcome string) {
	key := a.from.ref.Key()
	f, named := a.cover.Senders[key]
	if !named && a.frozenBytes >= maxFrozenBytes {
		a.cover.Full = true
		a.forgotten.add(windows.WholeMillisecond(row.Time), a.from.ref.Device)
		return
	}
	if !named {
		f = a.senders[a.from.ref].frozenFor(a.name)
		f.Since, f.Selected = 0, 0 // few senders have earlier messages, so this saves room
		a.frozenBytes += len(rest.Marshal(map[string]frozen{key: f}))
	}
	if isEarlier := row.Time < a.senders[a.from.ref].Since; isEarlier && !f.Outsider {
		if f.Since == 0 {
			a.frozenBytes += len(`"since":1800000000000,`)
		}
		f.Since = max(f.Since, row.Time+1)
	}

	isKeptForTwin := outcome == KeptTwin || outcome == KeptType
	if isKeptForTwin && f.Selected < a.from.Selected && row.Time < a.from.Selected {
		f.Selected = a.from.Selected
		a.frozenBytes += len(`"selected":1800000000000,`)
	}
	a.cover.Senders[key] = f
}

// noteLatest also takes unchanged rows, which fill a field that a newer reading has lost.
func (a *attempt) noteLatest(row *history.Row, result device.Readings, replaced bool) {
	c := a.corrections[a.from.ref]
	if c == nil {
		c = &latest.Correction{Oldest: row.Time}
		a.corrections[a.from.ref] = c
		a.correctionBytes += senderBytes
	}
	merge := func(into *latest.Values, readings device.Readings) {
		if v, ok := a.merger.MergeReadings(*into, 1, readings, row.Time); ok && !bytes.Equal(v, *into) {
			a.correctionBytes += len(v) - len(*into)
			*into = append((*into)[:0], v...)
			c.Oldest = min(c.Oldest, row.Time)
			a.unsent[a.from.ref] = c
		}
	}
	if replaced {
		c.Generation = a.from.generation // without a generation, the correction is not sent
		merge(&c.Wrong, pastsql.AsLatest(row, row.Readings))
		merge(&c.Right, result)
	} else {
		merge(&c.Right, pastsql.AsLatest(row, row.Readings))
	}
}

func (a *attempt) sendLatest(ctx context.Context) error {
	defer clear(a.unsent)
	refs := slices.Collect(maps.Keys(a.unsent))
	for _, c := range a.unsent {
		for _, f := range c.Right.Fields() {
			a.Oldest = min(a.Oldest, f.Time.UnixMilli())
		}
	}
	return fanout.Each(ctx, int32(len(refs)), func(ctx context.Context, i int32) error {
		c := a.unsent[refs[i]]
		if c.Generation != "" {
			if err := a.Fleet.CorrectLatest(ctx, refs[i], c); err != nil {
				return err
			}
		}
		return unlessMissing(a.alignLatest(ctx, refs[i], *c))
	})
}

func (a *attempt) prepare(ctx context.Context, p pastsql.Piece) error {
	if _, err := a.loadTypes(ctx); err != nil {
		return err
	}
	if err := a.save(ctx, func(*record) {}); err != nil { // a canceled job must not correct the latest values
		return err
	}
	if err := a.sendLatest(ctx); err != nil {
		return err
	}
	if err := a.announceRemovals(ctx); err != nil {
		return err
	}
	a.cover.Arrived.Extend(p.Arrived)
	return a.save(ctx, func(r *record) {
		r.putCover(a.cover)
		r.Forgotten.merge(a.forgotten)
		r.Job.Changed.Extend(p.Changed)
	})
}

func (a *attempt) done(ctx context.Context, p pastsql.Piece) error {
	// A requested repair may have ended the first announcement before the files were replaced.
	if err := a.announceRemovals(ctx); err != nil {
		return err
	}
	clear(a.removals)

	a.Left.To = p.Arrived.FromMillis()
	a.Rows += p.Rows
	a.Changed.Extend(p.Changed)
	a.Damaged += len(p.Damaged)
	a.Percent = 100 * a.Rows / max(a.Rows+p.RowsLeft, 1)
	a.Error = ""
	if err := a.save(ctx, func(r *record) { r.Job = a.job }); err != nil {
		return err
	}
	if !a.DryRun {
		for outcome, n := range a.Counts {
			a.messages.WithLabelValues(outcome).Add(float64(n - a.counted[outcome]))
		}
		a.counted = maps.Clone(a.Counts)
	}
	_, err := a.loadTypes(ctx)
	return err
}
