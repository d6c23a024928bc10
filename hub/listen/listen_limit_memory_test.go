package listen

import (
	"net"
	"sync/atomic"
	"testing"
	"time"
)

func TestConnectionsWaitWhileMemoryIsShort(t *testing.T) {
	limit := newConnLimit(2)
	var short atomic.Bool
	short.Store(true)
	asked := make(chan struct{}, 1)
	limit.WaitWhile(func() bool {
		select {
		case asked <- struct{}{}:
		default:
		}
		return short.Load()
	})
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := limit.wrap(inner)
	defer l.Close()
	client, err := net.Dial("tcp", inner.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	accepted := make(chan net.Conn, 1)
	go func() {
		c, _ := l.Accept()
		accepted <- c
	}()
	for range 2 { // it has looked twice, so it waited between
		select {
		case <-asked:
		case <-time.After(10 * time.Second):
			t.Fatal("memory is not asked for")
		}
	}
	if _, ok := limit.Reserve(); ok {
		t.Error("a connection is let in by the side")
	}
	select {
	case <-accepted:
		t.Fatal("accepted while memory is short")
	default:
	}
	short.Store(false)
	select {
	case c := <-accepted:
		c.Close()
	case <-time.After(10 * time.Second):
		t.Fatal("not accepted when there is memory again")
	}
	short.Store(true)
	ended := make(chan error, 1)
	go func() {
		_, err := l.Accept()
		ended <- err
	}()
	<-asked
	l.Close()
	if err := <-ended; err == nil || len(limit.slots) != 0 {
		t.Errorf("a closed listener that waits returns %v and keeps %d slots", err, len(limit.slots))
	}
}
