package mqtt

import (
	"runtime"
	"time"
)

// sendLocked queues a packet.
func (c *conn) sendLocked(p []byte) {
	if c.closing {
		return
	}
	c.ensureOutLocked()
	c.out = append(c.out, p...)
	c.limitOutLocked()
}

func (c *conn) send(p []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sendLocked(p)
}

// publishLocked queues a QoS 0 PUBLISH. Packets over what the client takes are
// dropped, as MQTT 5 demands [MQTT-3.1.2-25].
func (c *conn) publishLocked(topic, body []byte) bool {
	if c.closing || publishSize(c.level, len(topic), len(body)) > c.maxOut {
		return false
	}
	c.ensureOutLocked()
	c.out = appendPublish(c.out, c.level, topic, body)
	c.limitOutLocked()
	return true
}

// ensureOutLocked gives an idle connection a buffer to write to.
func (c *conn) ensureOutLocked() {
	if c.out == nil {
		c.out = c.s.takeOut()
	}
}

// limitOutLocked follows each packet that was appended to out.
func (c *conn) limitOutLocked() {
	if c.outItems++; c.outItems > c.s.limits.OutboundPackets {
		c.closeLocked(errSlow)
		return
	}
	c.limitBytesLocked()
}

// limitBytesLocked is limitOutLocked for acknowledgements. They do not count as packets, because one read
// of a burst can cause thousands of them.
func (c *conn) limitBytesLocked() {
	waiting, most := len(c.out)+c.inWrite, c.s.limits.OutboundBytes
	if c.inputs != nil {
		most += maxInput
	} else if m := c.member; m != nil && m.session != nil {
		most += max(maxInput, m.largest)
	}
	if waiting > most || waiting > freeAnswers && c.isUser() && !c.charge(&c.member.writes, waiting-freeAnswers) {
		c.closeLocked(errSlow)
		return
	}
	c.flushLocked()
}

// flushLocked makes sure that a flusher runs if there is something to do.
func (c *conn) flushLocked() {
	if c.writing || c.outHeld || c.closed || !c.attached || len(c.out) == 0 && !c.closing {
		return
	}
	c.writing = true
	if c.polled {
		c.s.queueWrite(c)
	} else {
		c.s.startFlush(c)
	}
}

// flush writes until there is nothing left or the rest is held. Packets that are
// queued during a write leave together with the next one.
func (c *conn) flush() {
	for buf := c.beginWrite(); buf != nil; buf = c.beginWrite() {
		_, err := c.nc.Write(buf)
		c.s.putOut(buf)
		if !c.endWrite(err) {
			return
		}
	}
}

// beginWrite takes the queued packets. It returns nil if the flusher's work is done, and then closes
// the socket of a connection that is closing.
func (c *conn) beginWrite() []byte {
	c.mu.Lock()
	if c.outHeld {
		c.writing, c.inWrite = false, 0
		c.refundWritesLocked()
		c.mu.Unlock()
		return nil
	}
	buf := c.out
	c.out, c.outItems, c.inWrite = nil, 0, len(buf)
	c.refundWritesLocked()
	c.space.Signal()
	c.unblockDeliveriesLocked()
	if len(buf) > 0 {
		c.mu.Unlock()
		c.writeSince.Store(c.s.coarse.Load())
		c.wake()
		return buf
	}
	c.writing, c.closed = false, c.closing
	c.unblockInputsLocked()
	closed, linger := c.closed, c.cause == errReceiveMax && c.member != nil
	c.mu.Unlock()
	c.s.putOut(buf)
	if closed && linger {
		c.s.wg.Go(c.closeLater)
	} else if closed {
		c.nc.Close()
	}
	return nil
}

// lingerTime lets a client answer thousands of PUBRECs before it reads the DISCONNECT behind them.
const lingerTime = 10 * time.Second

// closeLater closes the socket of a client that is probably still sending. A packet that arrives at a
// closed socket resets the connection, and the client would then never read why it was disconnected.
func (c *conn) closeLater() {
	select {
	case <-time.After(lingerTime):
	case <-c.s.quit:
	}
	c.nc.Close()
}

// endWrite ends the connection if a write has failed. It reports whether the write succeeded.
func (c *conn) endWrite(err error) bool {
	c.writeSince.Store(0)
	if err == nil {
		return true
	}
	c.mu.Lock()
	c.closeAfterReadLocked(errLost) // a client may publish, and close its socket without reading
	closed := c.closing
	c.out, c.outItems, c.inWrite = nil, 0, 0
	c.writing, c.closed = false, closed
	c.refundWritesLocked()
	c.space.Signal()
	c.mu.Unlock()
	if closed {
		c.nc.Close()
	}
	return false
}

// startFlush hands c, which is not polled, to a flusher that waits for work, else to a new one. A
// write can block, so each has its own goroutine; a few stay for the next
// connection, which spares most starts under load.
func (s *Server) startFlush(c *conn) {
	select {
	case s.flushes <- c:
	default:
		s.wg.Add(1)
		go s.flusher(c)
	}
}

func (s *Server) flusher(c *conn) {
	defer s.wg.Done()
	for {
		c.flush()
		if s.flushers.Add(1) > int32(4*runtime.GOMAXPROCS(0)) {
			s.flushers.Add(-1)
			return
		}
		select {
		case c = <-s.flushes:
			s.flushers.Add(-1)
		case <-s.quit:
			s.flushers.Add(-1)
			return
		}
	}
}
