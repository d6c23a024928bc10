package leader

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// A worker looks for closed windows every pollInterval while they are due, and at least every maxSleep.
	pollInterval = 250 * time.Millisecond
	maxSleep     = time.Minute
	// reportAfter is how long a worker waits for its pipeline before the status says so.
	reportAfter = 10 * time.Second
)

// worker repairs one pipeline. Its methods require the term's lock, except for those with a context.
type worker struct {
	*term
	name string
	wake chan struct{}
	// stop ends the worker, and interrupt ends its current step. Both are called with the lock, so a step
	// that has the lock and a live context is still valid.
	stop, interrupt context.CancelFunc

	ledger  *schedule.Ledger
	changed bool // since the last commit

	definition pipeline.Definition
	plan       schedule.Plan // nil if there is an obstacle
	obstacle   error         // why the definition cannot be repaired

	index   past.TimeIndex
	indexed *schedule.Request // whose pieces share the index

	closed       windows.Tick
	waitingFor   string
	waitingSince time.Time
}

// start adds a worker. The caller must refresh the worker before it releases the lock.
func (t *term) start(name string, ledger *schedule.Ledger) *worker {
	ctx, stop := context.WithCancel(t.ctx)
	w := &worker{term: t, name: name, ledger: ledger, wake: make(chan struct{}, 1), stop: stop, interrupt: func() {}, closed: windows.Unset}
	t.workers[name] = w
	t.running.Go(func() { w.run(ctx) })
	return w
}

// refresh adapts the worker to the stored definition. If the pipeline is deleted, refresh removes the worker.
func (w *worker) refresh() {
	value := w.o.Settings.Get(settings.Pipeline + w.name)
	if value == nil {
		w.stop()
		delete(w.workers, w.name)
		w.obsolete = append(w.obsolete, ledgerPrefix+w.name)
		w.publish(w.name, nil)
		return
	}

	edition := crc32.ChecksumIEEE(value)
	if w.plan != nil && edition == w.ledger.Edition {
		return
	}

	w.interrupt()
	w.obstacle = w.compile(value)
	if w.obstacle != nil {
		w.mark(nil)
		return
	}

	if edition != w.ledger.Edition {
		w.ledger.Follow(w.plan, edition)
		w.changed = true
		w.noteOutcome(w.name, nil) // the edit may have removed the cause of a failure
	}
	w.show()
	pause.Wake(w.wake)
}

func (w *worker) compile(value []byte) error {
	w.definition = pipeline.Definition{}
	w.plan = nil
	if err := w.o.Settings.ParsePipeline(value, &w.definition); err != nil {
		return err
	}

	compiled, err := w.o.Compile(w.ctx, w.definition)
	if err == nil {
		w.plan = compiled.Plan
	}
	return err
}

// mark adds marks to the ledger. If there is an obstacle, the marks and all pending work become a report.
func (w *worker) mark(list []marks.Mark) {
	if w.obstacle != nil {
		cause := cmp.Or(errors.Unwrap(w.obstacle), w.obstacle) // without the words up to "because"
		reason := reasons.Reason{Code: reasons.Unrepairable, Subject: cause.Error()}
		if reported := w.ledger.Abandon(list, reason, w.now()); reported {
			w.changed = true
		}
	} else {
		w.ledger.Mark(w.plan, list, w.now())
		w.changed = true
	}
	w.show()
	pause.Wake(w.wake)
}

// save commits the ledger with some rows.
func (w *worker) save(rows []eventlog.Record) error {
	w.changed = true
	return w.commit(rows)
}

func (w *worker) show() {
	problem := w.setbackOf(w.name).cause
	if time.Since(w.waitingSince) >= reportAfter {
		problem = cmp.Or(w.waitingFor, problem)
	}
	w.publish(w.name, w.ledger.Status(w.closed, problem, w.now()))
}

// wait notes why the worker waits for its pipeline, or "" if it does not.
func (w *worker) wait(reason string) {
	if w.waitingFor == "" {
		w.waitingSince = time.Now()
	}
	w.waitingFor = reason
	w.show()
}

// during calls f with the lock, unless the step of ctx was interrupted.
func (w *worker) during(ctx context.Context, f func() error) error {
	return w.locked(func() error {
		if ctx.Err() == nil {
			w.refresh() // followSettings may not have had its turn
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return f()
	})
}

func (w *worker) run(ctx context.Context) {
	for ctx.Err() == nil {
		sleep, err := w.step(ctx)
		if err != nil { // the step was interrupted, or the term has ended
			continue
		}

		select {
		case <-ctx.Done():
		case <-w.wake:
		case <-time.After(sleep):
		}
	}
}

// step runs one piece if a piece is ready, and returns how long the worker may sleep.
func (w *worker) step(ctx context.Context) (sleep time.Duration, err error) {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()

	var awaited windows.Span
	var pending bool
	a := &attempt{worker: w}
	err = w.locked(func() error {
		w.interrupt = interrupt
		a.plan = w.plan
		a.definition = w.definition

		awaited, pending = w.ledger.Awaited(w.plan)
		if !pending && ctx.Err() == nil { // without work, nothing is delayed
			w.noteOutcome(w.name, nil)
			w.wait("")
		}
		return nil
	})
	if err != nil || !pending {
		return maxSleep, err
	}

	closure, obstacle := w.o.Pipelines.Closed(ctx, w.name)
	if obstacle = cmp.Or(w.o.Trouble(), obstacle); obstacle != nil {
		return pollInterval, w.during(ctx, func() error {
			w.wait(obstacle.Error())
			return nil
		})
	}
	if awaited.Last() > closure.Closed {
		w.await(ctx, a.plan.NextEnd(max(awaited.After, closure.Closed)))
	}

	var ready bool
	err = w.during(ctx, func() error {
		w.closed = closure.Closed
		a.closure = closure
		a.refills = w.refillsOf(closure.Writers)

		if w.ledger.Conclude(w.plan, closure.Due) {
			return w.save(nil)
		}
		if time.Now().After(w.setbackOf(w.name).until) {
			a.piece, ready = w.ledger.Next(w.plan, closure.Closed, w.now())
		}
		sleep = w.waitForWindow(awaited.First(), &closure)
		return nil
	})
	if !ready {
		return sleep, err
	}
	return 0, a.run(ctx)
}

// waitForWindow notes whether the window with an end is overdue, and returns the time until the next look.
func (w *worker) waitForWindow(end windows.Tick, closure *streams.Closure) time.Duration {
	overdue := windows.Span{After: closure.Closed, Until: closure.Due}
	if overdue.Has(end) {
		w.wait("the pipeline has not closed these windows yet, because it or a pipeline that it reads is behind")
	} else {
		w.wait("")
	}

	untilDue := max(end-closure.Due, 0)
	return max(min(untilDue, windows.Ticks(maxSleep)).Duration(), pollInterval)
}

// await asks the idle partitions to close the window with an end. The next step repeats the request.
func (w *worker) await(ctx context.Context, end windows.Tick) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if err := w.o.Pipelines.AwaitClosed(ctx, w.name, end); err != nil {
		w.o.Logger.Debug("cannot tell all nodes which window a repair waits for", "pipeline", w.name, "err", err)
	}
}
