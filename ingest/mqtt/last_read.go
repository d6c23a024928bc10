package mqtt

import (
	"context"
	"time"
)

// A socket counts as empty after quietReads reads in a row that bring nothing. If the connection is not
// polled, each read waits for quietTime. One read would not do, because on a busy machine its deadline can
// pass before the read begins.
const (
	quietReads = 3
	quietTime  = 10 * time.Millisecond
)

// lastRead is the state of a connection that ends as soon as it has handled the packets that have arrived.
//
// A script may publish with QoS 0, disconnect and connect again before the reader of its first connection
// has run. Closing that connection at once would discard the message, and would publish the will despite the
// DISCONNECT. So a takeover has these steps:
//
//  1. The old connection takes no more deliveries, and its reader is woken.
//  2. The reader ends the connection when the socket is empty. Limits.LastReadTime ends a connection whose
//     client keeps sending, or whose reader waits for the hub.
//  3. The new connection gets its CONNACK only then, which keeps the client's messages in order. The broker
//     waits for a stored session on any node, and awaitPrevious waits for a device on this node.
type lastRead struct {
	cause *violation
	ended <-chan struct{}
	end   context.CancelFunc
	empty int // reads in a row that brought nothing; owned by the reader
}

// closeAfterReadLocked is closeLocked for a connection whose unread packets are still valid.
func (c *conn) closeAfterReadLocked(cause *violation) {
	if c.closing || !c.attached || c.applicant != nil {
		c.closeLocked(cause)
		return
	}
	if c.lastRead.Load() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.s.limits.LastReadTime)
	last := &lastRead{cause: cause, ended: ctx.Done(), end: cancel}
	c.lastRead.Store(last)
	if c.link != nil {
		c.s.leaving.Store(c.clientID, last)
	}
	c.s.wg.Go(func() {
		<-last.ended
		c.close(cause)
		c.s.leaving.CompareAndDelete(c.clientID, last)
	})
	c.wakeReader()
}

// isQuiet notes whether a read has brought data, and reports whether the socket counts as empty.
func (l *lastRead) isQuiet(got bool) bool {
	if l.empty++; got {
		l.empty = 0
	}
	return l.empty >= quietReads
}

// awaitPrevious waits for the connection that a device's new connection has taken over from.
func (s *Server) awaitPrevious(clientID string) {
	if last, ok := s.leaving.Load(clientID); ok {
		<-last.(*lastRead).ended
	}
}

// wakeReader interrupts a reader that waits for the client.
func (c *conn) wakeReader() {
	c.nc.SetReadDeadline(time.Unix(1, 0))
	if c.socket != nil {
		c.socket.Wake()
	}
}
