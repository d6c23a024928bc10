package logserver

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// pipeBytes bounds what one direction of a pipe holds; a writer waits beyond it.
const pipeBytes = 128 << 10

// newPipe returns both ends of a connection within the process. Other than those
// of net.Pipe they hold what is written, so that neither side waits for the other
// with each request.
func newPipe() (client, server net.Conn) {
	requests, responses := newFlow(), newFlow()
	return &pipeEnd{in: responses, out: requests}, &pipeEnd{in: requests, out: responses}
}

// pipeEnd is a net.Conn. One goroutine may read and one may write at a time; the
// other methods are free for all.
type pipeEnd struct{ in, out *flow }

func (p *pipeEnd) Read(b []byte) (int, error)  { return p.in.read(b) }
func (p *pipeEnd) Write(b []byte) (int, error) { return p.out.write(b) }

// Close ends both directions. The other end may still read what is there.
func (p *pipeEnd) Close() error {
	p.in.end(&p.in.readerGone)
	p.out.end(&p.out.writerGone)
	return nil
}

func (p *pipeEnd) LocalAddr() net.Addr  { return pipeAddr{} }
func (p *pipeEnd) RemoteAddr() net.Addr { return pipeAddr{} }

func (p *pipeEnd) SetReadDeadline(t time.Time) error {
	p.in.expire(&p.in.readBy, t, p.in.readable)
	return nil
}

func (p *pipeEnd) SetWriteDeadline(t time.Time) error {
	p.out.expire(&p.out.writeBy, t, p.out.writable)
	return nil
}

func (p *pipeEnd) SetDeadline(t time.Time) error {
	return errors.Join(p.SetReadDeadline(t), p.SetWriteDeadline(t))
}

type pipeAddr struct{}

func (pipeAddr) Network() string { return "pipe" }
func (pipeAddr) String() string  { return "pipe" }

// flow is one direction.
type flow struct {
	readable, writable chan struct{} // hold a token when there may be news for who waits

	mu                     sync.Mutex // guards what follows; not held while waiting
	buf                    []byte     // buf[from:] is written and not read
	from                   int
	readerGone, writerGone bool
	readBy, writeBy        time.Time // deadlines; zero: none
}

func newFlow() *flow {
	return &flow{readable: make(chan struct{}, 1), writable: make(chan struct{}, 1)}
}

func (f *flow) read(b []byte) (int, error) {
	for {
		f.mu.Lock()
		by := f.readBy
		n, err := 0, error(nil)
		switch {
		case f.readerGone:
			err = net.ErrClosed
		case passed(by):
			err = os.ErrDeadlineExceeded
		case f.from < len(f.buf):
			n = copy(b, f.buf[f.from:])
			if f.from += n; f.from == len(f.buf) {
				f.buf, f.from = f.buf[:0], 0
			}
		case f.writerGone:
			err = io.EOF
		}
		f.mu.Unlock()
		if n > 0 {
			pause.Wake(f.writable)
		}
		if n > 0 || err != nil || len(b) == 0 {
			return n, err
		}
		awaitUntil(f.readable, by)
	}
}

func (f *flow) write(b []byte) (n int, err error) {
	for {
		f.mu.Lock()
		by, took := f.writeBy, 0
		switch {
		case f.writerGone || f.readerGone:
			err = net.ErrClosed
		case passed(by):
			err = os.ErrDeadlineExceeded
		default:
			took = f.take(b)
		}
		f.mu.Unlock()
		if took > 0 {
			pause.Wake(f.readable)
		}
		n, b = n+took, b[took:]
		if err != nil || len(b) == 0 {
			return n, err
		}
		awaitUntil(f.writable, by)
	}
}

// take holds as much of b as there is room for.
func (f *flow) take(b []byte) int {
	n := min(len(b), pipeBytes-(len(f.buf)-f.from))
	if f.from > 0 && len(f.buf)+n > cap(f.buf) {
		f.buf = f.buf[:copy(f.buf, f.buf[f.from:])]
		f.from = 0
	}
	f.buf = append(f.buf, b[:n]...)
	return n
}

// end notes that a side has gone and wakes both.
func (f *flow) end(gone *bool) {
	f.mu.Lock()
	*gone = true
	f.mu.Unlock()
	pause.Wake(f.readable)
	pause.Wake(f.writable)
}

// expire sets the deadline of a side, which looks at it anew if it waits already.
func (f *flow) expire(by *time.Time, t time.Time, side chan struct{}) {
	f.mu.Lock()
	*by = t
	f.mu.Unlock()
	pause.Wake(side)
}

func passed(by time.Time) bool { return !by.IsZero() && !time.Now().Before(by) }

// awaitUntil waits for a token, or until a deadline if there is one.
func awaitUntil(token <-chan struct{}, by time.Time) {
	if by.IsZero() {
		<-token
		return
	}
	t := time.NewTimer(time.Until(by))
	defer t.Stop()
	select {
	case <-token:
	case <-t.C:
	}
}
