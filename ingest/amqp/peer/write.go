package peer

import (
	"runtime"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// frameLocked queues a frame.
func (c *Conn) frameLocked(channel uint16, body codec.Body) {
	if c.closing {
		return
	}
	if c.out == nil {
		c.out = c.s.takeOut()
	}
	b, at := codec.BeginFrame(c.out, codec.FrameAMQP, channel)
	c.out = codec.EndFrame(body.Append(b), at)
	if len(c.out)+c.inWrite > c.s.limits.Outbound+outboundSlack {
		c.dropLocked(Errorf(LimitExceeded, "the client is not reading the data that the hub sends"))
	}
}

// outboundSlack is for frames that nobody waits with: messages stay below the limit, and
// answers to frames of the peer come on top.
const outboundSlack = 256 << 10

// roomLocked reports whether a message can be queued: it is the first, or there is room for it in
// the buffer, which would otherwise grow for a peer that reads slower than we send.
func (c *Conn) roomLocked(size int) bool {
	return len(c.out)+c.inWrite == 0 || len(c.out)+size+transferOverhead <= largeBuffer && len(c.out)+c.inWrite+size <= c.s.limits.Outbound
}

// flushLocked makes sure that a writer runs if there is something to write.
func (c *Conn) flushLocked() {
	if c.writing || c.closed {
		return
	}
	c.writing = true
	c.s.startWriter(c)
}

// reportAcceptedLocked queues the dispositions that the sessions have held back to combine them.
// Besides the writer, the code that queues one of these frames calls it first:
//
//   - A transfer, which may answer an accepted request of any session. Azure's SDK for C counts a
//     request as failed if the answer arrives before the disposition.
//   - A detach or an end that the client did not ask for. The client would count its unsettled
//     messages as failed, and send them again.
func (c *Conn) reportAcceptedLocked() {
	for _, s := range c.accepting {
		s.settleLocked()
	}
	clear(c.accepting)
	c.accepting = c.accepting[:0]
}

// write writes until nothing is left. Frames that are queued meanwhile leave together.
func (c *Conn) write() {
	for {
		c.mu.Lock()
		c.reportAcceptedLocked()
		buf := c.out
		c.out, c.inWrite = nil, len(buf)
		c.wakeLocked()
		if len(buf) == 0 {
			c.writing = false
			c.closed = c.closing
			closed := c.closed
			c.unlock()
			c.s.putOut(buf)
			if closed {
				c.nc.Close()
			}
			return
		}
		closing := c.closing
		c.lastSent = c.s.coarse.Load()
		c.unlock()
		if !closing {
			c.nc.SetWriteDeadline(time.Now().Add(c.s.limits.WriteTime))
		}
		_, err := c.nc.Write(buf)
		c.s.putOut(buf)
		if err != nil {
			c.mu.Lock()
			c.closing, c.closed, c.writing, c.out, c.inWrite = true, true, false, nil, 0
			c.space.Broadcast()
			c.unlock()
			c.nc.Close()
			return
		}
	}
}

// Sizes of the write buffers that are lent to connections with something to write. Who has queued
// more than streamed gets a large one, as more will follow. Others that had to grow are not kept.
const (
	outBuffer   = 512
	streamed    = 2 << 10
	largeBuffer = 64 << 10
)

func (s *Server) takeOut() []byte {
	if p, ok := s.outs.Get().(*[outBuffer]byte); ok {
		return p[:0]
	}
	return make([]byte, 0, outBuffer)
}

func (s *Server) putOut(b []byte) {
	switch cap(b) {
	case outBuffer:
		s.outs.Put((*[outBuffer]byte)(b[:outBuffer]))
	case largeBuffer:
		s.largeOuts.Put((*[largeBuffer]byte)(b[:largeBuffer]))
	}
}

// makeRoomLocked gives a connection that sends many messages a large buffer for the next one.
func (c *Conn) makeRoomLocked(size int) {
	if len(c.out) < streamed || len(c.out)+size <= cap(c.out) || cap(c.out) >= largeBuffer {
		return
	}
	large, ok := c.s.largeOuts.Get().(*[largeBuffer]byte)
	if !ok {
		large = new([largeBuffer]byte)
	}
	b := append(large[:0], c.out...)
	c.s.putOut(c.out)
	c.out = b
}

// startWriter hands c to a writer that waits for work, else to a new one. A write can block, so
// each has its own goroutine; a few stay for the next connection, which spares most starts
// under load.
func (s *Server) startWriter(c *Conn) {
	select {
	case s.writes <- c:
	default:
		s.wg.Add(1)
		go s.writer(c)
	}
}

func (s *Server) writer(c *Conn) {
	defer s.wg.Done()
	for {
		c.write()
		if s.writers.Add(1) > int32(4*runtime.GOMAXPROCS(0)) {
			s.writers.Add(-1)
			return
		}
		select {
		case c = <-s.writes:
			s.writers.Add(-1)
		case <-s.gone:
			s.writers.Add(-1)
			return
		}
	}
}

// wakeLocked notifies the blocked links that can send again.
func (c *Conn) wakeLocked() {
	left := c.waiting[:0]
	for _, l := range c.waiting {
		switch {
		case l.canSendLocked(0):
			l.out.waits, l.out.listed = false, false
			c.later(func() { l.out.sender.Ready(l) })
		case l.state == attached && l.credit > 0:
			left = append(left, l)
		default:
			l.out.listed = false
		}
	}
	clear(c.waiting[len(left):])
	c.waiting = left
}
