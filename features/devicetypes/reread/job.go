package reread

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
)

// The states of a job.
const Running, Done, Canceled, Failed = "running", "done", "canceled", "failed"

const maxExamples = 3

var errEnded = errors.New("the reread has been canceled")

// Status describes a job.
type Status struct {
	ID           string           `json:"id"`
	State        string           `json:"state"`
	DryRun       bool             `json:"dryRun"`
	PresentTwins bool             `json:"presentTwins"`
	Percent      int64            `json:"percent"`
	Counts       map[string]int64 `json:"counts"`          // messages by outcome
	Notes        []string         `json:"notes,omitempty"` // examples and advice
	Error        string           `json:"error,omitempty"` // why the job has failed, or must try again
}

type job struct {
	Status
	Meaning uint32         `json:"meaning"`
	Left    history.Period `json:"left"` // the arrival times that remain
	Rows    int64          `json:"rows"` // of the pieces so far
	Changed history.Period `json:"changed"`
	Damaged int            `json:"damaged"` // files
	Stale   stale          `json:"stale"`   // what the pieces so far have left stale
}

// run repeats a job from its last piece until the job ends.
func (s *Service) run(ctx context.Context, name, id string) {
	for retry := (pause.Backoff{First: time.Second, Max: time.Minute}); ; {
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

// attempt has the progress of a job since its last error.
type attempt struct {
	*reader
	job
	name      string
	suspected history.Period

	merger              latest.Merger
	corrections, unsent map[device.Ref]*latest.Correction
	correctionBytes     int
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

// check returns an error if the job must not go on.
func (a *attempt) check(ctx context.Context) error {
	types, err := a.Catalog.Load(ctx)
	if err == nil && meaningOf(types.Named(a.name)) != a.Meaning {
		return fmt.Errorf("the type was changed or deleted in the meantime; start another reread%.0w", rest.ErrConflict)
	}
	return err
}

func (a *attempt) rewrite(ctx context.Context) error {
	if err := a.save(ctx, func(r *record) { a.job, a.suspected = r.Job, r.Stale.Arrived }); err != nil {
		return err
	}
	a.Sleep(ctx, time.UnixMilli(a.Left.To).Sub(a.Past.Now()))
	if err := a.check(ctx); err != nil {
		return err
	}
	a.types = a.Catalog.Current()
	a.corrections, a.unsent = map[device.Ref]*latest.Correction{}, map[device.Ref]*latest.Correction{}
	all, err := a.membersOf(ctx, a.types)
	if ids := all[a.types.Named(a.name)]; len(ids) > 0 && a.Left.From < a.Left.To {
		err = a.Rewriter.Rewrite(ctx, pastsql.Rewrite{
			Devices: ids, Arrived: a.Left, DryRun: a.DryRun,
			Read:    func(row *history.Row, recorded int64) ([]byte, error) { return a.readRow(ctx, row, recorded) },
			Prepare: func(p pastsql.Piece) error { return a.prepare(ctx, p, ids) },
			Done:    func(p pastsql.Piece) error { return a.done(ctx, p) },
		})
	}
	if err != nil {
		return err
	} else if a.Damaged > 0 {
		return fmt.Errorf("%d files of the history are missing or damaged, and keep their readings; see 'gemello history status'%.0w", a.Damaged, rest.ErrConflict)
	}
	return a.save(ctx, func(r *record) {
		r.Job.Stale.add(history.Period{From: r.Stale.Arrived.From, To: min(r.Stale.Arrived.To, a.Left.From)}, r.Stale.Devices...)
		r.Stale, r.Job.Stale, r.Job.State, r.Job.Percent, r.Job.Error = r.Job.Stale, stale{}, Done, 100, ""
	})
}

func (a *attempt) readRow(ctx context.Context, row *history.Row, recorded int64) ([]byte, error) {
	outcome, err := a.judge(ctx, a.name, row, recorded, a.PresentTwins)
	if outcome == "" {
		return row.Readings, err
	}
	a.Counts[outcome]++
	result := row.Readings
	if replaces(outcome) {
		result = a.readings
	}
	if a.DryRun || !replaces(outcome) {
		a.Stale.note(a.reader, row, outcome, a.suspected)
	}
	if outcome == KeptFailed && a.Counts[outcome] == 1 {
		a.Notes = append(a.Notes, fmt.Sprintf("%s: %s", a.from.ref, a.problems[0].Example))
	} else if a.DryRun && replaces(outcome) && a.Counts[outcome] <= maxExamples {
		a.Notes = append(a.Notes, fmt.Sprintf("%s: %.300s becomes %.300s", a.from.ref, rest.Marshal(valuesOf(a.stored(row))), rest.Marshal(valuesOf(result))))
	}
	if !a.DryRun && row.Partition >= 0 && outcome != KeptEarlier { // imports are never latest values
		a.noteLatest(row, replaces(outcome))
	}
	if a.correctionBytes > maxCache {
		err = a.sendLatest(ctx)
		a.corrections, a.correctionBytes = map[device.Ref]*latest.Correction{}, 0
	}
	return result, err
}

// noteLatest also takes unchanged rows, which fill a field that a newer reading has lost.
func (a *attempt) noteLatest(row *history.Row, replaced bool) {
	c := a.corrections[a.from.ref]
	if c == nil {
		c = &latest.Correction{Oldest: row.Time}
		a.corrections[a.from.ref], a.correctionBytes = c, a.correctionBytes+senderBytes
	}
	merge := func(into *latest.Values, readings device.Readings) {
		if v, ok := a.merger.MergeReadings(*into, 1, readings, row.Time); ok && !bytes.Equal(v, *into) {
			a.correctionBytes += len(v) - len(*into)
			*into, c.Oldest, a.unsent[a.from.ref] = append((*into)[:0], v...), min(c.Oldest, row.Time), c
		}
	}
	if replaced {
		c.Generation = a.from.generation // without a generation, the correction is not sent
		merge(&c.Wrong, a.stored(row))
		merge(&c.Right, a.readings)
	} else {
		merge(&c.Right, a.stored(row))
	}
}

func (a *attempt) sendLatest(ctx context.Context) error {
	defer clear(a.unsent)
	refs := slices.DeleteFunc(slices.Collect(maps.Keys(a.unsent)), func(ref device.Ref) bool { return a.unsent[ref].Generation == "" })
	return fanout.Each(ctx, int32(len(refs)), func(ctx context.Context, i int32) error {
		return a.Fleet.CorrectLatest(ctx, refs[i], a.unsent[refs[i]])
	})
}

// prepare corrects the latest values first, because the old readings are unknown after the piece's commit.
func (a *attempt) prepare(ctx context.Context, p pastsql.Piece, ids []string) error {
	if err := errors.Join(a.check(ctx), a.save(ctx, func(*record) {})); err != nil {
		return err
	}
	if err := a.sendLatest(ctx); err != nil {
		return err
	}
	return a.save(ctx, func(r *record) {
		r.cover(cover{a.ID, p.Arrived, ids[:min(len(ids), maxNamed)], a.PresentTwins, a.types.Named(a.name).Stored})
		r.Job.Changed = r.Job.Changed.Join(p.Changed) // after a crash, the repeated piece may have no change
	})
}

func (a *attempt) done(ctx context.Context, p pastsql.Piece) error {
	a.Left.To, a.Rows, a.Changed, a.Damaged = p.Arrived.From, a.Rows+p.Rows, a.Changed.Join(p.Changed), a.Damaged+len(p.Damaged)
	a.Percent, a.Error = 100*a.Rows/max(a.Rows+p.RowsLeft, 1), ""
	return errors.Join(a.save(ctx, func(r *record) { r.Job = a.job }), a.check(ctx))
}
