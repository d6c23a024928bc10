package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// Options say which core a host runs.
type Options struct {
	Name      string // the transactional id, which also names the core on shared topics
	Kind      string // KindDevices or KindPipelines
	Source    string // input topic
	Partition int32
	Feed      *Feed
	// Shift is added to Partition to find the core's [Host.Book]. It must never change for a core.
	Shift int32
	// Current has requests wait until the core has applied what the log held when
	// its term began.
	Current bool
	// BoundedInput says that the input must not outgrow a limit, and is trimmed as far as Group.Floor allows.
	// While the core cannot write snapshots, Floor protects only the records that a restart replays.
	BoundedInput bool
	Hooks        Hooks
	// Left is called on the host's goroutine when this process has stopped running the core because
	// it no longer owns the partition. It may be nil.
	Left func()
}

// Kinds of cores, as metrics and statuses name them.
const (
	KindDevices   = "devices"
	KindPipelines = "pipelines"
)

// Host owns one core on one goroutine: it recovers the core, feeds it, commits
// its effects and flushes its state, one term after the other (design 3.4).
type Host struct {
	Options
	group    *Group
	logger   *slog.Logger
	requests chan *request
	wake     chan struct{} // holds one token after tell
	saveNow  chan struct{} // holds one token when there is news about retention
	cancel   context.CancelFunc
	status   atomic.Pointer[Status]
	rewind   atomic.Int64 // oldest input offset that a rebuild would need, -1: none known
	arrival  atomic.Int64 // arrival clock of the newest checkpoint, whoever committed it
	flushed  atomic.Int64 // input offset that the store has applied
	alarm    atomic.Bool  // that offset is no longer in the log
	stopped  chan struct{}
	gone     atomic.Bool // the core is not needed any more: its last term drops its state
	news     news
	caughtUp atomic.Bool               // the copy of the core has reached the newest checkpoint
	signed   atomic.Pointer[time.Time] // when the newest successful commit of this process began
	saved    atomic.Pointer[saved]     // nil: nobody has looked at the store
	looks    chan chan struct{}        // asks for a look while another process has the core
	owned    bool                      // it has committed, so whoever commits later has taken over; its goroutine's own
	begun    int64                     // offset of the checkpoint from which the newest term began, -1: none; its goroutine's own

	expiry           atomic.Pointer[expiry]
	wantedFloor      atomic.Int64 // see Group.RaiseFloor
	refusedSnapshot  atomic.Pointer[refusedSnapshot]
	damagedSnapshots idSet  // IDs that CheckSnapshots passes to WatchRetention
	rescue           rescue // its goroutine's own

	// hanging is the last term's [eventlog.ErrHanging], which the status keeps while the next term waits again.
	hanging string
}

// Status says what a core's host is doing, for health and explain.
type Status struct {
	Core      string
	Kind      string
	Source    string
	Partition int32
	State     string // "starting", "recovering", "running", "waiting", "fenced", "stopped", "elsewhere", "copying"
	Cause     string // why it is not running, with the remedy
	Position  int64
	Committed int64
	Lag       int64
	Since     time.Time
	Away      time.Time // since when it has not been running; zero while it is
	Skipped   Gap       // the newest one that this process has found
}

func New(g *Group, o Options) *Host {
	h := &Host{
		Options: o, group: g,
		logger:   g.Logger.With("core", o.Name),
		requests: make(chan *request, requestQueue),
		wake:     make(chan struct{}, 1),
		saveNow:  make(chan struct{}, 1),
		stopped:  make(chan struct{}),
		news:     news{changed: make(chan struct{}, 1)},
		looks:    make(chan chan struct{}),

		damagedSnapshots: new(sync.Map),
	}
	h.rewind.Store(-1)
	h.expiry.Store(&expiry{maxAge: longestAge})
	h.arrival.Store(int64(windows.Unset))
	h.setStatus("starting", "")
	return h
}

// Arrival is the arrival clock as of the newest checkpoint of the core that this process knows
// of, windows.Unset before the first record.
func (h *Host) Arrival() windows.Tick { return windows.Tick(h.arrival.Load()) }

// Status says what the host is doing.
func (h *Host) Status() Status { return *h.status.Load() }

