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
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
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
	refills    map[string][]recompute.Refill

	took time.Duration
	// The rows for the next commit, with their size and their numbers.
	rows   []eventlog.Record
	bytes  int
	result pipelineapi.RepairResult
}

// run computes the piece, and stores the outcome. It returns an error only if the step was interrupted, or
// the term has ended.
func (a *attempt) run(ctx context.Context) error {
	w := a.worker
	outcome, err := a.compute(ctx)
	return w.during(ctx, func() error {
		tooLarge := errors.Is(err, recompute.ErrTooLarge)
		switch {
		case err == nil:
			var outdated []schedule.Range
			for _, k := range outcome.Outdated {
				outdated = append(outdated, schedule.Range{Device: k.Device, First: k.FirstEnd, Last: k.LastEnd})
			}
			w.ledger.NoteOutdated(a.plan, a.piece, outdated, recompute.NeedsReread)
			return a.finish(outcome)
		case (tooLarge || errors.Is(err, errSlow)) && w.ledger.Split(a.plan, a.piece):
			return nil
		case tooLarge:
			end := a.plan.NextEnd(a.piece.First - 1)
			reason := "one window needs more memory or disk than a query may use; give the node more, then run gemello pipeline repair"
			return a.finish(recompute.Outcome{Kept: []recompute.Kept{{Reason: reason, FirstEnd: end, LastEnd: end}}})
		}
		w.o.Logger.Warn("a repair has failed", "pipeline", w.name, "err", err)
		w.metrics.failures.Inc()
		w.noteOutcome(w.name, err)
		if errors.Is(err, device.ErrUnavailable) || errors.Is(err, device.ErrBusy) {
			return nil // the same piece can succeed later
		}
		w.ledger.Fail(a.plan, a.piece, err.Error())
		return w.save(nil)
	})
}

// compute waits for a place, and passes the piece's differences to add.
func (a *attempt) compute(step context.Context) (none recompute.Outcome, err error) {
	w, p := a.worker, a.piece
	ctx, cancel := context.WithCancelCause(step)
	defer cancel(nil)
	compiled, err := w.o.Compile(ctx, a.definition)
	if err != nil {
		return none, err
	}
	for _, output := range compiled.Plan.Outputs {
		if err := awaitReadable(ctx, w.o.Log, output.Into); err != nil {
			return none, err
		}
	}
	for topic, refills := range a.refills {
		if len(refills) == 0 {
			continue
		}
		if err := awaitReadable(ctx, w.o.Log, topic); err != nil {
			return none, err
		}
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
	slow := time.AfterFunc(schedule.SlowPiece, func() {
		if p.Long(a.plan) {
			cancel(errSlow)
		}
	})
	defer slow.Stop()

	piece := recompute.Piece{FirstEnd: p.First, LastEnd: p.Last, Devices: p.Devices, Requested: p.Request != nil, Closed: a.closure.Closed, More: p.More}
	options := recompute.Options{Past: place.Options, Twins: place.Twins, Now: w.o.Now(), Stamp: a.closure.Stamp, Followed: a.closure.Followed}
	options.Refills, options.Writers = a.refills, w.writers()
	for _, h := range a.closure.Holes {
		options.Holes = append(options.Holes, recompute.Hole{Topic: h.Topic, First: max(h.After+1, windows.MinTick), Last: h.Until, Since: h.Restored.UnixMilli()})
	}
	if p.Request != nil {
		if w.indexed != p.Request {
			w.indexed, w.index = p.Request, past.TimeIndex{}
		}
		options.Index = &w.index
	}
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
	// The key selects the partition, as for live rows.
	row := eventlog.Record{Topic: c.Topic, Partition: -1, Key: slices.Clone(c.Key), Value: slices.Clone(c.Value)}
	for _, h := range c.Headers {
		row.Headers = append(row.Headers, eventlog.Header{Key: h.Key, Value: slices.Clone(h.Value)})
	}
	a.rows = append(a.rows, row)
	a.bytes += eventlog.RecordBytes(&row)
	if a.bytes < maxCommitBytes {
		return nil
	}
	return a.worker.during(ctx, a.commit)
}

// finish commits the last rows together with the end of the piece. It requires the lock.
func (a *attempt) finish(outcome recompute.Outcome) error {
	w := a.worker
	a.result.Unchanged = outcome.Unchanged
	for _, k := range outcome.Kept {
		if k.Device != "" {
			k.Reason += fmt.Sprintf(" (device %s)", k.Device)
		}
		a.result.Kept = append(a.result.Kept, pipelineapi.KeptRows{Reason: k.Reason, From: k.FirstEnd.Time(), To: k.LastEnd.Time(), Rows: k.Rows, At: w.now()})
	}
	a.piece.Last = max(a.piece.Last, outcome.LastEnd)
	w.ledger.NoteRemarks(a.piece, outcome.Remarks, w.now())
	w.ledger.Finish(a.plan, a.piece, a.took, w.now())
	if err := a.commit(); err != nil {
		return err
	}
	w.metrics.pieces.WithLabelValues(w.name).Inc()
	w.metrics.records.Add(float64(outcome.Records))
	w.noteOutcome(w.name, nil)
	return nil
}

// commit requires the lock.
func (a *attempt) commit() error {
	w := a.worker
	w.ledger.Count(a.piece, a.result)
	if err := w.save(a.rows); err != nil {
		w.noteOutcome(w.name, err)
		return err
	}
	if !a.piece.DryRun {
		w.metrics.count(w.name, a.result)
	}
	a.rows, a.bytes, a.result = nil, 0, pipelineapi.RepairResult{}
	return nil
}
