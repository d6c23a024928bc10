package proxyproto

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// network is a listener in memory.
type network struct {
	conns  chan net.Conn
	closed chan struct{}
	once   *sync.Once
}

func (n network) Accept() (net.Conn, error) {
	select {
	case c := <-n.conns:
		if c == nil {
			return nil, os.ErrPermission // a trouble that passes
		}
		return c, nil
	case <-n.closed:
		return nil, net.ErrClosed
	}
}

func (n network) Close() error {
	n.once.Do(func() { close(n.closed) })
	return nil
}

func (n network) Addr() net.Addr { return &net.TCPAddr{} }

// peer is a connection from an address of its own choice.
type peer struct {
	net.Conn
	from string
}

func (p peer) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(p.from)) }

// dial connects from an address and sends what there is to send.
func (n network) dial(from, text string) net.Conn {
	client, server := net.Pipe()
	n.conns <- peer{server, from}
	if text != "" {
		go io.WriteString(client, text)
	}
	return client
}

const (
	balancer = "10.1.2.3:40000"
	header   = "PROXY TCP4 192.0.2.1 10.0.0.1 56324 8883\r\n"
)

// try runs a test with a listener whose balancers are in 10.0.0.0/8.
func try(t *testing.T, f func(t *testing.T, n network, l *Listener, refused chan error)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := network{make(chan net.Conn), make(chan struct{}), new(sync.Once)}
		refused := make(chan error, 8)
		l := NewListener(n, Options{
			Balancers: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
			Refused:   func(_ net.Addr, err error) { refused <- err },
		})
		defer l.Close()
		f(t, n, l, refused)
	})
}

// accept returns the next connection's remote address and first 6 bytes.
func accept(t *testing.T, l *Listener) (from, text string) {
	t.Helper()
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	b := make([]byte, 6)
	if _, err := io.ReadFull(c, b); err != nil {
		t.Fatal(err)
	}
	return c.RemoteAddr().String(), string(b)
}

func TestBalancersTellTheClientsAddress(t *testing.T) {
	try(t, func(t *testing.T, n network, l *Listener, refused chan error) {
		for _, tc := range []struct{ from, text, want string }{
			{balancer, header + "client", "192.0.2.1:56324"},
			{"[::ffff:10.1.2.3]:40000", header + "client", "192.0.2.1:56324"},
			{balancer, "PROXY UNKNOWN\r\nclient", balancer},
			{"203.0.113.5:40000", "client", "203.0.113.5:40000"},
		} {
			go n.dial(tc.from, tc.text)
			if from, text := accept(t, l); from != tc.want || text != "client" {
				t.Errorf("%q from %s is taken for %q from %s, want %s", tc.text, tc.from, text, from, tc.want)
			}
		}
		// Whoever is no balancer can't claim an address.
		go n.dial("203.0.113.5:40000", header)
		if from, text := accept(t, l); from != "203.0.113.5:40000" || text != "PROXY " {
			t.Errorf("%q from %s", text, from)
		}
		if len(refused) > 0 {
			t.Error(<-refused)
		}
	})
}

func TestAConnectionWithoutAHeaderIsClosed(t *testing.T) {
	try(t, func(t *testing.T, n network, l *Listener, refused chan error) {
		go l.Accept() //nolint:errcheck // it ends with the listener
		for _, tc := range []struct {
			name string
			dial func() net.Conn
			want error // nil: nobody is told
		}{
			{"another protocol", func() net.Conn { return n.dial(balancer, "GET / HTTP/1.1\r\n") }, ErrHeader},
			{"half a header", func() net.Conn { return n.dial(balancer, header[:20]) }, os.ErrDeadlineExceeded},
			{"silence", func() net.Conn { return n.dial(balancer, "") }, os.ErrDeadlineExceeded},
			{"a health check", func() net.Conn {
				c := n.dial(balancer, "")
				c.Close()
				return c
			}, nil},
		} {
			client := tc.dial()
			if _, err := client.Read(make([]byte, 1)); err == nil {
				t.Errorf("%s: the connection stays", tc.name)
			}
			synctest.Wait()
			select {
			case err := <-refused:
				if !errors.Is(err, tc.want) {
					t.Errorf("%s: %v, want %v", tc.name, err, tc.want)
				}
			default:
				if tc.want != nil {
					t.Errorf("%s: nobody was told", tc.name)
				}
			}
		}
	})
}

func TestASlowBalancerHoldsNobodyUp(t *testing.T) {
	try(t, func(t *testing.T, n network, l *Listener, _ chan error) {
		began := time.Now()
		go func() {
			for range 20 {
				n.dial(balancer, "")
			}
			n.conns <- nil // a trouble of the system
			n.dial(balancer, header+"client")
		}()
		if _, err := l.Accept(); !errors.Is(err, os.ErrPermission) {
			t.Errorf("%v", err)
		}
		if from, _ := accept(t, l); from != "192.0.2.1:56324" || time.Since(began) > 0 {
			t.Errorf("%s after %v", from, time.Since(began))
		}
	})
}

func TestCloseEndsWhatIsAwaited(t *testing.T) {
	try(t, func(t *testing.T, n network, l *Listener, refused chan error) {
		ended := make(chan error)
		go func() {
			_, err := l.Accept()
			ended <- err
		}()
		silent := n.dial(balancer, "")
		l.Close()
		if err := <-ended; !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept: %v", err)
		}
		if _, err := silent.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the client: %v", err)
		}
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) || len(refused) > 0 {
			t.Errorf("after Close: %v, %d refused", err, len(refused))
		}
	})
}
