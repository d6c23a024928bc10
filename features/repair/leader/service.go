package leader

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/follower"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Options connect a [Service] to its node. Only AskLeader and Registerer may be nil.
type Options struct {
	Log       *eventlog.Log
	Hub       string
	Settings  *settings.Settings
	Pipelines Pipelines
	Past      pastsql.Repairs
	Doubts    *follower.Follower
	// TypeUses is [pastsql.Types.Uses].
	TypeUses func(reads func(field string) bool) []pastsql.TypeUse
	// Corrections returns the voids and corrections of a device.
	Corrections func(deviceID string) []remark.Correction
	// Compile compiles a stored definition, for use until ctx ends.
	Compile func(context.Context, pipeline.Definition) (*recompute.Pipeline, error)
	// Compute is [recompute.Pipeline.Run], unless a test wraps that method.
	Compute func(*recompute.Pipeline, context.Context, recompute.Piece, recompute.Options, func(recompute.Change) error) (recompute.Outcome, error)
	// AskLeader passes a call to the leader's [Service.Calls]. It is nil outside a cluster.
	AskLeader nodecall.Target
	Now       func() time.Time // follows the log's clock
	// Trouble returns why the node cannot write to its disk, or nil if it can.
	Trouble    func() error
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Pipelines is what the repairs need of the pipelines. [catalog.Catalog] and [streams.Runner] have the methods.
type Pipelines interface {
	UsesRepairs() bool
	EnsureRepairsTopic(ctx context.Context) error
	Closed(ctx context.Context, name string) (streams.Closure, error)
	AwaitRead(ctx context.Context, name string)
	AwaitClosed(ctx context.Context, name string, ends ...windows.Tick) error
}

// Service is one node's access to the repairs. It is safe for concurrent use.
type Service struct {
	o       Options
	topic   string
	known   *graph.Settings
	metrics *metrics

	// mu guards the following. It is never held during I/O, so the status stays available while the log is slow.
	mu       sync.Mutex
	term     *term  // nil unless this node leads, and has loaded the ledgers
	failure  string // why the previous term has ended, while there is no term
	statuses map[string]*pipelineapi.RepairStatus
	setbacks map[string]setback
}

// setback delays the next piece of a pipeline. It outlasts the term, because a refused row ends the term.
type setback struct {
	cause    string
	failures int
	until    time.Time
}

// New returns a service that does not lead yet.
func New(o Options) *Service {
	return &Service{
		o: o, topic: eventlog.RepairsTopic(o.Hub).Name, known: o.Doubts.Settings(), metrics: newMetrics(o.Registerer),
		statuses: map[string]*pipelineapi.RepairStatus{}, setbacks: map[string]setback{},
	}
}

func (s *Service) now() time.Time { return s.o.Now().UTC().Truncate(time.Millisecond) }

// stampsOf returns the stamps of a pipeline, which the caller must not change.
func (s *Service) stampsOf(name string) *settings.Stamps {
	return cmp.Or(s.known.Stamps()[name], &settings.Stamps{})
}

// Lead runs the repairs of the hub until ctx ends.
func (s *Service) Lead(ctx context.Context) {
	err := pause.Until(ctx, func() (bool, <-chan struct{}) {
		changed := s.o.Settings.NextChange()
		return s.o.Pipelines.UsesRepairs() || s.known.HasNotes(), changed
	})
	if err != nil {
		return
	}

	defer s.setTerm(nil, "")
	retry := pause.Backoff{First: 250 * time.Millisecond, Max: 10 * time.Second}
	for ok := true; ok; ok = retry.Wait(ctx) {
		began := time.Now()
		err := s.runTerm(ctx)
		if ctx.Err() != nil {
			return
		}

		s.o.Logger.Warn("the repairs of pipelines have stopped, and will start again", "err", err)
		s.metrics.failures.Inc()
		s.setTerm(nil, err.Error())
		if time.Since(began) > retry.Max {
			retry.Reset()
		}
	}
}

func (s *Service) setTerm(t *term, failure string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.term = t
	s.failure = failure
	if t == nil {
		clear(s.statuses)
		s.metrics.pending.Reset()
	}
}

// publish sets the status of a pipeline, which must not change afterwards. nil forgets the pipeline.
func (s *Service) publish(name string, status *pipelineapi.RepairStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if status == nil {
		delete(s.statuses, name)
		delete(s.setbacks, name)
		s.metrics.forget(name)
		return
	}
	s.statuses[name] = status
	s.metrics.pending.WithLabelValues(name).Set(float64(status.Due))
}

func (s *Service) setbackOf(name string) setback {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.setbacks[name]
}

// noteOutcome lengthens the setback of a pipeline after an error, and ends the setback otherwise.
func (s *Service) noteOutcome(name string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		delete(s.setbacks, name)
		return
	}

	failures := s.setbacks[name].failures + 1
	delay := pause.Backoff{First: time.Second, Max: time.Minute}.Delay(failures)
	s.setbacks[name] = setback{cause: err.Error(), failures: failures, until: time.Now().Add(delay)}
}
