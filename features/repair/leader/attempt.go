package leader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// maxCommitBytes keeps transactions short, because an open transaction delays all readers of the result topic.
const maxCommitBytes = 1 << 20

var errSlow = errors.New("the piece takes too long")

// attempt is one computation of a piece. It runs without the term's lock, so it has its own copies of the
// worker's fields.
type attempt struct {
	worker     *worker
	definition pipeline.Definition
	plan       schedule.Plan
	closure    streams.Closure
	piece      schedule.Piece
	guards     map[string]*tables.Guard // by result topic
	missing    map[string]doubts.Set    // see [recompute.Options]
	unlisted   []string
	frozenAt   func(device string, at windows.Tick) int64

	took time.Duration
	// The rows for the next commit, and their numbers.
	rows   pendingRows
	result schedule.Result
}

// begin takes what the piece needs of the tables. It requires the lock.
func (a *attempt) begin() {
	a.piece.Edited = windows.TickOf(time.UnixMicro(int64(a.closure.Stamp)))
	a.missing, a.unlisted = a.worker.missingRows()
	a.frozenAt = a.worker.ledger.Pinned.FrozenAt(a.plan, a.piece)
	a.guards = map[string]*tables.Guard{}
	for _, t := range a.worker.ledger.Tables {
		if t.Output != nil {
			a.guards[t.Topic] = t.BeginPiece(a.piece.Repair)
		}
	}
}

// guarded returns the windows for which a method of their table's guard reports true.
func (a *attempt) guarded(has func(*tables.Guard, string, windows.Span) bool) recompute.Windows {
	return func(topic, device string, ends windows.Span) bool {
		guard := a.guards[topic]
		return guard != nil && has(guard, device, ends)
	}
}

// run computes the piece, and stores the outcome. It returns an error only if the step was interrupted, or
// the term has ended.
func (a *attempt) run(ctx context.Context) error {
	outcome, err := a.compute(ctx)

	return a.worker.during(ctx, func() error {
		if err != nil {
			return a.fail(err)
		}
		return a.finish(outcome)
	})
}

// fail decides what becomes of a piece that could not be computed. It requires the lock.
func (a *attempt) fail(cause error) error {
	w := a.worker
	tooLarge := errors.Is(cause, recompute.ErrTooLarge)

	// A part of the piece may succeed.
	if tooLarge || errors.Is(cause, errSlow) {
		if split := w.ledger.Split(a.plan, a.piece); split {
			return nil
		}
	}

	// A single window stays too large, and must not hold up the later windows.
	if tooLarge {
		return a.finish(a.keptWindow(reasons.Reason{Code: reasons.TooLarge}))
	}

	w.metrics.failures.Inc()
	w.noteOutcome(w.name, cause)

	// The same piece can succeed later, so the failure does not count against its request. The status has the cause.
	if errors.Is(cause, device.ErrUnavailable) || errors.Is(cause, device.ErrBusy) {
		w.o.Logger.Info("a repair is postponed", "pipeline", w.name, "err", cause)
		return nil
	}

	w.o.Logger.Warn("a repair has failed", "pipeline", w.name, "err", cause)
	w.ledger.Fail(a.plan, a.piece, cause.Error())
	return w.save(nil)
}

// keptWindow returns the outcome of a piece that leaves its only window as it is.
func (a *attempt) keptWindow(obstacle reasons.Reason) recompute.Outcome {
	end := windows.Instant(a.piece.FirstEnd(a.plan))
	outcome := recompute.Outcome{Kept: []recompute.Kept{{Reason: obstacle, Ends: end}}, Tables: map[string]recompute.Findings{}}
	for topic := range a.guards {
		kept := doubts.Set{{Ends: a.piece.Ends, Doubt: doubts.Doubt{Obstacle: obstacle}}}
		outcome.Tables[topic] = recompute.Findings{Computed: a.piece.Ends, Kept: kept}
	}
	return outcome
}

// compute waits for a place, and passes the piece's differences to add.
func (a *attempt) compute(step context.Context) (none recompute.Outcome, err error) {
	w := a.worker
	p := a.piece
	ctx, cancel := context.WithCancelCause(step)
	defer cancel(nil)

	compiled, err := w.o.Compile(ctx, a.definition)
	if err != nil {
		return none, err
	}
	if err := a.awaitTopics(ctx, compiled); err != nil {
		return none, err
	}

	select {
	case w.places <- struct{}{}:
		defer func() { <-w.places }()
	case <-step.Done():
		return none, step.Err()
	}
	place, err := w.o.Past.AdmitRepair(step, p.PresentTwins)
	if err != nil {
		return none, err
	}
	defer place.Release()

	slow := time.AfterFunc(schedule.SlowPiece+p.Overhead, func() {
		if p.Long(a.plan) {
			cancel(errSlow)
		}
	})
	defer slow.Stop()

	piece := recompute.Piece{
		Ends: p.Ends, Devices: p.Devices, Requested: p.Request != nil, Closed: a.closure.Closed, More: p.More,
		Counted: p.Counted, DryRun: p.DryRun, Careful: p.Careful(), Force: p.Force,
		Skips: a.guarded((*tables.Guard).Skips), Wants: a.guarded((*tables.Guard).Wants), Awaits: a.guarded((*tables.Guard).Awaits),
	}
	options := a.options(place)
	began := time.Now()
	outcome, err := w.o.Compute(compiled, ctx, piece, options, func(c recompute.Change) error {
		slow.Stop() // most of the work is done
		return a.add(step, c)
	})
	a.took = time.Since(began)
	w.metrics.seconds.Add(a.took.Seconds())

	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return outcome, err
}

