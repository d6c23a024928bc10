package mqtt

import (
	"sync"
)

// writeQueue lists the polled connections that have something to write. One sync of the log
// acknowledges the messages of many connections. Their writes never block, so one goroutine can make
// them all, and only one thread has to be woken. A long queue gets more writers, up to one per core.
type writeQueue struct {
	mu          sync.Mutex // guards the following; comes after conn.mu
	first, last *conn      // linked by conn.nextWrite
	n           int
	writers     int
}

// connsPerWriter is how many connections must wait for each writer before another writer starts.
const connsPerWriter = 64

// queueWrite has a writer flush c, whose field writing the caller has set.
func (s *Server) queueWrite(c *conn) {
	q := &s.writes
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.n++; q.first == nil {
		q.first = c
	} else {
		q.last.nextWrite = c
	}
	q.last = c
	if q.n > q.writers*connsPerWriter && q.writers < s.maxWriters {
		q.writers++
		s.wg.Go(s.writeQueued)
	}
}

func (s *Server) writeQueued() {
	for c := s.writes.take(); c != nil; c = s.writes.take() {
		c.flushPolled()
	}
}

// take returns the next connection, or nil if the calling writer must end.
func (q *writeQueue) take() *conn {
	q.mu.Lock()
	defer q.mu.Unlock()
	c := q.first
	if c == nil {
		q.last = nil
		q.writers--
		return nil
	}
	q.first, c.nextWrite = c.nextWrite, nil
	q.n--
	return c
}

// flushPolled writes the queued packets. If the client does not take them all at once, a goroutine
// waits for it, so that the writer can go on.
func (c *conn) flushPolled() {
	buf := c.beginWrite()
	if buf == nil {
		return
	}
	_, err := c.nc.Write(buf)
	c.s.putOut(buf)
	if err != nil || c.socket.Flushed() {
		c.endPolledWrite(err)
		return
	}
	c.s.wg.Go(func() { c.endPolledWrite(c.socket.Flush()) })
}

// endPolledWrite ends a write, and puts the connection at the end of the queue if it has more to do.
func (c *conn) endPolledWrite(err error) {
	if !c.endWrite(err) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writing, c.inWrite = false, 0
	c.refundWritesLocked()
	c.space.Signal()
	c.unblockInputsLocked()
	c.unblockDeliveriesLocked()
	c.flushLocked()
}
