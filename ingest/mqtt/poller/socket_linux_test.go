package poller

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const patience = 20 * time.Second

// rig is a poller and a listener on loopback.
type rig struct {
	*testing.T
	poller   *Poller
	listener net.Listener
}

func newRig(t *testing.T, o Options) *rig {
	p, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return &rig{t, p, l}
}

// echo sends back what it reads. A "w" makes it wait for release first.
type echo struct {
	socket  *Socket
	release chan struct{}
	ended   chan error // the first error of a read
	running atomic.Bool
}

func (e *echo) Readable() bool {
	if e.running.Swap(true) {
		panic("two goroutines run the same handler")
	}
	defer e.running.Store(false)
	var buf [16]byte
	n, err := e.socket.Read(buf[:])
	if err != nil && !errors.Is(err, ErrWouldBlock) {
		select {
		case e.ended <- err:
		default:
		}
	}
	if string(buf[:n]) == "w" {
		e.socket.MayBlock()
		<-e.release
	}
	_, _ = e.socket.Write(buf[:n])
	return err == nil
}

// counted is a wrapper that counts how often it is closed.
type counted struct {
	net.Conn
	closes atomic.Int32
}

func (c *counted) Unwrap() net.Conn { return c.Conn }
func (c *counted) Close() error     { c.closes.Add(1); return c.Conn.Close() }

func (r *rig) connect(maxUnsent int) (*net.TCPConn, *echo) {
	r.Helper()
	client, err := net.Dial("tcp", r.listener.Addr().String())
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { client.Close() })
	client.SetDeadline(time.Now().Add(patience))
	nc, err := r.listener.Accept()
	if err != nil {
		r.Fatal(err)
	}
	e := &echo{socket: Wrap(&counted{Conn: nc}), release: make(chan struct{}), ended: make(chan error, 1)}
	r.Cleanup(func() { e.socket.Close() })
	if err := e.socket.Attach(r.poller, e, maxUnsent); err != nil {
		r.Fatal(err)
	}
	e.socket.Start()
	return client.(*net.TCPConn), e
}

func (r *rig) end(e *echo) error {
	r.Helper()
	select {
	case err := <-e.ended:
		return err
	case <-time.After(patience):
		r.Fatal("the handler did not see the end of the connection")
		return nil
	}
}

func roundTrip(c net.Conn, text string) error {
	if _, err := c.Write([]byte(text)); err != nil {
		return err
	}
	got := make([]byte, len(text))
	if _, err := io.ReadFull(c, got); err != nil {
		return err
	}
	if string(got) != text {
		return fmt.Errorf("got %q, want %q", got, text)
	}
	return nil
}

func TestOnlyTCPIsWrapped(t *testing.T) {
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	if Wrap(&counted{Conn: a}) != nil {
		t.Error("a pipe was wrapped")
	}
}

func TestManySocketsLoseNoEvent(t *testing.T) {
	held := func() time.Time { return time.Now().Add(2 * napMargin) }
	for name, o := range map[string]Options{"awake": {}, "napping": {HeldUntil: held}} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, o)
			var clients sync.WaitGroup
			for i := range 3 * eventsPerWorker {
				c, _ := r.connect(1 << 20)
				clients.Go(func() {
					for n := range 20 {
						if err := roundTrip(c, fmt.Sprintf("%*d", 2*n, i)); err != nil {
							t.Error(err)
							return
						}
					}
				})
			}
			clients.Wait()
		})
	}
}

func TestAHandlerThatWaitsHoldsUpNoOther(t *testing.T) {
	r := newRig(t, Options{})
	other, _ := r.connect(1 << 20)
	for range 10 {
		c, e := r.connect(1 << 20)
		defer close(e.release)
		if _, err := c.Write([]byte("w")); err != nil {
			t.Fatal(err)
		}
		if err := roundTrip(other, "hello"); err != nil {
			t.Fatal(err)
		}
	}
}

// The data and the end of the stream can share one event, and a short read must not hide the end.
func TestTheEndOfTheStreamFollowsItsData(t *testing.T) {
	r := newRig(t, Options{})
	for range 50 { // which also reuses descriptors
		c, e := r.connect(1 << 20)
		if _, err := c.Write([]byte("bye")); err != nil {
			t.Fatal(err)
		}
		if err := c.CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if err := r.end(e); !errors.Is(err, io.EOF) {
			t.Fatalf("the read failed with %v", err)
		}
		e.socket.Close()
		if got, err := io.ReadAll(c); string(got) != "bye" || err != nil {
			t.Fatalf("got %q, %v", got, err)
		}
	}
}

func TestCloseTellsTheHandlerAndTheWrapper(t *testing.T) {
	r := newRig(t, Options{})
	_, e := r.connect(1 << 20)
	wrapper := e.socket.Conn.(*counted)
	if n := wrapper.closes.Load(); n != 0 {
		t.Fatalf("Attach closed the wrapper %d times", n)
	}
	e.socket.Close()
	next, _ := r.connect(1 << 20) // likely with the same descriptor
	e.socket.Close()
	if _, err := e.socket.Write([]byte("late")); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a write after Close returned %v", err)
	}
	if err := r.end(e); !errors.Is(err, net.ErrClosed) || wrapper.closes.Load() != 1 {
		t.Errorf("the read failed with %v, and the wrapper was closed %d times", err, wrapper.closes.Load())
	}
	if err := roundTrip(next, "hello"); err != nil {
		t.Error(err)
	}
}

func TestWritesToASlowPeer(t *testing.T) {
	r := newRig(t, Options{})
	piece := bytes.Repeat([]byte("0123456789"), 10_000)
	fill := func(s *Socket) (pieces int) {
		for ; s.Flushed(); pieces++ {
			if _, err := s.Write(piece); err != nil {
				t.Fatal(err)
			}
		}
		return pieces
	}

	c, e := r.connect(2 * len(piece))
	want := bytes.Repeat(piece, fill(e.socket))
	flushed := make(chan error, 1)
	go func() { flushed <- e.socket.Flush() }()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the peer did not get the bytes in order: %v", err)
	}
	if err := <-flushed; err != nil {
		t.Errorf("Flush returned %v", err)
	}

	_, e = r.connect(1 << 30)
	for range 200 { // more than any socket buffer holds
		_, _ = e.socket.Write(piece)
	}
	go func() { flushed <- e.socket.Flush() }()
	_ = e.socket.SetWriteDeadline(time.Now())
	if err := <-flushed; !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("Flush returned %v at its deadline", err)
	}

	_, e = r.connect(2 * len(piece))
	var err error
	for err == nil {
		_, err = e.socket.Write(piece)
	}
	if !errors.Is(err, errUnsent) {
		t.Errorf("a write beyond the limit returned %v", err)
	}
}
