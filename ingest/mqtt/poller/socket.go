package poller

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// ErrWouldBlock is the error of a read from an attached socket that has no data. It is temporary, so
// crypto/tls keeps the part of a record that it has read, and continues with the next read.
var ErrWouldBlock error = wouldBlock{}

type wouldBlock struct{}

func (wouldBlock) Error() string   { return "no data has arrived" }
func (wouldBlock) Timeout() bool   { return false }
func (wouldBlock) Temporary() bool { return true }

var errUnsent = errors.New("the peer does not read the data that is sent to it")

// Handler serves an attached socket.
type Handler interface {
	// Readable reads from the socket and handles the data. It is also called after Wake and Close,
	// and sometimes for no reason. It must call Socket.MayBlock before it waits for anything.
	// It returns true if it stopped before a read failed, and wants to be called again.
	Readable() (more bool)
}

// Socket is a TCP connection that a Poller can take over. Until Attach, its methods are those of the
// connection that it wraps.
//
// An attached socket accepts every write in full. It keeps what the system does not take, and the
// poller sends that rest later. crypto/tls needs this for two reasons: it cannot continue after a
// short write, and it sometimes writes during a read, so a write that waited would stop a worker.
type Socket struct {
	net.Conn
	tcp      *net.TCPConn
	attached atomic.Bool

	// Set by Attach.
	poller    *Poller
	handler   Handler
	maxUnsent int

	onWorker bool // the handler runs on a worker; owned by the handler's goroutine

	// mu guards the following. System calls on fd are made under it, which keeps them from reaching
	// another connection that has reused the descriptor. None of them blocks.
	mu       sync.Mutex
	fd       int
	closed   bool
	readable bool // an event has arrived since a read last emptied the socket
	hungUp   bool // the stream has ended behind its data, and no further event will say so
	running  bool // a goroutine runs the handler, or Start has not been called
	again    bool // the handler must be called once more
	unsent   []byte
	writeErr error
	writeBy  time.Time     // deadline of Flush
	progress chan struct{} // wakes Flush; nil if no Flush waits
}

// Wrap returns a Socket for nc, or nil if nc is not a TCP connection. A type that wraps a connection
// without changing or buffering its bytes can reveal that connection with a method Unwrap() net.Conn.
// The wrapper's Close is still called when the socket is closed.
func Wrap(nc net.Conn) *Socket {
	for inner := nc; ; {
		switch c := inner.(type) {
		case *net.TCPConn:
			return &Socket{Conn: nc, tcp: c}
		case interface{ Unwrap() net.Conn }:
			inner = c.Unwrap()
		default:
			return nil
		}
	}
}

// Attach hands the socket to p. No read or write may be in progress. The handler is not called before
// Start. A write fails if more than maxUnsent bytes would wait to be sent. If Attach fails, the socket
// remains an ordinary connection.
func (s *Socket) Attach(p *Poller, h Handler, maxUnsent int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	// The runtime would wake a thread for every packet as long as it watches the connection, and the
	// only way to stop that is to close the descriptor that it knows.
	fd, err := duplicate(s.tcp)
	if err != nil {
		return fmt.Errorf("cannot duplicate the connection's descriptor: %w", err)
	}
	if err := p.add(s, fd); err != nil {
		closeDescriptor(fd)
		return fmt.Errorf("cannot register the connection with epoll: %w", err)
	}
	s.tcp.Close()
	s.poller, s.handler, s.maxUnsent = p, h, maxUnsent
	s.fd, s.readable, s.running = fd, true, true
	s.attached.Store(true)
	return nil
}

// Start calls the handler for the first time, for the data that the caller or TLS has already buffered.
func (s *Socket) Start() { s.poller.runAlone(s) }

// Wake has the handler of an attached socket called soon, and lets its next read find data that no event
// has reported yet. It does not block.
func (s *Socket) Wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readable = true
	if s.attached.Load() && s.claimLocked() {
		s.poller.runAlone(s)
	}
}

// MayBlock lets the handler wait, or work for a long time, until it returns. Only the handler may call it.
func (s *Socket) MayBlock() {
	if s.onWorker {
		s.onWorker = false
		s.poller.replaceWorker()
	}
}

// claimLocked asks for a call of the handler, and reports whether the caller must make that call.
func (s *Socket) claimLocked() bool {
	if s.running {
		s.again = true
		return false
	}
	s.running = true
	return true
}

