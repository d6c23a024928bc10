package leader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const (
	// A worker looks for closed windows every pollInterval while they are due, and at least every maxSleep.
	pollInterval = 250 * time.Millisecond
	maxSleep     = time.Minute
	// retryInterval is the pause after the disk or the log has failed.
	retryInterval = time.Second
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
	deleted    bool          // only the pipeline's tables are left

	sawIDs, sawRows time.Time // see [upkeep]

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

// refresh adapts the worker to the stored definition. If the hub has forgotten the pipeline, refresh removes the worker.
func (w *worker) refresh() {
	value := w.o.Settings.Get(settings.Pipeline + w.name)
	if value == nil {
		w.retire()
		return
	}

	if w.deleted { // an accept of the deleted pipeline's rows is no request of the new pipeline
		w.ledger, w.deleted = w.ledger.Retire(), false
	}
	w.followOutputs()

	edition := crc32.ChecksumIEEE(value)
	if w.plan != nil && edition == w.ledger.Edition {
		return
	}

	hadPlan := w.plan != nil
	w.obstacle = w.compile(value)
	if hadPlan || w.plan != nil {
		w.interrupt()
	}
	if w.obstacle != nil {
		w.abandon()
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

// followOutputs gives each table its present output, and each new output a table.
func (w *worker) followOutputs() {
	p := w.known.Graph().Pipeline(w.name)
	for _, t := range w.ledger.Tables {
		if o := p.Output(t.Topic); o != t.Output {
			t.Follow(o)
			w.changed = true
		}
	}
	if p == nil {
		return
	}

	for _, o := range p.Outputs {
		if o.Windowed { // any other output needs a table only if its source has lost rows
			w.tableFor(o)
		}
	}
}

// tableFor returns the table of an output, which it adds if there is none.
func (w *worker) tableFor(o *graph.Output) *tables.Table {
	if w.ledger.Table(o.Topic) == nil {
		w.ledger.Tables = append(w.ledger.Tables, tables.New(o))
		w.changed = true
	}
	return w.ledger.Table(o.Topic)
}

// retire ends the work of a deleted pipeline. Its tables stay for as long as the hub keeps its stamps.
func (w *worker) retire() {
	if !w.o.Settings.Has(settings.PipelineStamps+w.name) || len(w.ledger.Tables) == 0 {
		w.stop()
		delete(w.workers, w.name)
		w.forget(schedule.KeyPrefix + w.name)
		for _, t := range w.ledger.Tables {
			w.forget(t.Key())
		}
		w.publish(w.name, nil)
		return
	}
	if w.deleted {
		return
	}

	w.interrupt()
	w.ledger, w.plan, w.obstacle = w.ledger.Retire(), nil, nil
	w.deleted, w.changed = true, true
	w.followOutputs()
	w.publish(w.name, nil)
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

// abandon ends the work of a pipeline that has an obstacle.
func (w *worker) abandon() {
	cause := cmp.Or(errors.Unwrap(w.obstacle), w.obstacle) // without the words up to "because"
	if hadWork := w.ledger.Abandon(cause.Error(), w.now()); hadWork {
		w.changed = true
	}
}

// mark adds marks to the ledger.
func (w *worker) mark(list []marks.Mark) {
	if w.hasAcceptingReader() {
		w.ledger.RenewDoubts(list, w.now())
	}

	w.ledger.Mark(w.plan, list, w.now())
	w.changed = true
	pause.Wake(w.wake)
}

// request adds a request. A remedy goes on down the chain.
func (w *worker) request(r pipelineapi.Repair) error {
	if r.Accept && len(w.ledger.Tables) == 0 {
		return fmt.Errorf("the pipeline has no windows, and so no doubtful rows of its own; accept those of the pipeline that a warning names%.0w", device.ErrArgument)
	}
	if err := w.ledger.Request(w.plan, r); err != nil {
		return err
	}

	if r.Doubtful && !r.DryRun && !r.Accept { // a dry run writes nothing that a reader could compute from
		at := slices.IndexFunc(w.ledger.Requests, func(own *schedule.Request) bool { return own.ID == r.ID })
		w.ledger.Requests[at].Chain = w.requestChain(r)
	}
	return nil
}

// cancel ends the request with an ID, or all requests if the ID is empty, also further down the chain.
func (w *worker) cancel(id string) {
	for _, r := range w.ledger.Requests {
		if id != "" && id != r.ID {
			continue
		}

		for _, name := range r.Chain {
			if reader := w.workers[name]; reader != nil {
				reader.ledger.Cancel(r.ID)
				reader.changed = true
				reader.interrupt()
			}
		}
	}

	w.ledger.Cancel(id)
	w.interrupt()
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

	status := w.ledger.Status(w.name, w.closed, problem, w.now())
	if hasNews := !w.ledger.IsBlank() || problem != "" || len(status.Kept) > 0; !hasNews {
		status = nil
	}
	w.publish(w.name, status)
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

	err = w.locked(func() error {
		w.interrupt = interrupt
		return nil
	})
	if err != nil {
		return 0, err
	}
	if obstacle := w.keepUp(ctx); obstacle != nil {
		return retryInterval, w.waitFor(ctx, obstacle)
	}

	var awaited windows.Span
	var pending, upToDate bool
	a := &attempt{worker: w}
	err = w.locked(func() error {
		a.plan = w.plan
		a.definition = w.definition

		awaited, pending = w.ledger.Awaited(w.plan)
		upToDate = w.isUpToDate() && (pending || len(w.ledger.Unplanned()) == 0)
		if !pending && ctx.Err() == nil { // without work, nothing is delayed
			w.noteOutcome(w.name, nil)
			w.wait("")
		}
		return nil
	})
	switch {
	case err != nil || ctx.Err() != nil:
		return 0, cmp.Or(err, ctx.Err())
	case !pending && !upToDate:
		return pollInterval, nil
	case !pending:
		return maxSleep, nil
	}

	closure, obstacle := w.o.Pipelines.Closed(ctx, w.name)
	if obstacle != nil {
		return pollInterval, w.waitFor(ctx, obstacle)
	}
	if awaited.Last() > closure.Closed {
		w.await(ctx, a.plan.NextEnd(max(awaited.After, closure.Closed)))
	}

	var ready bool
	err = w.during(ctx, func() error {
		w.closed = closure.Closed
		a.closure = closure
		if !w.isUpToDate() {
			sleep = pollInterval
			return nil
		}

		if w.ledger.Conclude(w.plan, closure.Due) {
			return w.save(nil)
		}
		if time.Now().After(w.setbackOf(w.name).until) {
			a.piece, ready = w.ledger.Next(w.plan, closure.Closed, w.now())
		}
		if ready {
			w.wait("")
			a.begin()
			return nil
		}

		// A round may have dropped its windows, which the other nodes must see.
		sleep = w.waitForWindow(awaited.First(), &closure)
		return w.save(nil)
	})
	if !ready {
		return sleep, err
	}
	return 0, a.run(ctx)
}

// waitFor notes why the worker cannot go on.
func (w *worker) waitFor(ctx context.Context, obstacle error) error {
	return w.during(ctx, func() error {
		w.wait(obstacle.Error())
		return nil
	})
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