func (h *Host) setStatus(state, cause string) {
	s := Status{Core: h.Name, Kind: h.Kind, Source: h.Source, Partition: h.Partition, State: state, Cause: cause, Since: h.group.Now()}
	if old := h.status.Load(); old != nil {
		s.Position, s.Committed, s.Lag, s.Away, s.Skipped = old.Position, old.Committed, old.Lag, old.Away, old.Skipped
	}
	switch {
	case state == "running", state == "elsewhere", state == "copying":
		s.Away = time.Time{}
	case s.Away.IsZero():
		s.Away = s.Since
	}
	h.status.Store(&s)
}

// Tell makes the host look for changes of its core at its next step.
func (h *Host) Tell() { pause.Wake(h.wake) }

// run serves the core until ctx ends, whenever this process has its partition.
func (h *Host) run(ctx context.Context) {
	if h.group.Owners == nil {
		h.serve(ctx, nil, nil)
		return
	}
	for {
		t, w := h.tenure(ctx)
		if t == nil {
			return
		}
		within, stop := t.within(ctx, h)
		h.serve(within, t, w)
		stop()
		h.refuseAll()
		if h.Left != nil {
			h.Left()
		}
		t.ended(h)
	}
}

// serve lives terms until ctx ends. What a failed term did not commit is simply
// done again by the next. The first goes on with the copy, if there is one.
func (h *Host) serve(ctx context.Context, tenure *tenure, w *warm) {
	h.group.running.Add(1)
	defer h.group.running.Add(-1)
	retry := pause.Backoff{First: 50 * time.Millisecond, Max: 5 * time.Second}
	for {
		started := h.group.Now()
		err := h.guarded(ctx, tenure, w)
		w, h.hanging = nil, ""
		if errors.Is(err, eventlog.ErrHanging) {
			h.hanging = err.Error()
		}
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, errPlans) {
			// Nothing is broken: the next term recovers from the store instead of the copy.
			h.logger.Debug("recovering a partition without its standby copy", "err", err)
			continue
		}
		if errors.Is(err, errMoved) {
			pause.For(ctx, claimWithin)
			continue
		}
		class := eventlog.Classify(err)
		switch {
		case tenure != nil:
		case h.group.Heartbeat == 0 && class == eventlog.Fenced:
			class = eventlog.NewTerm // nobody else has this log: it gave up a transaction by itself
		case h.group.Heartbeat > 0 && class != eventlog.Fenced && h.taken(ctx):
			class = eventlog.Fenced
		}
		if h.group.Now().Sub(started) > 10*time.Second {
			retry.Reset()
		}
		switch class {
		case eventlog.Fenced:
			h.group.metrics.fences.WithLabelValues(h.Kind).Inc()
			h.setStatus("fenced", "another node also claims this partition; stop one of the two nodes")
			h.logger.Warn("another node has taken over this partition; this node has stopped writing to it", "err", err)
			if tenure != nil {
				// Its first checkpoint ends this tenure. If there is none, it was gone before it
				// could write one.
				if !pause.For(ctx, claimWithin) {
					return
				}
				continue
			}
			// An older process that mistook its loss for a failure of the log may
			// have come back: it goes away at the next try.
			if h.earlierOwner(ctx) && retry.Wait(ctx) {
				continue
			}
			if !h.awaitStandstill(ctx) {
				return
			}
		default:
			wait := retry.Next()
			var sink *eventlog.SinkError
			if errors.As(err, &sink) && h.Hooks.Refused(ctx, sink) {
				h.logger.Error("a topic rejected rows; the pipelines or routes that write to it are suspended", "topic", sink.Topic, "err", err)
			} else {
				h.logger.Warn("partition processing stopped and will restart from the last checkpoint; the partition's devices or pipelines wait for that restart", "err", err, "again_in", wait)
			}
			h.setStatus("waiting", err.Error())
			if !pause.For(ctx, wait) {
				return
			}
		}
	}
}

// guarded runs a term and turns a panic in it into its error: a fault in one
// core stops that core's term, not the node.
func (h *Host) guarded(ctx context.Context, tenure *tenure, w *warm) (err error) {
	defer func() {
		if r := recover(); r != nil {
			h.logger.Error("partition processing panicked and will restart from the last checkpoint; report this bug with the stack trace", "panic", r, "stack", string(debug.Stack()))
			err = fmt.Errorf("the processing of partition %s panicked: %v", h.Name, r)
		}
	}()
	return h.term(ctx, tenure, w)
}
