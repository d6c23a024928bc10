package sinks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// WorkerOptions configure a Worker. A field is required unless its comment describes the zero value.
type WorkerOptions struct {
	Name  string
	ID    string // see Partition.SinkID; "": the offsets in Group are used whoever committed them
	Moves int    // see Partition.Moves
	Hub   string // the hub's name
	HubID string
	Topic string
	Group string // the consumer group that receives the delivered offsets; see Group
	Sink  Sink   // the caller closes it after Run has returned
	Start Start  // zero: a new sink begins at the start of the topic

	// Mine reports whether this node delivers a partition of the topic. It is called several
	// times a second for each partition.
	Mine   func(partition int32) bool
	Paused bool // the state until SetPaused is called

	Log             *eventlog.Log
	Appender        *eventlog.Appender // writes the dead letters and the copies of positions
	DeadLetterTopic string
	// DeadLetterRow returns the row that describes a record that was not delivered. nil: a row
	// with the reason "sink".
	DeadLetterRow func(r *Record, cause error) []byte

	// Only a worker that retries dead letters needs the following.
	Created     time.Time // when the sink got its ID
	Destination string    // changes when the sink gets another destination
	Process     string    // a word that is the same for the workers whose counts the caller adds up

	VerifyEvery time.Duration    // between two calls of Verifier.Verify; 0: 15 s
	MaxWait     time.Duration    // the longest pause between two attempts; 0: 10 s
	Meters      Meters           // zero: no metrics
	Now         func() time.Time // nil: time.Now
	Logger      *slog.Logger     // nil: nothing is logged
}

const (
	tickInterval   = 250 * time.Millisecond // between two calls of Mine for a partition
	commitTicks    = 4                      // between two commits to the consumer group
	topicTicks     = 8                      // between two checks of the topic's ID and partitions
	requestTimeout = 10 * time.Second       // of the requests to the log in one tick
	closeTimeout   = 5 * time.Second        // of the last commit
)

// Worker delivers this node's partitions of one topic to a sink. Its methods are safe for
// concurrent use.
//
// Run's goroutine decides what is delivered. It watches the topic, starts a goroutine for each
// partition that is this node's, and commits the delivered offsets. Each partition's goroutine
// (see partition) waits for records, takes one of the sink's few turns, and then reads and writes.
//
// A partition holds records only during its turn, so memory depends on the sink's Limits and not
// on the backlog or the number of partitions. A partition that has failed gives up its turn and
// reads its batch again later. If it kept the batch, a few failing partitions would hold all turns
// and stop the others.
//
// Two nodes may deliver the same partition for a moment, because Mine is only a hint. A plain
// Writer then delivers some records twice. A Resumer must reject the writes of one of the nodes.
type Worker struct {
	o      WorkerOptions
	limits Limits
	turns  *turns
	paused atomic.Bool
	wake   chan struct{} // makes Run check the topic and commit at once
	synced chan struct{} // closed when Run has looked for its partitions for the first time
	meter  chan *eventlog.BacklogMeter

	// Owned by Run's goroutine.
	lastRefresh time.Time // when all offsets were last committed

	mu         sync.Mutex         // guards the following and the progress of the partitions
	topic      eventlog.TopicInfo // zero while the topic is not known to exist; only Run changes it
	partitions map[int32]*partition
	logErr     error  // of Run's last requests to the log
	status     Status // the counters, Since and the last measured lag

	incompleteLogged time.Time // when the log last warned of incomplete rows
}

// NewWorker returns a worker that does nothing until Run is called.
func NewWorker(o WorkerOptions) *Worker {
	o.VerifyEvery = cmp.Or(o.VerifyEvery, 15*time.Second)
	o.MaxWait = cmp.Or(o.MaxWait, 10*time.Second)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler)).With("sink", o.Name, "topic", o.Topic)
	if o.Now == nil {
		o.Now = time.Now
	}
	l := o.Sink.Limits()
	l.Records, l.Bytes = cmp.Or(l.Records, 100), cmp.Or(l.Bytes, 1<<20)
	l.Timeout, l.Concurrency = cmp.Or(l.Timeout, 30*time.Second), cmp.Or(l.Concurrency, 4)
	w := &Worker{
		o: o, limits: l, turns: newTurns(l.Concurrency), partitions: map[int32]*partition{},
		wake: make(chan struct{}, 1), synced: make(chan struct{}), meter: make(chan *eventlog.BacklogMeter, 1),
	}
	w.meter <- &eventlog.BacklogMeter{Log: o.Log}
	w.paused.Store(o.Paused)
	return w
}

