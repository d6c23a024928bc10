package sinks

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The states of a sink.
const (
	StateIdle       = "idle"       // every record is delivered
	StateDelivering = "delivering" // some records are not delivered yet
	StateWaiting    = "waiting"    // the topic does not exist
	StateRetrying   = "retrying"   // the destination or the log has failed
	StatePaused     = "paused"
)

// Status describes a sink on one node, or on several nodes after Add. The counts begin at zero
// when a worker is created.
type Status struct {
	State      string
	Cause      string    // why the sink is waiting or retrying
	Since      time.Time // when the sink began to retry; zero in the other states
	Warnings   []string  // see Warner
	Partitions int       // how many partitions the status covers

	Lag    int64     // records that are not delivered yet; a large number is an estimate
	Oldest time.Time // the timestamp of the oldest of these records; zero if there is none
	// Measured is how many partitions Lag covers. It is less than Partitions while the lag is not
	// known, so that a sink which cannot measure its lag is not taken for one that has caught up.
	Measured int

	Delivered   int64
	Skipped     int64 // records that the sink left out on purpose
	DeadLetters int64 // without those that a retry has delivered or skipped
	// Lost is how many offsets retention deleted before they were delivered. Transaction markers
	// have offsets too, so fewer records may be lost.
	Lost   int64
	LostAt time.Time // when the last loss was noticed
	// Incomplete counts the records with device.HeaderIncomplete that the sink has passed.
	Incomplete   int64
	IncompleteAt time.Time // when the sink passed the last such record
	// RepairedAt is when the sink last passed a row of a repair.
	RepairedAt time.Time

	Rejections Rejections
	Retry      RetryProgress // Add leaves it alone, because nodes may know different requests
	// Settled counts the dead letters of other processes that a retry has delivered or skipped,
	// by WorkerOptions.Process. Those processes still have them in their DeadLetters.
	Settled map[string]int64
}

// Add merges the status of the same sink on another node into s.
func (s *Status) Add(other Status) {
	urgency := []string{StateIdle, StateDelivering, StateWaiting, StateRetrying, StatePaused}
	if slices.Index(urgency, other.State) > slices.Index(urgency, s.State) {
		s.State, s.Cause = other.State, other.Cause
	}
	s.Since, s.Oldest = earliest(s.Since, other.Since), earliest(s.Oldest, other.Oldest)
	for _, warning := range other.Warnings {
		if !slices.Contains(s.Warnings, warning) {
			s.Warnings = append(s.Warnings, warning)
		}
	}
	s.Partitions += other.Partitions
	s.Lag += other.Lag
	s.Measured += other.Measured
	s.Delivered += other.Delivered
	s.Skipped += other.Skipped
	s.DeadLetters += other.DeadLetters
	s.Lost += other.Lost
	for process, n := range other.Settled {
		s.settle(process, n)
	}
	s.Rejections.add(other.Rejections)
	if other.LostAt.After(s.LostAt) {
		s.LostAt = other.LostAt
	}
	if other.RepairedAt.After(s.RepairedAt) {
		s.RepairedAt = other.RepairedAt
	}
	s.Incomplete += other.Incomplete
	if other.IncompleteAt.After(s.IncompleteAt) {
		s.IncompleteAt = other.IncompleteAt
	}
}

func (s *Status) settle(process string, n int64) {
	if s.Settled == nil {
		s.Settled = map[string]int64{}
	}
	s.Settled[process] += n
}

// earliest returns the earlier of two times, ignoring a zero time.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

const (
	measureInterval = 5 * time.Second // between two measurements for the metrics
	measureTimeout  = 3 * time.Second
)

// Status measures the lag and returns the status of this node's partitions. If the log does not
// answer within a few seconds, the lag is that of the last measurement, or else not known.
func (w *Worker) Status(ctx context.Context) Status {
	w.measure(ctx)
	return w.LastStatus()
}

