package udf

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Limits of one call. Reaching the limit of memory or depth depends on nothing but the call,
// except that the layouts of an actor take a little of its memory.
const (
	maxMemory = 32 << 20
	maxDepth  = 2000 // frames; a call through a built-in function, such as forEach, takes several

	// Any number of calls can use smallMemory at once. A call that needs more is started again
	// with maxMemory, as one of at most largeCalls. That bounds the memory of a node, however many
	// of its partitions run away together.
	smallMemory = 2 << 20
	largeCalls  = 2
)

var (
	errTime      = &sql.Runaway{Reason: "exceeded the time limit"}
	errMemory    = &sql.Runaway{Reason: fmt.Sprintf("exceeded the memory limit of %d MiB", maxMemory>>20)}
	errRecursion = &sql.Runaway{Reason: fmt.Sprintf("exceeded the recursion limit of %d nested calls", maxDepth)}
)

// Engine runs user functions. It is safe for concurrent use, and takes no memory before the first
// call.
type Engine struct {
	idle  pool
	large chan struct{} // has an element for each running call with maxMemory
}

// NewEngine returns an engine. The caller must close it.
func NewEngine() *Engine {
	return &Engine{idle: pool{limit: runtime.GOMAXPROCS(0) + 1}, large: make(chan struct{}, largeCalls)}
}

// Close frees the memory of the engine. A call that is still running frees its own when it ends.
func (e *Engine) Close() { e.idle.close() }

// Run runs a call for at most the given CPU time, or without a time limit if that is 0. It returns the
// result and the time that counted against the limit. The error is a *sql.Runaway if the call
// exceeded a limit, and otherwise describes an exception or an unusable result.
func (e *Engine) Run(c *sql.UserCall, limit time.Duration) (result windows.Value, took time.Duration, err error) {
	if c.Function.Actor {
		took, err = e.runActor(c, limit)
		return windows.Value{}, took, err
	}
	took, err = e.run(addressOf(c), limit, func(m *machine, l limits) { result = m.call(c, l) })
	if err != nil && c.Function.Decoder {
		return windows.Value{}, took, decoderError(err)
	}
	if err != nil {
		return windows.Value{}, took, withTimeHint(err, c.Args)
	}
	return result, took, nil
}

// Check returns an error if no call of the function could succeed: its file has a syntax error,
// throws, or does not define a function, aggregate or actor.
func (e *Engine) Check(f *sql.UserFunction, limit time.Duration) error {
	_, err := e.run(0, limit, func(m *machine, l limits) {
		c := &sql.UserCall{Function: f}
		if entry := m.enter(m.load(c, l), c, l); f.Aggregate {
			m.newAggregate(entry)
		}
	})
	return err
}

// A job uses a machine within limits. Running it again has the same effect.
type job func(m *machine, l limits)

// run runs a job with as much memory as it needs. The caller is any number that is the same for
// consecutive calls of one goroutine: see pool.
func (e *Engine) run(caller uintptr, limit time.Duration, j job) (time.Duration, error) {
	took, err := e.timed(caller, limit, limits{memory: smallMemory}, j)
	if !errors.Is(err, errMemory) {
		return took, err
	}
	return e.runLarge(caller, limit, took, j)
}

// runLarge repeats a job that has exceeded smallMemory after the given time.
func (e *Engine) runLarge(caller uintptr, limit, took time.Duration, j job) (time.Duration, error) {
	e.large <- struct{}{}
	defer func() { <-e.large }()
	if limit > 0 {
		limit = max(limit-took, 1)
	}
	more, err := e.timed(caller, limit, limits{memory: maxMemory}, j)
	return took + more, err
}

// runUnclocked is run for a job whose time is not added to that of other calls for the same row. A job
// that ends within a short wall time has kept its limit of CPU time too, so only a longer job is run
// again with the thread's clock. Reading that clock is a system call, and a tenth of a simple call.
func (e *Engine) runUnclocked(caller uintptr, limit time.Duration, j job) (time.Duration, error) {
	if limit > 2*watchdogStep {
		took, err := e.attempt(caller, watchdogStep, limits{memory: smallMemory, repeatable: true}, j)
		if errors.Is(err, errMemory) {
			return e.runLarge(caller, limit, took, j)
		}
		if !errors.Is(err, errTime) && !errors.Is(err, errGuarded) {
			return took, err
		}
	}
	return e.run(caller, limit, j)
}

// shortCall is the wall time below which a call is charged that time, which saves a system call.
const shortCall = time.Millisecond

// timed runs a job for at most the given CPU time, or without a time limit if that is 0.
//
// The calling thread checks its own CPU time while it interprets code (see poll). Only the watchdog
// can stop a built-in function, and the watchdog goes by wall time, because not every system lets
// it read another thread's clock without cgo. If the watchdog stops a job that has CPU time left, the
// node was short of processors, and the job runs again with more wall time.
func (e *Engine) timed(caller uintptr, limit time.Duration, l limits, j job) (time.Duration, error) {
	if limit == 0 {
		return e.attempt(caller, 0, l, j)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for wall := limit + limit/4; ; wall *= 4 {
		began := threadTime()
		l.deadline = began + limit
		took, err := e.attempt(caller, wall, l, j)
		if took >= shortCall {
			took = threadTime() - began
		}
		if took >= limit {
			return took, errTime
		}
		if !errors.Is(err, errTime) {
			return took, err
		}
	}
}

// attempt runs a job on a machine that no other call uses, for at most the given wall time.
func (e *Engine) attempt(caller uintptr, limit time.Duration, l limits, j job) (took time.Duration, err error) {
	m := e.idle.take(caller)
	if m == nil {
		if m, err = newMachine(); err != nil {
			return 0, &sql.Runaway{Reason: "could not run: " + err.Error()}
		}
	}
	if limit > 0 {
		m.watchdog.watch(limit)
	}
	err = protect(m, l, j)
	if limit > 0 {
		var revoked bool
		if took, revoked = m.watchdog.stop(); revoked {
			err = errTime
		}
	}
	// Closing a machine is what returns its pages, and a deep stack, to the system.
	if _, runaway := errors.AsType[*sql.Runaway](err); runaway || l.memory > smallMemory {
		m.close()
		return took, err
	}
	e.idle.put(m, caller)
	return took, err
}

// protect runs a job and turns the panic that ends it into an error.
func protect(m *machine, l limits, j job) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.err
		case outOfMemory:
			err = errMemory
		default: // the watchdog's fault, or a bug in the interpreter that must not end the node
			err = &sql.Runaway{Reason: "crashed the JavaScript engine"}
			if fault, ok := p.(interface{ Addr() uintptr }); ok && m.guard.noteFault(fault.Addr()) {
				err = errGuarded
			}
		}
	}()
	j(m, l)
	return nil
}