// awaitTopics waits until the piece can read the newest rows of its result topics and the tables among its sources.
func (a *attempt) awaitTopics(ctx context.Context, compiled *recompute.Pipeline) error {
	for _, output := range compiled.Plan.Outputs {
		if err := awaitReadable(ctx, a.worker.o.Log, output.Into); err != nil {
			return err
		}
	}

	for topic := range a.missing {
		if slices.Contains(a.unlisted, topic) { // no repair writes it
			continue
		}
		if err := awaitReadable(ctx, a.worker.o.Log, topic); err != nil {
			return err
		}
	}
	return nil
}

// options returns the options for computing the piece in a place.
func (a *attempt) options(place *pastsql.RepairPlace) recompute.Options {
	w := a.worker
	o := recompute.Options{
		Past:     place.Options,
		Twins:    place.Twins,
		FrozenAt: a.frozenAt,
		Now:      w.o.Now(),
		Stamp:    a.closure.Stamp,
		Followed: a.closure.Followed,
		Missing:  a.missing,
		Unlisted: a.unlisted,
		Writers:  w.writers(),
	}

	if request := a.piece.Request; request != nil {
		if w.indexed != request {
			w.indexed = request
			w.index = past.TimeIndex{}
		}
		o.Index = &w.index
	}
	return o
}

// writers returns the value of [recompute.Options.Writers].
func (s *Service) writers() map[uint32]bool {
	stored, _ := s.o.Settings.WithPrefix(settings.Pipeline)
	all := map[uint32]bool{}
	for key := range stored {
		all[rowid.Hash(strings.TrimPrefix(key, settings.Pipeline))] = true
	}
	return all
}

// awaitReadable waits until a query can read all rows that have been committed to a topic. A query stops at
// the oldest open transaction of any writer, and would compare with outdated versions of the later rows.
func awaitReadable(ctx context.Context, log *eventlog.Log, topic string) error {
	deadline := time.Now().Add(attemptTimeout)
	retry := pause.Backoff{First: 10 * time.Millisecond, Max: pollInterval}

	written, err := log.Offsets(ctx, topic)
	for partition, r := range written {
		for stable := r.Stable; stable < r.High && err == nil; {
			if !retry.Wait(ctx) || time.Now().After(deadline) {
				return fmt.Errorf("a writer of the topic %s has not ended its transaction%.0w", topic, device.ErrUnavailable)
			}
			var now eventlog.Range
			now, err = log.PartitionOffsets(ctx, topic, partition)
			stable = now.Stable
		}
	}

	if errors.Is(err, eventlog.ErrNoTopic) {
		return fmt.Errorf(`the result topic %s does not exist; "gemello pipeline resume" creates it`, topic)
	}
	return err
}

// add collects a change, and commits the collected rows once they are many.
func (a *attempt) add(ctx context.Context, c recompute.Change) error {
	switch c.Effect {
	case recompute.Added:
		a.result.Added++
	case recompute.Changed:
		a.result.Changed++
	case recompute.Withdrawn:
		a.result.Withdrawn++
	}
	if a.piece.DryRun {
		return nil
	}

	a.rows.add(&c)
	if a.rows.bytes < maxCommitBytes {
		return nil
	}
	return a.worker.during(ctx, a.commit)
}

// finish commits the last rows together with the end of the piece. It requires the lock.
func (a *attempt) finish(outcome recompute.Outcome) error {
	w := a.worker
	a.result.Unchanged, a.result.Incomplete, a.result.Emptied = outcome.Unchanged, outcome.Incomplete, outcome.Emptied
	for _, k := range outcome.Kept {
		k.Reason.Device = k.Device // the ledger keeps the reports on different devices apart
		a.result.Kept = append(a.result.Kept, schedule.Report{Reason: k.Reason, Ends: k.Ends, Rows: k.Rows, At: w.now()})
	}

	a.piece.Ends.Until = max(a.piece.Ends.Until, outcome.LastEnd)           // the piece may have grown
	w.ledger.Findings = slices.DeleteFunc(w.ledger.Findings, w.IsCorrected) // unless the piece has found them again
	w.ledger.NoteRemarks(a.piece, outcome.Remarks, w.now())
	if r := a.piece.Request; r != nil {
		r.AddTotals(outcome.Totals)
		r.Counted = outcome.Counted
	}

	a.passOn(outcome.Tables)
	w.ledger.Settle(a.plan, a.piece, a.guards, outcome.Tables, w.now())
	w.ledger.Finish(a.plan, a.piece, a.took, w.now())
	if err := a.commit(); err != nil {
		return err
	}

	w.metrics.pieces.WithLabelValues(w.name).Inc()
	w.metrics.records.Add(float64(outcome.Records))
	w.noteOutcome(w.name, nil)
	return nil
}

// passOn tells the readers of the tables which rows have changed, before the tables forget what those rows lacked.
func (a *attempt) passOn(found map[string]recompute.Findings) {
	if a.piece.DryRun {
		return
	}

	for topic, f := range found {
		if t := a.worker.ledger.Table(topic); t != nil {
			incomplete := t.Entries.Where(func(e doubts.Entry) bool { return e.State == doubts.Incomplete })
			a.worker.passOn(t, a.piece.Repair, f.Written, f.Written.Common(incomplete))
		}
	}
}

// commit requires the lock.
func (a *attempt) commit() error {
	w := a.worker
	w.ledger.Count(a.piece, a.result)
	if err := w.save(a.rows.records); err != nil {
		w.noteOutcome(w.name, err)
		return err
	}
	if !a.piece.DryRun {
		w.metrics.count(w.name, a.result)
	}

	a.rows.reset()
	a.result = schedule.Result{}
	return nil
}
