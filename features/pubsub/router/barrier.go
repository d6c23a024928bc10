package router

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
)

// endQueries lets all callers that want the end of the log share the next request to the log. They
// cannot share the request that is in progress, because its answer may be older than their call.
type endQueries struct {
	wanted chan struct{}

	mu   sync.Mutex // guards next
	next *endQuery
}

type endQuery struct {
	done chan struct{}
	end  int64
	err  error
}

// requestTime limits what the Router asks of the log on behalf of a client.
const requestTime = 15 * time.Second

// CatchUp returns when this node has applied all records that any node had written before the call.
func (r *Router) CatchUp(ctx context.Context) error {
	_, err := r.catchUp(ctx)
	return err
}

// catchUp is CatchUp that also returns where the log ended. This node may already be further.
func (r *Router) catchUp(ctx context.Context) (end int64, err error) {
	r.ends.mu.Lock()
	if r.ends.next == nil {
		r.ends.next = &endQuery{done: make(chan struct{})}
		r.ends.wanted <- struct{}{} // the channel is empty while next is nil
	}
	q := r.ends.next
	r.ends.mu.Unlock()
	if err := r.wait(ctx, q.done); err != nil {
		return 0, err
	}
	if q.err != nil {
		return 0, fmt.Errorf("cannot find the end of the MQTT broker's log: %w", q.err)
	}
	return q.end, r.until(ctx, func(s *state.State) bool { return s.Position() >= q.end })
}

func (r *Router) answerEndQueries() {
	for r.wait(r.running, r.ends.wanted) == nil {
		r.ends.mu.Lock()
		q := r.ends.next
		r.ends.next = nil
		r.ends.mu.Unlock()
		ctx, cancel := context.WithTimeout(r.running, requestTime)
		q.end, q.err = r.o.Log.PartitionEnd(ctx, r.o.Topic.Name, 0)
		cancel()
		close(q.done)
	}
}

// until waits for the state to meet a condition.
func (r *Router) until(ctx context.Context, holds func(*state.State) bool) error {
	for {
		r.mu.RLock()
		ok, moved := holds(r.state), r.moved
		r.mu.RUnlock()
		if ok {
			return nil
		}
		if err := r.wait(ctx, moved); err != nil {
			return err
		}
	}
}

func (r *Router) wait(ctx context.Context, event <-chan struct{}) error {
	select {
	case <-event:
		return nil
	case <-r.running.Done():
		return ErrStopped
	case <-ctx.Done():
		return fmt.Errorf("cannot read the MQTT broker's log in time: %w", ctx.Err())
	}
}
