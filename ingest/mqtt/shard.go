package mqtt

import (
	"container/heap"
	"sync"
	"time"
)

// shard holds some of the server's connections, ordered by the time of their next check.
//
// A sweep checks a connection while it is active and shortly after. The connection then rests until
// its keep-alive or its token ends, so a sweep does not visit the idle part of a fleet. A read or a
// write ends the rest. It cannot reorder the heap itself, because it must not wait for a sweep, so it
// leaves the connection in a list for the next sweep.
type shard struct {
	mu    sync.Mutex // guards the following; taken before conn.mu
	conns connHeap
	skew  time.Duration // wall clock minus server clock, as the due times assume

	wokenMu sync.Mutex // guards woken; no other lock is taken under it
	woken   []*conn
}

// wake has the next sweep check the connection. Call it after the change that the sweep must see.
func (c *conn) wake() {
	if !c.resting.Load() || !c.resting.Swap(false) {
		return
	}
	sh := &c.s.shards[c.shard]
	sh.wokenMu.Lock()
	defer sh.wokenMu.Unlock()
	sh.woken = append(sh.woken, c)
}

// checkDue checks the connections that are due or were woken. wall is in Unix nanoseconds.
func (sh *shard) checkDue(wall int64, now time.Duration) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.wokenMu.Lock()
	woken := sh.woken
	sh.woken = nil
	sh.wokenMu.Unlock()
	for _, c := range woken {
		sh.conns.reschedule(c, 0)
	}
	// Tokens expire by the wall clock, so all due times are void when that clock is set.
	if skew := time.Duration(wall) - now; (skew - sh.skew).Abs() > sweepInterval {
		sh.skew = skew
		for _, c := range sh.conns {
			c.due = 0
		}
	}
	for _, c := range sh.conns.appendDue(woken[:0], 0, now) {
		c.resting.Store(true) // before the check, so that a change which the check misses wakes the connection
		due := c.check(wall, now)
		if due == 0 {
			c.resting.Store(false)
		}
		sh.conns.reschedule(c, due)
	}
}

// connHeap implements heap.Interface. The connection that is due first is at the top.
type connHeap []*conn

func (h connHeap) Len() int           { return len(h) }
func (h connHeap) Less(i, j int) bool { return h[i].due < h[j].due }

func (h connHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *connHeap) Push(x any) {
	c := x.(*conn)
	c.index = len(*h)
	*h = append(*h, c)
}

func (h *connHeap) Pop() any {
	last := len(*h) - 1
	c := (*h)[last]
	(*h)[last] = nil
	*h, c.index = (*h)[:last], -1
	return c
}

func (h *connHeap) reschedule(c *conn, due time.Duration) {
	if c.index >= 0 && c.due != due {
		c.due = due
		heap.Fix(h, c.index)
	}
}

// appendDue appends the connections that are due at or below position i of the heap.
func (h connHeap) appendDue(due []*conn, i int, now time.Duration) []*conn {
	if i >= len(h) || h[i].due > now {
		return due
	}
	due = h.appendDue(append(due, h[i]), 2*i+1, now)
	return h.appendDue(due, 2*i+2, now)
}
