package mqtt

import (
	"container/heap"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
)

// shards of the list of connections, so that connects don't queue behind the
// sweep.
const shards = 16

// sweepInterval is the resolution of keep-alive, token expiry and write
// time-outs. One goroutine watches all connections; none has a timer.
const sweepInterval = time.Second

// idleBuffer is how long a connection may pause before its large read buffer is
// taken away.
const idleBuffer = 2 * time.Second

func (s *Server) sweepAll() {
	defer s.wg.Done()
	for n := 0; ; n++ {
		select {
		case <-pause.NextTick(sweepInterval):
		case <-s.quit:
			return
		}
		s.sweep(n%60 == 59)
	}
}

// sweep closes the connections whose time is over. What is counted by the minute
// is forgotten only now and then.
func (s *Server) sweep(old bool) {
	wall, now := s.clock().UnixNano(), s.now()
	s.coarse.Store(int64(now))
	for i := range s.shards {
		s.shards[i].checkDue(wall, now)
	}
	if due := s.wills.takeDue(now); len(due) > 0 {
		s.wg.Go(func() { publishWills(due) })
	}
	if old {
		s.flapping.forget(now)
		s.failures.forget(now)
	}
}

// check looks at one connection, wall in Unix nanoseconds. It returns when the connection needs its next
// check if nothing is read or written until then, or 0 for the next sweep.
func (c *conn) check(wall int64, now time.Duration) (due time.Duration) {
	if c.expires != 0 && wall >= c.expires {
		c.close(errExpired)
		return 0
	}
	since := c.writeSince.Load()
	if since != 0 && now-time.Duration(since) > c.s.limits.WriteTime {
		c.close(errSlow)
		return 0
	}
	if c.busy.Load() {
		return 0
	}
	silence := now - time.Duration(c.lastSeen.Load())
	if silence > c.keepAliveTimeout {
		c.close(errKeepAlive)
		return 0
	}
	if silence < idleBuffer {
		return 0
	}
	c.mu.Lock()
	c.queue.shrink()
	c.unreleased.shrink()
	c.mu.Unlock()
	if c.pooledBuf.Load() && !c.polled {
		c.nc.SetReadDeadline(time.Unix(1, 0))
		return 0
	}
	if since != 0 {
		return 0
	}
	left := c.keepAliveTimeout - silence
	if c.expires != 0 {
		left = min(left, time.Duration(c.expires-wall)-sweepInterval) // the two clocks may drift that far apart
	}
	return now + left
}

var errExpired = &violation{ingest.ReasonExpired, codeNotAuthorized, string(ingest.ReasonExpired)}

// each calls f for all admitted connections, with a shard's lock held.
func (s *Server) each(f func(*conn)) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, c := range sh.conns {
			f(c)
		}
		sh.mu.Unlock()
	}
}

// add lists an admitted connection. It fails when the server is closed.
func (s *Server) add(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	delete(s.pending, c) // from here on Shutdown asks it to drain
	c.shard = shardOf(c.clientID)
	sh := &s.shards[c.shard]
	sh.mu.Lock()
	heap.Push(&sh.conns, c)
	sh.mu.Unlock()
	s.conns.Add(1)
	s.metrics.open(c).Inc()
	return true
}

// find returns an admitted connection of the client.
func (s *Server) find(client string) *conn {
	sh := &s.shards[shardOf(client)]
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for _, c := range sh.conns {
		if c.clientID == client && c.applicant == nil {
			return c
		}
	}
	return nil
}

// shardOf needs no more than a hash that spreads.
func shardOf(client string) int {
	h := uint32(2166136261)
	for i := range len(client) {
		h = (h ^ uint32(client[i])) * 16777619
	}
	return int(h>>16) % shards
}

func (s *Server) remove(c *conn) {
	sh := &s.shards[c.shard]
	sh.mu.Lock()
	heap.Remove(&sh.conns, c.index)
	sh.mu.Unlock()
	s.metrics.open(c).Dec()
	s.conns.Done()
}