// LastStatus is Status with the lag of the last measurement, which may be a few seconds old. It
// sends no request to the log.
func (w *Worker) LastStatus() Status {
	var warnings []string
	if warner, ok := w.o.Sink.(Warner); ok {
		warnings = warner.Warnings()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.status
	s.Settled = maps.Clone(s.Settled)
	s.Partitions, s.Warnings = len(w.partitions), warnings
	for _, p := range w.partitions {
		s.Retry.Add(p.retried.RetryCounts)
		s.Retry.Finished += p.retried.Finished
	}
	_, missing := errors.AsType[missingTopicError](w.logErr)
	switch err := w.failureLocked(); {
	case w.paused.Load():
		s.State, s.Since = StatePaused, time.Time{}
	case missing:
		s.State, s.Cause = StateWaiting, w.logErr.Error()
	case err != nil:
		s.State, s.Cause = StateRetrying, err.Error()
	case s.Lag > 0:
		s.State = StateDelivering
	default:
		s.State = StateIdle
	}
	return s
}

// failureLocked returns the error of the first partition that fails, or else that of the log. It
// returns nil for a paused sink and for a topic that does not exist.
func (w *Worker) failureLocked() error {
	if _, missing := errors.AsType[missingTopicError](w.logErr); missing || w.paused.Load() {
		return nil
	}
	var first *partition
	for _, p := range w.partitions {
		if p.err != nil && (first == nil || p.number < first.number) {
			first = p
		}
	}
	if first != nil {
		return first.err
	}
	return w.logErr
}

// reportFailing logs when the sink as a whole begins or ceases to fail.
func (w *Worker) reportFailing() {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch err := w.failureLocked(); {
	case err != nil && w.status.Since.IsZero():
		w.status.Since = w.o.Now()
		set(w.o.Meters.Failing, 1)
		w.o.Logger.Warn("a sink cannot deliver records and keeps trying; the records wait in the topic until its retention ends", "err", err)
	case err == nil && !w.status.Since.IsZero():
		w.status.Since = time.Time{}
		set(w.o.Meters.Failing, 0)
		w.o.Logger.Info("a sink is no longer retrying")
	}
}

// measureRegularly keeps the metrics current until ctx ends. It sends no request for an idle sink.
func (w *Worker) measureRegularly(ctx context.Context) {
	for pause.Tick(ctx, measureInterval) {
		w.mu.Lock()
		behind := w.status.Lag > 0
		for _, p := range w.partitions {
			behind = behind || !p.idle
		}
		w.mu.Unlock()
		if behind {
			w.measure(ctx)
		}
	}
}

// measure updates the lag. For partitions that read nothing because they have no writer, it also
// counts what retention has deleted.
func (w *Worker) measure(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	backlog, measured, err := w.backlog(ctx)
	w.mu.Lock()
	if err == nil {
		w.status.Lag, w.status.Oldest, w.status.Measured = backlog.Records, backlog.Oldest, measured
	} else if w.status.Lag == 0 { // an old lag is still informative, but an old zero is misleading
		w.status.Measured = 0
	}
	w.mu.Unlock()
	if err != nil {
		return // Run reports a log that does not answer
	}
	age := 0.0
	if _, now := w.o.Log.Now(); backlog.Records > 0 {
		age = max(0, now.Sub(backlog.Oldest).Seconds())
	}
	set(w.o.Meters.Lag, float64(backlog.Records))
	set(w.o.Meters.LagSeconds, age)
}

// backlog returns the undelivered records, and the number of partitions in which it has looked.
func (w *Worker) backlog(ctx context.Context) (backlog eventlog.Backlog, measured int, err error) {
	select {
	case <-w.synced:
	case <-ctx.Done():
		return backlog, 0, ctx.Err()
	}
	var meter *eventlog.BacklogMeter
	select {
	case meter = <-w.meter:
		defer func() { w.meter <- meter }()
	case <-ctx.Done():
		return backlog, 0, ctx.Err()
	}
	defer meter.Sweep()
	partitions := w.assigned()
	if len(partitions) == 0 {
		return backlog, 0, nil
	}
	ranges, err := w.o.Log.Offsets(ctx, w.o.Topic)
	if err != nil {
		return backlog, 0, err
	}
	positions := map[int32]int64{}
	var leftOut int64 // skipped records and dead letters that the position has not passed yet
	w.mu.Lock()
	for _, p := range partitions {
		r := ranges[p.number]
		if !p.isOpen && p.delivered < r.Start {
			p.loseLocked(p.delivered, r.Start)
			p.delivered, p.reached = r.Start, max(p.reached, r.Start)
		}
		positions[p.number] = min(p.delivered, r.High) // the partition may have passed the range
		leftOut += p.uncounted
	}
	w.mu.Unlock()
	backlog, err = meter.Measure(ctx, w.o.Topic, positions, ranges)
	if backlog.Records > 0 {
		backlog.Records = max(1, backlog.Records-leftOut)
	}
	return backlog, len(partitions), err
}
