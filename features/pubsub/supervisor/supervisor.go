package supervisor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/internal/loglimit"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Supervisor runs one router after the other. It is safe for concurrent use.
//
// Its goroutine lasts from [Start] to [Supervisor.Close], and so outlives the node's ports. Clients and
// sinks therefore get their last acknowledgements while the node stops.
type Supervisor struct {
	o         Options
	log       *eventlog.Log
	logger    *slog.Logger
	store     store
	processes processes
	metrics   metrics
	warnings  loglimit.Limiter

	stop context.CancelFunc
	done chan struct{}

	saved    atomic.Int64  // position of the saved state, as far as this node knows
	saveSoon chan struct{} // has a token if somebody waits for a save
	needed   atomic.Int64  // the oldest offset that a queue needs
	heldBack chan struct{} // has a token if retention waits for a round of copying
	grown    chan struct{} // has a token if a round of copying may be due
	saveDue  chan struct{} // has a token if a save may be due
	loss     atomic.Pointer[Loss]
	current  atomic.Pointer[router.Router]

	mu      sync.Mutex    // guards the following, and changes of current
	changed chan struct{} // closed and replaced when current changes
	problem *Problem
}

// Start starts a Supervisor, and returns at once. The caller must close it.
func Start(o Options) *Supervisor {
	o.ensureDefaults()
	s := &Supervisor{
		o: o, log: o.Router.Log, logger: o.Router.Logger, metrics: newMetrics(o.Router.Registerer),
		store:     store{log: o.Router.Log, hub: o.Hub, topic: eventlog.MQTTStateTopic(o.Hub), logger: o.Router.Logger},
		processes: processes{own: o.Process, runs: o.Runs, alone: o.Alone, now: o.Router.Now, missing: map[string]time.Time{}},
		done:      make(chan struct{}), saveSoon: make(chan struct{}, 1), changed: make(chan struct{}),
		heldBack: make(chan struct{}, 1), grown: make(chan struct{}, 1), saveDue: make(chan struct{}, 1),
	}
	s.setRouter(nil)
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	go func() {
		defer close(s.done)
		s.run(ctx)
	}()
	return s
}

// Close saves the state if this node leads, and stops the router.
func (s *Supervisor) Close() {
	s.stop()
	<-s.done
}

// run starts routers until ctx ends.
func (s *Supervisor) run(ctx context.Context) {
	retry := pause.Backoff{First: 10 * time.Millisecond, Max: time.Second}
	for {
		loaded, err := s.load(ctx)
		if err == nil {
			err = s.serve(ctx, loaded)
		}
		if ctx.Err() != nil {
			return
		}
		s.report(err)
		retry.Wait(ctx)
	}
}

// serve runs a router until ctx ends or the router's state is of no more use.
func (s *Supervisor) serve(ctx context.Context, l *loaded) error {
	o := s.o.Router
	o.Topic, o.State, o.Process, o.Alive = l.topic, l.state, s.processes.newRouter(), s.processes.alive
	o.Lost, o.SaveWanted = s.noteLoss, s.SaveSoon
	o.Grown = func() {
		pause.Wake(s.grown)
		pause.Wake(s.saveDue)
	}
	r, err := router.New(o)
	if err != nil {
		return err
	}
	defer r.Close()
	// The router must still follow the log during the last save.
	following, stopFollowing := context.WithCancel(context.WithoutCancel(ctx))
	serving, fail := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stopFollowing()
	defer fail(nil)
	wg.Go(func() { fail(r.Run(following)) })

	if err := s.catchUp(serving, r, o.Process); err != nil {
		return errors.Join(context.Cause(serving), err)
	}
	s.setRouter(r)
	defer s.setRouter(nil)
	wg.Go(func() { (&carrier{s: s, router: r}).run(serving) })
	k := &saver{s: s, router: r, mark: l.mark, savedAt: o.Now()}
	defer k.endTerm()
	fail(k.run(serving))
	if ctx.Err() != nil {
		k.saveLast(following)
		return nil
	}
	s.logger.Warn("the mqtt broker loads its state again, and disconnects its clients on this node", "err", context.Cause(serving))
	return context.Cause(serving)
}

// catchUp replays the log, and ends the connections of this process's earlier routers. The leader would
// not end those, because their process is alive. A hub's only node also ends the connections of all other
// processes, so that the log has their end before anything that their clients do next.
func (s *Supervisor) catchUp(ctx context.Context, r *router.Router, name string) error {
	if err := r.CatchUp(ctx); err != nil {
		return err
	}
	var gone []state.Record
	r.View(func(st *state.State) {
		for _, other := range st.Processes() {
			if other != name && (s.o.Alone || s.processes.isOwn(other)) {
				gone = append(gone, &state.Gone{Process: other})
			}
		}
	})
	if len(gone) == 0 {
		return nil
	}
	return r.Append(ctx, gone...)
}

// Sweep does the leader's periodic work until ctx ends, apart from saving. The node calls it only while its
// ports are open, because a will must not become due while its client has no way to come back.
func (s *Supervisor) Sweep(ctx context.Context) {
	for pause.Tick(ctx, s.o.Tick) {
		if r := s.Router(); r != nil && s.o.Leads() {
			if err := s.sweep(ctx, r); err != nil && ctx.Err() == nil {
				s.warn("cannot publish due mqtt wills or end expired sessions; trying again", err)
			}
		}
	}
}

func (s *Supervisor) sweep(ctx context.Context, r *router.Router) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	var limits state.Limits
	r.View(func(st *state.State) { limits = st.Limits() })
	if wanted := s.o.Limits; limits != wanted {
		if err := r.Append(ctx, &wanted); err != nil {
			return fmt.Errorf("cannot store the broker's limits: %w", err)
		}
	}
	return r.Sweep(ctx)
}

// warn logs two lines per minute at most, because what has failed is tried again every second.
func (s *Supervisor) warn(message string, err error) {
	if ok, suppressed := s.warnings.Allow(s.o.Router.Now, 2); ok {
		s.logger.Warn(message, "err", err, "suppressed", suppressed)
	}
}
