package delivery

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// stopTimeout is how long a node that stops waits for its workers.
const stopTimeout = 8 * time.Second

// run is one version of a sink's definition on this node.
type run struct {
	id     string
	sealed []byte
	sink   sinks.Sink
	worker *sinks.Worker // nil if err is set
	err    error         // why the sink cannot be built
	cancel context.CancelFunc
	done   chan struct{}

	// The following are guarded by Manager.mu.
	earlier    sinks.Status // the counts of the earlier runs with the same ID
	lostStored int64        // how much of the loss is in the settings
}

// Run runs the workers and watches them until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	m.mu.Lock()
	m.ctx = ctx
	m.mu.Unlock()
	var watching sync.WaitGroup
	watching.Go(func() { m.watch(ctx) })
	for ctx.Err() == nil {
		changed := m.o.Node.SettingsMoved()
		m.reconcile()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	m.mu.Lock()
	m.ctx = nil
	m.mu.Unlock()
	watching.Wait()
	m.awaitWorkers()
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	m.storeLosses(last)
}

// awaitWorkers waits for the workers, but does not let a destination that hangs keep the node
// from stopping.
func (m *Manager) awaitWorkers() {
	done := make(chan struct{})
	go func() {
		m.workers.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(stopTimeout):
		m.o.Logger.Warn("a sink did not stop in time; the sink continues at its last saved position after the next start")
	}
}

// reconcile brings the runs in line with the settings, without waiting for a worker.
func (m *Manager) reconcile() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx == nil {
		return
	}
	stored, _ := m.o.Node.StoredSinks()
	for name, r := range m.runs {
		if stored[name] == nil {
			r.cancel()
			delete(m.runs, name)
			m.stopping[name] = r
			m.metrics.Forget(name)
		}
	}
	for name, s := range stored {
		r := m.runs[name]
		if r == nil || r.id != s.ID || !bytes.Equal(r.sealed, s.Sealed) {
			m.runs[name] = m.startLocked(name, s)
		} else if r.worker != nil {
			r.worker.SetPaused(s.Paused || m.o.AllPaused)
			r.worker.SetRetry(s.Retry.Running())
		}
	}
}

// startLocked starts a run that replaces the current run of the name. The new worker begins after
// the old worker has committed its position, so that a changed password repeats no record.
func (m *Manager) startLocked(name string, s *definition.Stored) *run {
	previous := m.runs[name]
	if previous == nil {
		previous = m.stopping[name]
	}
	if previous != nil {
		previous.cancel()
	}
	r := &run{id: s.ID, sealed: s.Sealed, done: make(chan struct{})}
	var ctx context.Context
	ctx, r.cancel = context.WithCancel(m.ctx)
	d, err := m.open(s)
	if err == nil {
		r.sink, err = m.o.Build(d)
	}
	if r.err = err; err != nil {
		m.o.Logger.Error("cannot start a sink, so the sink delivers no records from this node; correct the sink's definition, or fix the cause and restart the node", "sink", name, "err", err)
	} else {
		r.worker = sinks.NewWorker(m.workerOptions(name, s, r.sink))
		r.worker.SetRetry(s.Retry.Running())
	}
	m.workers.Go(func() {
		if previous != nil {
			<-previous.done
			m.inherit(r, previous)
		}
		if r.worker != nil {
			r.worker.Run(ctx)
			r.sink.Close()
		}
		<-ctx.Done()
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.stopping[name] == r {
			delete(m.stopping, name)
		}
		close(r.done)
	})
	return r
}

func (m *Manager) workerOptions(name string, s *definition.Stored, sink sinks.Sink) sinks.WorkerOptions {
	start := sinks.Start{Offsets: s.StartOffsets}
	copy(start.TopicID[:], s.StartTopic)
	return sinks.WorkerOptions{
		Name: name, ID: s.ID, Moves: s.Moves, HubID: m.hubID, Topic: s.Definition.Topic, Group: sinks.Group(m.o.Hub, name),
		Sink: sink, Start: start, Paused: s.Paused || m.o.AllPaused,
		Hub: m.o.Hub, Created: s.Created, Destination: s.Destination, Process: m.process,
		Mine: func(p int32) bool { return m.o.Node.Runs((p + s.Shift) % m.o.Node.Partitions()) },
		Log:  m.o.Log, Appender: m.o.Appender, DeadLetterTopic: eventlog.HubTopic(m.o.Hub, eventlog.TopicDeadLetter),
		Meters: m.metrics.Of(name), Now: m.o.Now, Logger: m.o.Logger,
	}
}

// inherit carries the counts of a run that has ended over to its successor.
func (m *Manager) inherit(r, previous *run) {
	if r.id != previous.id {
		return
	}
	s := m.counts(previous)
	m.mu.Lock()
	defer m.mu.Unlock()
	r.earlier = sinks.Status{
		Delivered: s.Delivered, Skipped: s.Skipped, DeadLetters: s.DeadLetters, Lost: s.Lost, LostAt: s.LostAt, Rejections: s.Rejections, Settled: s.Settled,
		Incomplete: s.Incomplete, IncompleteAt: s.IncompleteAt,
	}
	r.lostStored = previous.lostStored
}

// counts returns the status of a run without measuring the lag.
func (m *Manager) counts(r *run) sinks.Status {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return m.statusOf(ctx, r)
}

// statusOf returns the status of a run, including the counts of its earlier runs.
func (m *Manager) statusOf(ctx context.Context, r *run) (s sinks.Status) {
	if r.worker != nil {
		s = r.worker.Status(ctx)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	s.Add(r.earlier)
	return s
}
