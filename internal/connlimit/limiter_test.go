package connlimit

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/internal/share"
)

// peer is a connection from an address of its own choice.
type peer struct {
	net.Conn
	from string
}

func (p peer) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.ParseIP(p.from), Port: 1}
}

// dial enters the limiter with a server that reads until the connection ends, and
// returns the client's end.
func dial(t *testing.T, l *Limiter, from string) (client net.Conn, c *Conn) {
	t.Helper()
	client, server := net.Pipe()
	stop := make(chan struct{})
	patience := time.AfterFunc(time.Hour, func() { close(stop) })
	c = l.Enter(peer{server, from}, stop)
	patience.Stop()
	if c == nil {
		t.Fatal("a newcomer never got a place")
	}
	go func() {
		defer c.Close()
		for buf := make([]byte, 16); ; {
			if _, err := c.Read(buf); err != nil {
				return
			}
		}
	}()
	t.Cleanup(func() { client.Close() })
	return client, c
}

func isOpen(c net.Conn) bool {
	c.SetWriteDeadline(time.Now().Add(time.Millisecond))
	_, err := c.Write([]byte("x"))
	return err == nil
}

func TestSilentConnectionsOfOneAddressKeepNobodyOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replaced := 0
		l := New(20, func() { replaced++ })
		var silent []net.Conn
		for range 19 {
			c, _ := dial(t, l, "198.51.100.1")
			silent = append(silent, c)
		}
		slow, _ := dial(t, l, "203.0.113.1") // as silent, but alone
		began := time.Now()
		good, _ := dial(t, l, "203.0.113.2")
		if waited := time.Since(began); waited > 2*Patience {
			t.Errorf("a newcomer waited %v", waited)
		}
		synctest.Wait()
		if replaced != 1 || l.Taken() != 20 {
			t.Errorf("%d were replaced, %d places are taken", replaced, l.Taken())
		}
		if !isOpen(good) || !isOpen(slow) {
			t.Error("a connection of another address was closed")
		}
		for _, c := range silent {
			c.Close()
		}
	})
}

func TestWhenANewcomerReplacesATricklingConnection(t *testing.T) {
	const crowd, other = "198.51.100.1", "203.0.113.1"
	for name, tc := range map[string]struct {
		from     string
		trusted  bool
		wait     time.Duration
		replaced uint64
	}{
		"not while the handshakes of its own address may be honest": {crowd, false, totalPatience - Patience/2, 0},
		"once those handshakes have taken too long":                 {crowd, false, totalPatience + Patience, 1},
		"at once if another address has more than its share":        {other, false, Patience / 10, 1},
		"never if the requests have valid credentials":              {other, true, 30 * Patience, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var pools share.Registry
				l := New(8, nil).Report(&pools, "test", "connections")
				stop := make(chan struct{})
				time.AfterFunc(tc.wait, func() { close(stop) })
				for range 8 {
					client, c := dial(t, l, crowd)
					c.Trust(tc.trusted)
					go func() {
						for {
							select {
							case <-stop:
								return
							case <-time.After(Patience / 3):
								_, _ = client.Write([]byte("x"))
							}
						}
					}()
				}
				synctest.Wait()
				_, server := net.Pipe()
				entered := l.Enter(peer{server, tc.from}, stop) != nil
				<-stop
				u := pools.Usage(1)[0]
				if entered != (tc.replaced > 0) || u.Refused != tc.replaced || u.Used != 8 || u.Top[0].Holder != share.Address(crowd) {
					t.Errorf("entered: %t, usage: %+v", entered, u)
				}
			})
		})
	}
}

func TestAStrangerThatReadsNothingIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(1, nil)
		_, deaf := dial(t, l, "198.51.100.1")
		deaf.Serve()
		go func() { _, _ = deaf.Write([]byte("response")) }()
		if dial(t, l, "198.51.100.1"); !deaf.Replaced() {
			t.Error("the connection was not replaced")
		}
	})
}

func TestAnAdmittedOrServedConnectionIsNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(2, nil)
		in, admitted := dial(t, l, "198.51.100.1")
		admitted.Admit()
		served, c := dial(t, l, "198.51.100.1")
		c.Serve()
		idle, _ := dial(t, l, "198.51.100.1")
		<-time.After(2 * Patience)
		dial(t, l, "198.51.100.1")
		synctest.Wait()
		if !isOpen(in) || !isOpen(served) || isOpen(idle) {
			t.Errorf("admitted %v, served %v, idle %v", isOpen(in), isOpen(served), isOpen(idle))
		}
		c.Await()
		<-time.After(2 * Patience)
		dial(t, l, "203.0.113.1")
		dial(t, l, "203.0.113.1")
		synctest.Wait()
		if isOpen(served) {
			t.Error("it is awaited again and was not replaced")
		}
	})
}

func TestAPlaceIsGivenBackOnce(t *testing.T) {
	l := New(1, nil)
	for range 3 {
		a, b := net.Pipe()
		c := l.Enter(b, nil)
		if l.Taken() != 1 {
			t.Fatalf("%d places are taken", l.Taken())
		}
		c.Admit()
		c.Close()
		c.Close()
		a.Close()
		if l.Taken() != 0 {
			t.Fatalf("%d places are taken after the end", l.Taken())
		}
	}
}

func TestAddressesOfOneCustomerCountTogether(t *testing.T) {
	for _, tc := range []struct {
		a, b string
		same bool
	}{
		{"198.51.100.1", "198.51.100.1", true},
		{"198.51.100.1", "198.51.100.2", false},
		{"::ffff:198.51.100.1", "198.51.100.1", true},
		{"2001:db8::1", "2001:db8::2:3", true},
		{"2001:db8:0:1::1", "2001:db8:0:2::1", false},
	} {
		l := New(2, nil)
		a, b := l.Enter(peer{from: tc.a}, nil), l.Enter(peer{from: tc.b}, nil)
		if (a.from == b.from) != tc.same {
			t.Errorf("%s and %s count as %s and %s", tc.a, tc.b, a.Holder(), b.Holder())
		}
	}
}
