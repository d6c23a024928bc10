package logserver

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

// maxInflight bounds the requests of a connection that are not answered yet.
// Clients have five or so under way.
const maxInflight = 64

// conn is one client. One goroutine reads requests and serves them, one writes
// responses.
//
// # A request and its answer
//
//  1. read takes a request off the socket when there is memory for it.
//  2. admit puts a slot for its answer at the end of the queue. Answers leave in the
//     order of the requests, as the protocol wants, so this is its place.
//  3. The handler returns the answer, or parks the request: a Produce waits for the disk,
//     a Fetch for records, a member for its group. The next request is read meanwhile.
//  4. Whoever has the answer of a parked request fills the slot, from any goroutine.
//  5. write sends what is finished at the head of the queue, as much as there is at once.
//
// Three Produces that come one after the other, where * is a finished slot:
//
//	queue         what has happened
//	P1  P2  P3    P1 and P3 are with the storage
//	P1  P2* P3    P2 names a topic that does not exist; its answer has to wait for P1's
//	P1* P2* P3*   one sync has made P1 and P3 durable, and all three answers leave
//
// If the handler waited for the disk, each request of a client would cost a sync of its
// own. If the storage wrote the answer, a client that does not read would stop the
// writes of all others.
//
// # What a client may rely on
//
// Requests are served in the order in which they came. Produces reach the storage in
// that order, and a request of any other kind begins when the Produces before it are
// answered: the end of a transaction finds all its records.
//
// What a request holds of others' memory is given back when its response is written, or
// when the connection has ended and the request is answered.
type conn struct {
	server  *server
	nc      net.Conn
	via     *endpoint // that the client came by
	session session
	place   atomic.Pointer[share.Lease] // in the pool of connections; see Server.seat

	// fetch holds a value while a fetch is under way. That fetch alone, on whichever
	// goroutine it is, uses the next two.
	fetch     chan struct{}
	sessions  fetchSessions
	fetchSize int // bytes of records in the last answer

	ctx    context.Context
	cancel context.CancelFunc

	idle nodetime.Since // the next request is awaited
	// reading and writing are steps that hold memory which others may want.
	reading, writing nodetime.Since

	mu       sync.Mutex // guards what follows; not held during I/O
	queue    []*slot    // requests not answered, oldest first
	closed   bool
	produces int           // parked pipelined requests
	reserved int           // bytes of large requests that are not answered
	wake     chan struct{} // to the writer: the head of queue may be finished
	room     chan struct{} // to the reader: queue, produces or reserved has shrunk
}

func newConn(s *server, nc net.Conn, via *endpoint) *conn {
	ctx, cancel := context.WithCancel(s.ctx)
	c := &conn{
		server: s, nc: nc, via: via, ctx: ctx, cancel: cancel,
		fetch: make(chan struct{}, 1), wake: make(chan struct{}, 1), room: make(chan struct{}, 1),
	}
	c.session = s.newSession(c)
	return c
}

// run serves the connection until either side ends it.
func (c *conn) run() {
	var writer sync.WaitGroup
	writer.Go(c.write)
	err := c.shakeHands()
	if err == nil {
		err = c.read()
	}
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) && c.ctx.Err() == nil {
		c.server.metrics.refused.Inc()
		c.server.opts.Logger.Debug("Kafka client connection ended", "remote", c.nc.RemoteAddr().String(), "error", err)
	}
	c.abort()
	writer.Wait()
	// A parked fetch sees that the connection has ended.
	c.fetch <- struct{}{}
	c.sessions.endAll()
	c.mu.Lock()
	c.closed = true
	// Those not finished are dropped when they are.
	left := slices.DeleteFunc(c.queue, func(s *slot) bool { return !s.finished })
	c.queue = nil
	c.mu.Unlock()
	for _, s := range left {
		s.drop()
	}
}

// handshakeTimeout bounds the TLS handshake.
const handshakeTimeout = 10 * time.Second

func (c *conn) shakeHands() error {
	tc, ok := c.nc.(*tls.Conn)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, handshakeTimeout)
	defer cancel()
	if err := tc.HandshakeContext(ctx); err != nil {
		return err
	}
	c.via = c.via.reachedAs(tc.ConnectionState().ServerName, c.nc.LocalAddr())
	return nil
}

// read takes requests until the connection ends.
func (c *conn) read() error {
	src := bufio.NewReaderSize(c.nc, 8<<10)
	for {
		if c.session.login.bare {
			if err := c.server.serveBare(c, src); err != nil {
				return err
			}
			continue
		}
		f, err := c.server.readFrame(c, src)
		if err != nil {
			return err
		}
		if err := c.serve(f); err != nil {
			return err
		}
	}
}

// serve decodes and serves one request.
func (c *conn) serve(f frame) error {
	release := f.release
	defer func() {
		if release != nil {
			release()
		}
	}()
	r, err := c.decode(f)
	if err == nil {
		err = c.admit(r)
	}
	if err != nil {
		return err
	}
	if r.handler.pipelined {
		// The frame is in use until the answer; what others keep of theirs is
		// their own.
		r.slot.onDone(release)
		release = nil
	}
	r.handler.served.Inc()
	c.server.metrics.received.Add(float64(4 + headerStart + len(f.rest)))
	resp, err := r.serve()
	if err != nil {
		r.reply(nil)
		return fmt.Errorf("cannot handle the Kafka request %s version %d: %w", r.handler.key.Name(), r.header.version, err)
	}
	if resp != nil {
		r.reply(resp)
	}
	return nil
}

// admit gives the request its place, when there is one and when it may begin.
func (c *conn) admit(r *request) error {
	for {
		c.mu.Lock()
		if len(c.queue) < maxInflight && (r.handler.pipelined || c.produces == 0) {
			break
		}
		c.mu.Unlock()
		select {
		case <-c.room:
		case <-c.ctx.Done():
			return net.ErrClosed
		}
	}
	defer c.mu.Unlock()
	r.slot = &slot{conn: c, correlationID: r.header.correlationID, pipelined: r.handler.pipelined}
	c.queue = append(c.queue, r.slot)
	if r.slot.pipelined {
		c.produces++
	}
	return nil
}

// reserve waits until a large request does not make those that are not answered
// larger together than one may be.
func (c *conn) reserve(n int) error {
	for {
		c.mu.Lock()
		if c.reserved == 0 || c.reserved+n <= c.server.opts.MaxRequestBytes {
			c.reserved += n
			c.mu.Unlock()
			return nil
		}
		c.mu.Unlock()
		select {
		case <-c.room:
		case <-c.ctx.Done():
			return net.ErrClosed
		}
	}
}

func (c *conn) unreserve(n int) {
	c.mu.Lock()
	c.reserved -= n
	c.mu.Unlock()
	pause.Wake(c.room)
}

// beginFetch waits for the fetch that is under way; false if the connection
// ended. endFetch must follow.
func (c *conn) beginFetch() bool {
	select {
	case c.fetch <- struct{}{}:
		return true
	case <-c.ctx.Done():
		return false
	}
}

func (c *conn) endFetch() { <-c.fetch }

// cut ends the connection at once. Unlike abort, it does not send a TLS alert, which takes seconds
// if the client does not read.
func (c *conn) cut() {
	c.cancel()
	if tc, ok := c.nc.(*tls.Conn); ok {
		tc.NetConn().Close()
	} else {
		c.nc.Close()
	}
}

// abort ends the connection from any goroutine.
func (c *conn) abort() {
	c.cancel()
	c.nc.Close()
}
