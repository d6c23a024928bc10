package history

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/recorder"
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

var errNoRecorder = errors.New("no node writes the history at present; run gemello status for the cause")

// errHandedOver means that the node stopped recording during a flush, so the next recorder must repeat the flush.
var errHandedOver = errors.New("the node has stopped writing the history")

// Flush implements [statusapi.History].
func (k *keeper) Flush(ctx context.Context, merge bool) error {
	switch _, err := k.delegate(ctx, flushRequest{Merge: merge}); {
	case err == nil:
		return nil
	case errors.Is(err, errNoRecorder):
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	default:
		return fmt.Errorf("%w: cannot flush the history: %w", device.ErrUnavailable, err)
	}
}

// delegate has the node that records do a flush, and returns how many imported rows that node has added.
// If another node records, delegate asks that node repeatedly with the same ID until the work is done,
// because one request between nodes may take only a moment. The next recorder gets the same ID too, and so
// finds the receipt if its predecessor has done the work.
func (k *keeper) delegate(ctx context.Context, request flushRequest) (added int64, err error) {
	request.ID = cmp.Or(request.ID, rand.Text())
	for seen := time.Now(); time.Since(seen) < takeoverWait; {
		if k.recording() {
			if added, err := k.flushHere(ctx, &request); !errors.Is(err, errHandedOver) {
				return added, err
			}
			seen = time.Now()
		}
		for _, r := range k.collect(ctx, &request) {
			switch {
			case r.NoRoom:
				return 0, fmt.Errorf("%s%.0w", r.FlushError, recorder.ErrNoRoom)
			case r.FlushError != "":
				return 0, fmt.Errorf("node %s: %s", r.Node, r.FlushError)
			case r.Flushed:
				return r.Added, nil
			case r.Recording:
				seen = time.Now()
			}
		}
		if !pause.For(ctx, 100*time.Millisecond) {
			return 0, ctx.Err()
		}
	}
	return 0, errNoRecorder
}

// flushHere does a flush on this node, which was recording a moment ago.
func (k *keeper) flushHere(ctx context.Context, r *flushRequest) (added int64, err error) {
	added, err = k.tryFlush(ctx, r)
	if errors.Is(err, recorder.ErrSuperseded) && k.recording() { // the previous recorder has published its last manifest
		added, err = k.tryFlush(ctx, r)
	}
	// A recorder without sources copies nothing and reports no error, so only changed rows prove a success.
	if (err != nil || added == 0) && !k.recording() {
		return 0, errHandedOver
	}
	return added, err
}

func (k *keeper) tryFlush(ctx context.Context, r *flushRequest) (added int64, err error) {
	// Another node may have just given a topic a history, or deleted the history of a device.
	switch err := k.p.Actors.SharedSettings().CatchUp(ctx); {
	case err != nil:
		return 0, err
	case r.Staged != nil:
		return k.recorder.Adopt(ctx, r.ID, *r.Staged, recorder.Origin{Import: r.Import, Created: k.created, Patience: r.Patience, Continues: r.Continues})
	case r.Abandon:
		return k.recorder.Abandon(ctx, r.ID, k.changes.Drop)
	case r.Overdue:
		return k.recorder.UndoOverdue(ctx, r.ID, r.Undo)
	case r.GiveUp != nil:
		return 0, k.giveUp(ctx, r.GiveUp)
	case r.Undo != "":
		return k.recorder.Undo(ctx, r.ID, r.Undo)
	}

	if r.Merge { // the caller is about to read the files
		k.inspectMirrors(ctx, k.mirroredTopics())
		if err := k.fileCorrections(ctx); err != nil {
			return 0, err
		}
	}

	// A pipeline may have just been applied.
	if err := k.tendMirrors(ctx); err != nil {
		return 0, err
	}
	if r.Merge {
		return 0, k.recorder.Compact(ctx)
	}
	return 0, k.recorder.Flush(ctx)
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
	// The result is set before done is closed.
	added int64
	err   error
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
func (f *flushes) await(id string, flush func(context.Context) (int64, error)) (done bool, added int64, err error) {
	job := f.start(id, flush)
	if job == nil {
		return false, 0, nil
	}
	select {
	case <-job.done:
		if errors.Is(job.err, errHandedOver) {
			f.forget(id) // this node may be the next recorder too
			return false, 0, nil
		}
		return true, job.added, job.err
	case <-time.After(flushWait):
		return false, 0, nil
	}
}

// start returns nil if there is no room for another flush. The other node then asks again.
func (f *flushes) start(id string, flush func(context.Context) (int64, error)) *flushJob {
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
		job.added, job.err = flush(ctx)
	})
	return job
}

func (f *flushes) forget(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.jobs, id)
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
