package logserver

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/share"
)

// stepBytes is how much of a large read or write is one step.
const stepBytes = 256 << 10

// awaitRoom grows a lease of a pool by n bytes. While it waits, it closes connections that have
// stalled in the middle of a request or response.
func (s *server) awaitRoom(ctx context.Context, pool *share.Pool, l *share.Lease, n int64) error {
	if l.TryGrow(n) {
		return nil
	}
	s.metrics.throttled.Inc()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s.tasks.Go(func() {
		patience := s.opts.WriteTimeout / 10
		for sleep(ctx, patience/4) {
			if c := s.stalled(pool, l.Holder(), patience); c != nil {
				s.metrics.refused.Inc()
				s.opts.Logger.Debug("closed a stalled Kafka client connection to free memory for other clients", "remote", c.nc.RemoteAddr().String())
				c.abort()
			}
		}
	})
	err := l.Await(ctx, n)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.warnRefused(err)
	}
	return err
}

// stalled returns the connection whose step has stood still longest, if that is longer than
// patience. It spares holders that have less of the pool than the waiting holder, so that a greedy
// client cannot have the slow connections of other clients closed.
func (s *server) stalled(pool *share.Pool, waiting share.Holder, patience time.Duration) *conn {
	var worst *conn
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		for _, step := range []*nodetime.Since{&c.reading, &c.writing} {
			if lasts, ok := step.Lasts(); ok && lasts > patience && pool.Held(c.holder()) >= pool.Held(waiting) {
				worst, patience = c, lasts
			}
		}
	}
	return worst
}

// evict ends the connection that has been idle longest, if that is long enough,
// so that connections nobody uses don't keep others out.
func (s *server) evict() {
	enough := s.opts.IdleTimeout / 20
	var idlest *conn
	s.mu.Lock()
	for c := range s.conns {
		if lasts, ok := c.idle.Lasts(); ok && lasts > enough && !c.inProcess() && !c.busy() {
			idlest, enough = c, lasts
		}
	}
	s.mu.Unlock()
	if idlest != nil {
		s.metrics.refused.Inc()
		idlest.abort()
	}
}

// inProcess reports whether the client is one of Dial's.
func (c *conn) inProcess() bool {
	addr := c.nc.RemoteAddr()
	return addr != nil && addr.Network() == "pipe"
}

// busy reports whether requests are not answered yet.
func (c *conn) busy() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.queue) > 0
}

// awaitSlot waits for room for one more connection; false if the server was
// closed.
func (s *server) awaitSlot() bool {
	for {
		select {
		case s.slots <- struct{}{}:
			return true
		case <-s.ctx.Done():
			return false
		default:
		}
		s.evict()
		timer := time.NewTimer(evictPause)
		select {
		case s.slots <- struct{}{}:
			timer.Stop()
			return true
		case <-timer.C:
		case <-s.ctx.Done():
			timer.Stop()
			return false
		}
	}
}

// evictPause is how often it is looked for an idle connection when there are
// too many.
const evictPause = 100 * time.Millisecond
