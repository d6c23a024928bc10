package sinks

import (
	"context"
	"time"
)

// pollInterval is the time between two calls of [Poller.Poll].
const pollInterval = time.Second

// A Poller is a Flusher that also delivers records which are not in the topic. Such a record has a
// negative offset that identifies it. If the record becomes a dead letter, a retry takes it from the letter.
type Poller interface {
	Flusher
	// Poll looks for such records, and returns how many it has delivered since the last call. next is
	// where the next batch begins. The worker calls Poll about once a second, and then calls Flush.
	Poll(ctx context.Context, next int64) (delivered int64)
}

// pollDue returns a channel that receives when the Poller is due, or nil for another writer.
func (p *partition) pollDue() <-chan time.Time {
	if _, ok := p.writer.(Poller); !ok {
		return nil
	}
	return time.After(time.Until(p.pollAt))
}

// poll calls a Poller that is due.
func (p *partition) poll(ctx context.Context) error {
	poller, ok := p.writer.(Poller)
	if !ok || time.Now().Before(p.pollAt) {
		return nil
	}
	delivered := poller.Poll(ctx, p.written)
	p.pollAt = time.Now().Add(pollInterval)
	p.w.mu.Lock()
	p.w.status.Delivered += delivered
	p.w.mu.Unlock()
	add(p.w.o.Meters.Delivered, delivered)
	return p.flush(ctx)
}
