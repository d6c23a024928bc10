package mqtt

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/poller"
	"github.com/gemello/gemello/ingest/mqtt/replay"
	"github.com/gemello/gemello/internal/loglimit"
)

// conn is one connection. The fields before those of the reader are set by the handshake and
// don't change after it.
type conn struct {
	s                *Server
	nc               net.Conn
	socket           *poller.Socket // below nc; nil if the poller cannot take the connection
	polled           bool           // the poller has taken the connection
	link             ingest.Link    // nil for an applicant or a user
	applicant        *applicant     // nil unless the client registers
	member           *member        // nil without a broker; if a device joins later, the reader sets it under mu
	clientID         string
	listener         string // name of the listener that accepted the connection
	id               identity
	level            byte // level311 also stands for MQTT 3.1
	bridge           bool // the client is a broker that bridges with MQTT 3
	mqtt31           bool
	maxOut           int           // greatest packet the client takes
	keepAliveTimeout time.Duration // longest pause the client may make
	expires          int64         // Unix nanoseconds, 0 never
	window           int           // how many commands the client takes before it has acknowledged one
	will             *ingest.Message
	replay           *replay.Filter // nil unless the client is a bridge
	java             bool           // the client is the SDK for Java
	shard            int
	index            int           // in shard, or -1 after its removal; guarded by the shard's lock
	due              time.Duration // server clock of its next check; guarded by the shard's lock
	nextWrite        *conn         // in Server.writes, guarded by that queue's lock

	// Owned by the reader.
	buf              []byte // nil while a polled connection has nothing unread
	gathered         *gathered
	finished         bool // finish has been called
	r, w             int  // buf[r:w] is unread
	skip             int  // bytes of a refused packet still to come
	bag              string
	bagSize          int
	expiry           uint32 // seconds that the session lives on, as granted
	willDelay        uint32 // seconds that the will waits after the connection
	resumed          bool   // the session is an earlier one
	cleanDisconnect  bool   // the client has sent DISCONNECT: no will
	unmatchedAnswers int    // in a row, to methods that were not called

	lastSeen   atomic.Int64 // server clock of the last read
	busy       atomic.Bool  // the reader works or waits for the hub, not for the client
	pooledBuf  atomic.Bool  // buf comes from the pool
	resting    atomic.Bool  // sweeps skip the connection until it is due, or until wake is called
	draining   atomic.Bool  // stop reading, wait for the hub, close
	writeSince atomic.Int64 // server clock when the present write began, else 0

	lastRead atomic.Pointer[lastRead] // set once, under mu and before closing

	// mu guards the following. Nothing that blocks is done under it. Callbacks
	// of the hub take it.
	mu           sync.Mutex
	space        sync.Cond // the reader waits for queue to shrink or closing
	attached     bool      // CONNACK is queued or written
	closing      bool      // nothing but what is in out will be written
	closed       bool      // nc is closed
	writing      bool      // a flusher is at work
	issuing      bool      // a request for a certificate waits for the hub
	outHeld      bool      // the flusher may not take out until the hub knows the subscriptions
	reason       ingest.Reason
	cause        *violation
	detail       string            // of reason, such as a topic
	refusals     *loglimit.Limiter // nil until the first refusal, to keep connections small
	subs         subscriptions     // changed by the reader alone
	unreleased   unreleased
	queue        inflight
	twins        int          // twin requests that wait for the hub
	methods      *methodCalls // nil until the first call
	out          []byte
	outItems     int
	inWrite      int               // bytes that the flusher has taken
	earlyPatches []desired         // patches that came before CONNACK
	commands     map[uint16]string // locks of the commands that wait for a PUBACK, by packet id
	acked        map[uint16]bool   // packet ids of a resumed session that were acknowledged before they came again
	inputs       *inputs           // nil unless the client is a module on an edge gateway
}

// desired is a patch of desired properties for the client.
type desired struct {
	version int64
	patch   []byte
}

func newConn(s *Server, nc net.Conn) *conn {
	c := &conn{s: s, nc: nc}
	c.space.L = &c.mu
	return c
}

