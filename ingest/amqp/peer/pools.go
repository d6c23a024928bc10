package peer

import (
	"fmt"

	"github.com/gemello/gemello/internal/share"
)

const (
	// ownRoom is how many bytes of messages each connection may hold whatever others do: enough
	// for the largest single message of a device.
	ownRoom = 320 << 10
	// maxDeviceConnections limits the connections of a device and its modules. Connections without
	// links do not replace each other, and a share of Limits.Connections alone would not fit the
	// memory of a small node.
	maxDeviceConnections = 128
	// ownQueued is how many bytes may wait in the pooled queues of each connection whatever others do. A
	// waiting message counts queuedOverhead more than its size.
	ownQueued      = 16 << 10
	queuedOverhead = 64
)

// pools are the limits that the connections of a server share.
type pools struct{ handshakeData, connections, messages, queued *share.Pool }

func newPools(o *Options) pools {
	return pools{
		handshakeData: o.HandshakeData,
		connections:   o.Pools.New(share.Options{Name: "amqp-connections", What: "AMQP connections of devices", Size: int64(o.Limits.Connections)}),
		messages:      o.Pools.New(share.Options{Name: "amqp-messages", What: "large AMQP messages", Bytes: true, Size: o.Limits.Shared, Largest: 1 << 20}),
		queued:        o.Pools.New(share.Options{Name: "amqp-twins", What: "twins that AMQP clients have not read", Bytes: true, Size: o.Limits.Shared / 2, Largest: 256 << 10}),
	}
}

// TrustDevice is like [Conn.Trust] for a device that has signed in. The connection counts toward
// the shares of its first device. If that device has too many connections, TrustDevice returns an
// error for the peer and changes nothing.
func (c *Conn) TrustDevice(id string) error {
	if err := c.takeDevice(id); err != nil {
		return Errorf(LimitExceeded, "%v", err)
	}
	c.Trust()
	return nil
}

func (c *Conn) takeDevice(id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.place != nil || c.removed {
		return nil
	}
	pool, holder := c.s.pools.connections, share.Device(id)
	place, err := pool.Take(holder, 1)
	if err != nil {
		return err
	}
	if pool.Held(holder) > maxDeviceConnections {
		place.Release()
		return fmt.Errorf("%s has reached the limit of %d AMQP connections per device (amqp-connections); close some of them", holder, maxDeviceConnections)
	}
	c.device, c.place = id, place
	return nil
}

func (c *Conn) releaseDevice() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.removed = true
	c.place.Release()
}

// holdLocked notes that the connection's reader holds so many bytes of messages. If the peer's
// share has no room for them, holdLocked ends the link and reports false.
func (l *Link) holdLocked(bytes int) bool {
	err := l.s.c.holdMoreLocked(bytes)
	if err != nil {
		l.detachLocked(Errorf(LimitExceeded, "%v", err))
	}
	return err == nil
}

// holdMoreLocked borrows what the connection lacks to hold so many bytes of messages.
func (c *Conn) holdMoreLocked(bytes int) (err error) {
	more := bytes - ownRoom - c.borrowed
	switch {
	case more <= 0:
		return nil
	case c.borrowed > 0:
		err = c.loan.Grow(int64(more))
	default:
		c.loan, err = c.s.pools.messages.Take(c.holderLocked(), int64(more))
	}
	if err == nil {
		c.borrowed += more
	}
	return err
}

// holdLess returns what the connection has borrowed beyond so many bytes of messages.
func (c *Conn) holdLess(bytes int) {
	if spare := c.borrowed - max(0, bytes-ownRoom); spare > 0 {
		c.loan.Shrink(int64(spare))
		c.borrowed -= spare
	}
}

func (c *Conn) holderLocked() share.Holder {
	if c.device != "" {
		return share.Device(c.device)
	}
	return share.Address(c.remote.String())
}

// countQueued adds to the bytes that wait in the connection's pooled queues, or subtracts from them. It
// reports false, and counts nothing, if the client's share has no room for the bytes.
func (c *Conn) countQueued(bytes int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch more := int64(max(0, c.queued+bytes-ownQueued) - max(0, c.queued-ownQueued)); {
	case more < 0:
		c.queuedLoan.Shrink(-more)
	case more > 0:
		if c.queued <= ownQueued {
			c.queuedLoan = c.s.pools.queued.Open(c.holderLocked())
		}
		if c.queuedLoan.Grow(more) != nil {
			return false
		}
	}
	c.queued += bytes
	return true
}
