package history

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// maxFlushes bounds the flushes that a node runs or remembers for other nodes.
	maxFlushes = 16
	// flushWait is how long a node holds back its report for a flush that has not finished. The node
	// that asks waits 2 s.
	flushWait = time.Second
	// takeoverWait is how long a flush waits for a node that records.
	takeoverWait = 15 * time.Second
)

// Flush implements [statusapi.History]. If another node records, Flush asks that node repeatedly with
// the same ID until the work is done, because one request between nodes may take only a moment.
func (k *keeper) Flush(ctx context.Context, merge bool) error {
	request := flushRequest{ID: rand.Text(), Merge: merge}
	for seen := time.Now(); time.Since(seen) < takeoverWait; {
		if k.recording() {
			return flushError(k.flushHere(ctx, merge))
		}
		for _, r := range k.collect(ctx, &request) {
			switch {
			case r.FlushError != "":
				return flushError(fmt.Errorf("node %s: %s", r.Node, r.FlushError))
			case r.Flushed:
				return nil
			case r.Recording:
				seen = time.Now()
			}
		}
		if !pause.For(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
	return fmt.Errorf("%w: no node writes the history at present; run gemello status for the cause", device.ErrUnavailable)
}

func (k *keeper) flushHere(ctx context.Context, merge bool) error {
	if err := k.p.Actors.SharedSettings().CatchUp(ctx); err != nil { // another node may have just given a topic a history
		return err
	}
	if merge {
		return k.recorder.Compact(ctx)
	}
	return k.recorder.Flush(ctx)
}

func flushError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: cannot flush the history: %w", device.ErrUnavailable, err)
}

// flushes runs the flushes that other nodes have requested. The zero value is ready for use.
type flushes struct {
	running sync.WaitGroup

	mu     sync.Mutex // guards the following
	jobs   map[string]*flushJob
	closed bool
}

type flushJob struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error // set before done is closed
}

func (j *flushJob) finished() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// await starts the flush with an ID unless it is known, and waits a moment for its result.
func (f *flushes) await(id string, flush func(context.Context) error) (done bool, err error) {
	job := f.start(id, flush)
	if job == nil {
		return false, nil
	}
	select {
	case <-job.done:
		return true, job.err
	case <-time.After(flushWait):
		return false, nil
	}
}

// start returns nil if there is no room for another flush. The other node then asks again.
func (f *flushes) start(id string, flush func(context.Context) error) *flushJob {
	f.mu.Lock()
	defer f.mu.Unlock()
	if job := f.jobs[id]; job != nil || f.closed {
		return job
	}
	if len(f.jobs) >= maxFlushes {
		if maps.DeleteFunc(f.jobs, func(_ string, j *flushJob) bool { return j.finished() }); len(f.jobs) >= maxFlushes {
			return nil
		}
	}
	if f.jobs == nil {
		f.jobs = map[string]*flushJob{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	job := &flushJob{cancel: cancel, done: make(chan struct{})}
	f.jobs[id] = job
	f.running.Go(func() {
		defer close(job.done)
		defer cancel()
		job.err = flush(ctx)
	})
	return job
}

func (f *flushes) close() {
	f.mu.Lock()
	f.closed = true
	for _, job := range f.jobs {
		job.cancel()
	}
	f.mu.Unlock()
	f.running.Wait()
}
