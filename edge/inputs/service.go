package inputs

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Options configure a Service.
type Options struct {
	Log      *eventlog.Log
	Hub      string // the node's name, with which its topics begin
	DeviceID string // the gateway's device; only its modules have inputs
	// ExpiresIn returns how long a message has left to live, as forward.Clock does.
	ExpiresIn func(*forward.Message) time.Duration
	// MaxBytes limits the waiting records of all inputs together. Pipelines may keep about half as
	// much in addition, for their open windows.
	MaxBytes int64
	// Pipelines is nil if there are no pipeline modules.
	Pipelines  Pipelines
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are not exposed
}

// Pipelines are the modules that read their input topics themselves.
type Pipelines interface {
	// Progress returns how far a pipeline has come in a topic, and false if no pipeline reads the topic.
	Progress(topic string) (Progress, bool)
	// Save asks the pipeline of a topic to raise Progress.Saved to its position. It does not wait.
	Save(topic string, position int64)
	// Overrun ends a pipeline that cannot keep up, so that its unread records can be dropped.
	Overrun(ctx context.Context, module string) error
}

// Progress holds offsets of an input topic.
type Progress struct {
	Position int64 // all earlier records are processed
	Saved    int64 // a restart replays the records from here on
	Needed   int64 // open windows could be recomputed from here; at most Saved
}

// Service delivers the inputs of all modules. Its methods are safe for concurrent use.
type Service struct {
	o       Options
	refresh chan struct{}
	workers sync.WaitGroup
	// tidyEvery is the shortest time between two deletions in a topic, each of which syncs the disk.
	tidyEvery time.Duration
	// abandonDelay keeps a module that abandons a message from getting it in a tight loop.
	abandonDelay time.Duration

	// maxIdle is how many empty inputs without a route or a pipeline are kept.
	maxIdle int
	// reclaiming is held while inputs are deleted, so that no route to them appears. It is taken before mu.
	reclaiming sync.Mutex

	// mu guards the following, and what the queues and subscriptions say it guards. Sessions take mu
	// while they hold their own locks, so no session may be called under it.
	mu            sync.Mutex
	queues        []*queue // only appended to or replaced, so a copy of the slice stays valid
	revision      int      // counts the changes of queues
	subscriptions map[*subscription]bool
	deployed      *deployed // nil: no input counts as removed
	stopped       bool
}

// retryDelay is the pause after the log has failed.
const retryDelay = time.Second

// New returns a service. It delivers nothing until Run is called.
func New(o Options) *Service {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	s := &Service{o: o, refresh: make(chan struct{}, 1), subscriptions: map[*subscription]bool{}, tidyEvery: time.Second, abandonDelay: time.Second, maxIdle: 64}
	if o.Registerer != nil {
		o.Registerer.MustRegister(newCollector(s.Status))
	}
	return s
}

// Refresh makes the service look for input topics that were created, and for inputs that a pipeline
// has begun or ceased to read. It does not wait.
func (s *Service) Refresh() { pause.Wake(s.refresh) }

// Run follows the input topics until ctx ends, and then records the positions of the modules.
func (s *Service) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.reclaim(ctx); err != nil && ctx.Err() == nil {
			s.o.Logger.Warn("cannot delete the empty topics of unused module inputs; the next deployment tries again", "err", err)
		}
		if err := s.openQueues(ctx); err != nil {
			if ctx.Err() == nil {
				s.o.Logger.Warn("cannot open the inputs of the modules; retrying", "err", err)
			}
			pause.For(ctx, retryDelay)
			continue
		}
		for _, q := range s.queues {
			pause.Wake(q.wake)
		}
		select {
		case <-s.refresh:
		case <-ctx.Done():
		}
	}
	s.mu.Lock()
	s.stopped = true
	for sub := range s.subscriptions {
		sub.cancel()
	}
	s.mu.Unlock()
	s.workers.Wait()
}

// openQueues starts a queue for each input topic that has none.
func (s *Service) openQueues(ctx context.Context) error {
	names, err := s.o.Log.TopicNames(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		module, input, ok := forward.ParseInputTopic(s.o.Hub, name)
		// Only this goroutine changes s.queues, so it can read them without the lock.
		if !ok || slices.ContainsFunc(s.queues, func(q *queue) bool { return q.topic == name }) {
			continue
		}
		q := &queue{s: s, topic: name, module: module, input: input, wake: make(chan struct{}, 1), settled: map[outcome]int64{}}
		s.mu.Lock()
		s.queues = append(s.queues, q)
		s.revision++
		s.mu.Unlock()
		running, cancel := context.WithCancel(ctx)
		done := make(chan struct{})
		q.stop = func() { cancel(); <-done }
		s.workers.Go(func() {
			defer close(done)
			q.run(running)
		})
	}
	return nil
}

// levelLocked returns how many waiting bytes one queue may have, so that all queues together are within
// the limit. Small queues keep all they have, and the others share the rest equally.
func (s *Service) levelLocked() int64 {
	var all int64
	for _, q := range s.queues {
		all += q.waitingBytes
	}
	room := s.o.MaxBytes
	if all <= room {
		return room
	}
	sizes := make([]int64, len(s.queues))
	for i, q := range s.queues {
		sizes[i] = q.waitingBytes
	}
	slices.Sort(sizes)
	for sizes[0] <= room/int64(len(sizes)) { // ends, because the sum exceeds the room
		room, sizes = room-sizes[0], sizes[1:]
	}
	return room / int64(len(sizes))
}