// SetPaused pauses or resumes delivery, without waiting for calls that are in flight. A paused
// worker closes its writers, but still measures its lag and counts what retention deletes.
func (w *Worker) SetPaused(paused bool) {
	if w.paused.Swap(paused) != paused {
		w.wakeUp()
	}
}

func (w *Worker) wakeUp() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Run delivers records until ctx ends, and then closes the writers and commits their offsets. It
// waits out every failure, and Status reports the cause meanwhile.
func (w *Worker) Run(ctx context.Context) {
	var measuring sync.WaitGroup
	measuring.Go(func() { w.measureRegularly(ctx) })
	w.sync(ctx, 0)
	close(w.synced)
	for tick := 1; ctx.Err() == nil; tick++ {
		select {
		case <-ctx.Done():
			continue
		case <-w.wake:
			tick = 0
		case <-pause.NextTick(tickInterval):
		}
		w.sync(ctx, tick)
	}
	measuring.Wait()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	w.release(ctx, w.assigned())
}

// sync brings the partitions in line with the topic and with Mine, and commits their offsets.
func (w *Worker) sync(running context.Context, tick int) {
	ctx, cancel := context.WithTimeout(running, requestTimeout)
	defer cancel()
	// Stopping comes first, because it must not depend on a log that may be unreachable.
	w.release(ctx, slices.DeleteFunc(w.assigned(), func(p *partition) bool { return w.o.Mine(p.number) }))
	if w.paused.Load() {
		stopAll(w.assigned())
	}
	if w.logErr != nil && tick%commitTicks != 0 {
		return
	}
	var err error
	if w.logErr != nil || tick%topicTicks == 0 {
		err = w.checkTopic(ctx)
	}
	if err == nil {
		err = w.assign(ctx)
	}
	for _, p := range w.assigned() {
		if !w.paused.Load() {
			p.start(running)
		}
	}
	if err == nil && tick%commitTicks == 0 {
		err = w.commit(ctx, w.assigned())
		if err == nil {
			w.copyPositions(ctx, w.assigned(), false)
		}
	}
	if running.Err() == nil {
		w.mu.Lock()
		w.logErr = err
		w.mu.Unlock()
		w.reportFailing()
	}
}

// checkTopic updates the description of the topic. If the topic was deleted, checkTopic drops all
// partitions without a commit, because their offsets mean nothing in a new topic of that name.
func (w *Worker) checkTopic(ctx context.Context) error {
	info, err := w.o.Log.Topic(ctx, w.o.Topic)
	if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
		return err
	}
	if w.topic.Name != "" && (err != nil || info.ID != w.topic.ID) {
		w.o.Logger.Warn("a sink's topic was deleted; the sink starts at the beginning of the next topic with that name")
		dropped := w.assigned()
		stopAll(dropped)
		w.forget(dropped)
	}
	w.mu.Lock()
	w.topic = info
	w.mu.Unlock()
	if err != nil {
		return missingTopicError(w.o.Topic)
	}
	return nil
}

// requireTopic returns an error that wraps eventlog.ErrNoTopic if a topic was deleted, even if
// another topic has its name now.
func (w *Worker) requireTopic(ctx context.Context, topic eventlog.TopicInfo) error {
	info, err := w.o.Log.Topic(ctx, topic.Name)
	if err == nil && info.ID != topic.ID {
		return fmt.Errorf("topic %s was deleted and created again while the sink was using it%.0w", topic.Name, eventlog.ErrNoTopic)
	}
	return err
}

type missingTopicError string

func (topic missingTopicError) Error() string {
	return fmt.Sprintf("topic %s does not exist; delivery starts when the topic is created", string(topic))
}

// assign adds the partitions that have become this node's.
func (w *Worker) assign(ctx context.Context) error {
	var added []int32
	for n := range w.topic.Partitions {
		if w.partitions[n] == nil && w.o.Mine(n) {
			added = append(added, n)
		}
	}
	if len(added) == 0 {
		return nil
	}
	partitions, err := w.load(ctx, added)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range partitions {
		w.partitions[p.number] = p
	}
	return nil
}

// release stops partitions and commits their offsets for the next owner.
func (w *Worker) release(ctx context.Context, partitions []*partition) {
	if len(partitions) == 0 {
		return
	}
	stopAll(partitions)
	if err := w.commit(ctx, partitions); err != nil {
		w.o.Logger.Warn("cannot save a sink's position, so some records may be delivered again", "err", err)
	} else {
		w.copyPositions(ctx, partitions, true)
	}
	w.forget(partitions)
}

func (w *Worker) forget(partitions []*partition) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range partitions {
		delete(w.partitions, p.number)
	}
}

func (w *Worker) assigned() []*partition {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Values(w.partitions))
}
