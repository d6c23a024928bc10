package mqtt

import (
	"sync"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/share"
)

// What a connection may hold without a charge, in bytes. Ordinary traffic stays below these sizes, so it
// never waits for the pool or for the pool's lock.
const (
	freeDeliveries = mediumOutBuffer
	freeAnswers    = 2 * freeDeliveries // unsent bytes beyond those that deliveries have paid for
	freeAliases    = 8 << 10            // topics of the aliases of one direction
)

// starvedRetry is how often the connections that wait for room are tried again.
const starvedRetry = 10 * time.Millisecond

var errAliasMemory = &violation{ingest.ReasonTooLarge, codeQuota, "topic_alias"}

// bufferPool counts the memory that the broker's clients hold, by user or device. Every client pays for
// its unsent deliveries. A user can have thousands of connections, and so also pays for unsent answers,
// for large packets that are still arriving, and for topic aliases.
//
// Without room, a delivery stays in the broker, and a packet stays in the socket. The connection is then
// starved, and one goroutine wakes the starved connections for which there is room again. Waiting in the
// share.Pool would be simpler. But that pool visits all waiters whenever memory is returned, so the stalled
// connections of one user would slow down everybody's writes.
type bufferPool struct {
	pool *share.Pool

	mu sync.Mutex // guards starved; comes after conn.mu
	// starved has the bytes that each connection waits for. It is not nil while feedStarved runs.
	starved map[*conn]int
}

func newBufferPool(pools *share.Registry, size int) *share.Pool {
	const largest = bus.MaxMessage + maxControl
	return pools.New(share.Options{Name: "mqtt-buffers", What: "buffers of MQTT clients", Bytes: true, Size: int64(max(size, 2*largest)), Largest: largest})
}

// charged is the memory that a connection holds for one purpose.
type charged struct {
	lease *share.Lease // nil until the first charge
	bytes int
}

// lower returns all but n bytes to the pool.
func (h *charged) lower(n int) {
	if n < h.bytes {
		h.lease.Shrink(int64(h.bytes - n))
		h.bytes = n
	}
}

func (c *conn) holder() share.Holder {
	if c.isLogin() {
		return share.User(c.clientID) // which has the kind, so a user of that name has another share
	}
	if c.isUser() {
		return share.User(c.member.user)
	}
	return share.Device(c.id.device)
}

// charge raises h to at least n bytes, and reports whether the holder's share had room.
func (c *conn) charge(h *charged, n int) bool {
	if n <= h.bytes {
		return true
	}
	if h.lease == nil {
		h.lease = c.s.buffers.pool.Open(c.holder())
	}
	if h.lease.Grow(int64(n-h.bytes)) != nil {
		return false
	}
	h.bytes = n
	return true
}

// refundWritesLocked returns the memory of what has been written.
func (c *conn) refundWritesLocked() {
	if m := c.member; m != nil {
		m.writes.lower(c.inWrite + cap(c.out))
	}
}

// awaitPacketRoom waits until a user may buffer a packet of size bytes. The whole packet is charged at
// once, because connections that each had a part of their packets would wait for each other.
func (c *conn) awaitPacketRoom(size int) error {
	if size <= pooledBufferSize || !c.isUser() || c.charge(&c.member.packet, size) {
		return nil
	}
	c.mayWait()
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.charge(&c.member.packet, size) {
		if c.closing {
			return errLost
		}
		c.starveLocked(size)
		c.space.Wait()
	}
	return nil
}

// starveLocked has the connection's reader and deliveries woken when there is room for n bytes.
func (c *conn) starveLocked(n int) {
	b := &c.s.buffers
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.starved == nil {
		b.starved = map[*conn]int{}
		c.s.wg.Go(b.feedStarved)
	}
	b.starved[c] = n
}

func (b *bufferPool) feedStarved() {
	for more := true; more; {
		time.Sleep(starvedRetry)
		var fed []*conn
		fed, more = b.takeFitting()
		for _, c := range fed {
			c.mu.Lock()
			c.space.Broadcast()
			c.unblockDeliveriesLocked()
			c.mu.Unlock()
		}
	}
}

// takeFitting removes as many starved connections as fit into the pool together, and reports whether any
// are left. It reserves no room, because a connection's delivery may have expired in the meantime.
func (b *bufferPool) takeFitting() (fitting []*conn, more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	probes := map[share.Holder]*share.Lease{}
	for c, n := range b.starved {
		h := c.holder()
		if probes[h] == nil {
			probes[h] = b.pool.Open(h)
		}
		if probes[h].TryGrow(int64(n)) {
			fitting = append(fitting, c)
			delete(b.starved, c)
		}
	}
	for _, probe := range probes {
		probe.Release()
	}
	if len(b.starved) == 0 {
		b.starved = nil
	}
	return fitting, b.starved != nil
}

// leaveBufferPool returns what the reader of a closing connection holds. The last write returns the rest.
func (c *conn) leaveBufferPool() {
	if m, b := c.member, &c.s.buffers; m != nil {
		m.packet.lower(0)
		m.aliases.lower(0)
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.starved, c)
	}
}