// notify takes an event, and reports whether the caller must run the handler.
func (s *Socket) notify(e event) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	if len(s.unsent) > 0 {
		s.unsent = s.sendLocked(s.unsent)
		s.wakeFlushLocked()
	}
	if !e.readable() {
		return false
	}
	s.readable, s.hungUp = true, s.hungUp || e.hungUp()
	return s.claimLocked()
}

// run calls the handler until it has nothing to do. It reports whether the goroutine is still a worker.
func (s *Socket) run(onWorker bool) bool {
	s.onWorker = onWorker
	for {
		if s.handler.Readable() {
			s.MayBlock()
			continue
		}
		onWorker = s.onWorker
		s.mu.Lock()
		again := s.again
		s.running, s.again = again, false
		s.mu.Unlock()
		if !again {
			return onWorker
		}
	}
}

// Read implements net.Conn. An attached socket returns ErrWouldBlock if it has no data, and ignores the
// read deadline.
func (s *Socket) Read(p []byte) (int, error) {
	if !s.attached.Load() {
		return s.Conn.Read(p)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return 0, net.ErrClosed
	case len(p) == 0:
		return 0, nil
	case !s.readable:
		return 0, ErrWouldBlock
	}
	n, err := read(s.fd, p)
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	// A short read has emptied the socket, which saves the system call that would find it empty.
	s.readable = n == len(p) || s.hungUp
	return n, err
}

// Write implements net.Conn. An attached socket does not wait until p is sent; see Flush.
func (s *Socket) Write(p []byte) (int, error) {
	if !s.attached.Load() {
		return s.Conn.Write(p)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	rest := p
	if len(s.unsent) == 0 && s.writeErr == nil {
		rest = s.sendLocked(p)
	}
	if len(s.unsent)+len(rest) > s.maxUnsent {
		s.failLocked(errUnsent)
	}
	if s.writeErr != nil {
		return 0, s.writeErr
	}
	s.unsent = append(s.unsent, rest...)
	return len(p), nil
}

// sendLocked writes as much of p as the system takes, and returns the rest.
func (s *Socket) sendLocked(p []byte) []byte {
	for len(p) > 0 {
		n, err := write(s.fd, p)
		if errors.Is(err, ErrWouldBlock) {
			return p
		}
		if err != nil {
			s.failLocked(err)
			break
		}
		p = p[n:]
	}
	return nil
}

// failLocked drops the unsent data and makes all further writes fail.
func (s *Socket) failLocked(err error) {
	s.unsent, s.writeErr = nil, err
	s.wakeFlushLocked()
}

func (s *Socket) wakeFlushLocked() {
	if s.progress != nil {
		close(s.progress)
		s.progress = nil
	}
}

// Flushed reports whether the system has taken all data that was written.
func (s *Socket) Flushed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.unsent) == 0 && s.writeErr == nil
}

// Flush waits until the system has taken all data that was written, or until the write deadline. Only
// one goroutine at a time may call it.
func (s *Socket) Flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.unsent) > 0 {
		var expired <-chan time.Time
		if !s.writeBy.IsZero() {
			left := time.Until(s.writeBy)
			if left <= 0 {
				return os.ErrDeadlineExceeded
			}
			expired = time.After(left)
		}
		progress := make(chan struct{})
		s.progress = progress
		s.mu.Unlock()
		select {
		case <-progress:
		case <-expired:
		}
		s.mu.Lock()
	}
	return s.writeErr
}

// SetWriteDeadline implements net.Conn. The deadline of an attached socket applies to Flush.
func (s *Socket) SetWriteDeadline(t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writeBy = t
	if !s.attached.Load() {
		return s.Conn.SetWriteDeadline(t)
	}
	s.wakeFlushLocked()
	return nil
}

// CloseWrite ends the sending direction of a socket that is not attached.
func (s *Socket) CloseWrite() error { return s.tcp.CloseWrite() }

// SetLinger is like [net.TCPConn.SetLinger], for a socket that is not attached.
func (s *Socket) SetLinger(seconds int) error { return s.tcp.SetLinger(seconds) }

// Close implements net.Conn. An attached socket drops its unsent data, and has its handler called.
func (s *Socket) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.attached.Load() {
		return s.Conn.Close()
	}
	if s.closed {
		return net.ErrClosed
	}
	s.closed = true
	s.failLocked(net.ErrClosed)
	s.poller.remove(s.fd)
	closeDescriptor(s.fd)
	s.Conn.Close() // only for the wrappers, which may count connections
	if s.claimLocked() {
		s.poller.runAlone(s)
	}
	return nil
}
