package engine

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

const (
	// The pause before a new term doubles with each failure in a row, between these bounds.
	firstRetry, lastRetry = 200 * time.Millisecond, 10 * time.Second
	// fencedPause is the least pause after another node has taken over. It gives this node the time to
	// learn that it is not the owner any more.
	fencedPause = 3 * time.Second
	// steadyTerm is how long a term must last so that its failure does not count as one in a row.
	steadyTerm = 30 * time.Second
	// failuresToReport is the number of failures in a row from which the engine counts as unable to run.
	failuresToReport = 4
)

// Engine runs the alarm rules while this node is their owner, and answers requests on every node. Its
// methods are safe for concurrent use.
type Engine struct {
	o       Options
	state   eventlog.TopicSpec
	metrics *metrics
	calls   atomic.Int64 // that wait for a term
	stored  storedAlarms

	mu      sync.Mutex // guards the following
	desk    *desk      // of the running term; nil if there is none
	dormant bool       // this node is the owner, and has found that no alarm is stored
	failure *Problem   // why terms keep failing
	trouble *Problem   // of the running term
}

// New returns an engine that does nothing until Run is called.
func New(o Options) *Engine {
	o.BufferBytes = cmp.Or(o.BufferBytes, 4<<20)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = func() time.Time {
			_, stamp := o.Log.Now()
			return stamp
		}
	}
	return &Engine{o: o, state: eventlog.AlarmStateTopic(o.Hub), metrics: newMetrics(o.Registerer)}
}

func (e *Engine) now() windows.Tick { return windows.TickOf(e.o.Now()) }

func (e *Engine) owns() bool { return e.o.Owns == nil || e.o.Owns() }

func (e *Engine) hasRules() bool { return len(e.o.Rules.List()) > 0 || len(e.o.Rules.Broken()) > 0 }

func (e *Engine) locked(change func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	change()
}

// Run runs one term after the other, until ctx ends or this node is not the owner. It is a [lead.Job.Run].
func (e *Engine) Run(ctx context.Context) {
	defer e.locked(func() { e.dormant, e.failure = false, nil })
	defer e.stored.tracker.Store(nil)
	for failures := 0; ctx.Err() == nil && e.owns(); {
		began := time.Now()
		err := e.runTerm(ctx)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			failures = 0
			e.sleep(ctx)
			continue
		}
		if time.Since(began) >= steadyTerm {
			failures = 0
		}
		failures++
		pause.For(ctx, e.failed(err, failures))
	}
}

// sleep returns when the hub has a rule, or when ctx ends.
func (e *Engine) sleep(ctx context.Context) {
	e.locked(func() { e.dormant, e.failure = true, nil })
	defer e.locked(func() { e.dormant = false })
	_ = pause.Until(ctx, func() (bool, <-chan struct{}) { // the caller looks at ctx
		changed := e.o.RulesChanged()
		return e.hasRules(), changed
	})
}

// failed reports the error that has ended a term, and returns the pause before the next term.
func (e *Engine) failed(err error, failures int) time.Duration {
	e.metrics.failures.Inc()
	wait := pause.Backoff{First: firstRetry, Max: lastRetry}.Delay(failures)
	if !e.hasRules() { // a hub that does not use alarms may lack the right to look for their topic
		e.o.Logger.Debug("cannot check for the alarms of deleted rules", "err", err)
		e.locked(func() { e.failure = nil })
		return wait
	}
	if eventlog.Classify(err) == eventlog.Fenced {
		e.o.Logger.Info("another node has taken over the alarm rules", "err", err)
		if e.o.Owns != nil {
			wait += fencedPause + rand.N(fencedPause)
		}
	} else if failures == 1 || failures == failuresToReport {
		e.o.Logger.Warn("cannot run the alarm rules; they go on from their last commit as soon as possible", "err", err)
	}
	if failures >= failuresToReport {
		e.locked(func() { e.failure = cannotRun(err).after(e.failure) })
	}
	return wait
}