var _ ingest.Session = (*conn)(nil)

// Close implements ingest.Session.
func (c *conn) Close(r ingest.Reason) {
	b := &violation{r, disconnectCode(r), string(r)}
	c.mu.Lock()
	defer c.mu.Unlock()
	if r == ingest.ReasonTakenOver {
		c.closeAfterReadLocked(b)
	} else {
		c.closeLocked(b)
	}
}

// closeGrace is how long the last packets may take to leave.
const closeGrace = 2 * time.Second

// close ends the connection: what is queued is written, then the socket is
// closed, which wakes the reader. It never blocks. The first reason counts.
func (c *conn) close(b *violation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeLocked(b)
}

func (c *conn) closeLocked(b *violation) {
	if c.closing {
		return
	}
	if last := c.lastRead.Load(); last != nil && b != errClientDisconnect && b.reason != ingest.ReasonDisabled {
		b = last.cause
	}
	c.closing, c.reason, c.cause = true, b.reason, b
	c.space.Broadcast()
	if c.applicant != nil {
		c.applicant.cancel()
	}
	if !c.attached {
		return
	}
	grace := closeGrace
	if b == errSlow {
		// It would not read the rest either.
		c.out, c.outItems, grace = c.out[:0], 0, 0
	}
	if c.level == level5 && b.code != codeSuccess {
		c.out = append(c.out, typeDisconnect<<4, 2, b.code, 0)
	}
	c.nc.SetWriteDeadline(time.Now().Add(grace))
	c.flushLocked()
}

// DesiredChanged implements ingest.Session.
func (c *conn) DesiredChanged(version int64, patch []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing {
		return
	}
	if !c.attached {
		if len(c.earlyPatches) >= maxEarlyPatches {
			c.closeLocked(errSlow)
			return
		}
		c.earlyPatches = append(c.earlyPatches, desired{version, patch})
		return
	}
	c.sendDesiredLocked(version, patch)
}

// maxEarlyPatches bounds the patches that can wait for CONNACK; their size is bounded
// by the twin's.
const maxEarlyPatches = 8

// admit queues CONNACK and what waited for it; announce lets them go. It fails when
// the connection was closed in the meantime.
func (c *conn) admit(connack []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing {
		return false
	}
	c.attached, c.outHeld = true, true
	c.sendLocked(connack)
	for _, d := range c.earlyPatches {
		c.sendDesiredLocked(d.version, d.patch)
	}
	c.earlyPatches = nil
	return true
}

// finish cleans up after the connection. It is the last call of the reader.
func (c *conn) finish(b *violation) {
	c.close(b)
	if last := c.lastRead.Load(); last != nil {
		defer last.end()
	}
	s := c.s
	s.remove(c)
	c.release()
	c.leaveBufferPool()
	c.mu.Lock()
	reason, cause, about := c.reason, c.cause, c.detail
	c.subs, c.earlyPatches, c.methods, c.commands, c.acked = subscriptions{}, nil, nil, nil, nil
	c.mu.Unlock()
	c.switchInputs()
	c.leaveBroker(reason, !c.cleanDisconnect)
	switch reason {
	case ingest.ReasonProtocol, ingest.ReasonForbidden, ingest.ReasonTooLarge, ingest.ReasonSlow, ingest.ReasonBusy:
		s.metrics.refuse(cause.label)
		s.log.Info("mqtt connection ended", "client", c.clientID, "reason", string(reason), "cause", cause.label, "about", about)
		c.reportViolation(cause, about)
	}
	s.metrics.ended(reason)
	if reason == ingest.ReasonTakenOver {
		s.metrics.takeovers.Inc()
		if s.flapping.add(c.sessionName(), s.now()) {
			s.metrics.flapping.Inc()
			s.log.Warn("several mqtt clients use the same client ID and keep disconnecting each other; give each client its own device identity, or each client of a user its own client ID", "client", c.sessionName(), "remote", c.nc.RemoteAddr().String())
		}
	}
	if c.link != nil {
		c.closeLink(reason)
	}
}
