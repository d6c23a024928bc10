package sockowner

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, address string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Skipf("this machine lacks the address: %v", err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func accept(t *testing.T, l net.Listener) net.Conn {
	t.Helper()
	conn, err := l.Accept()
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// connect returns both ends of a new connection.
func connect(t *testing.T, d *net.Dialer, l net.Listener) (client *net.TCPConn, server net.Conn) {
	t.Helper()
	conn, err := d.DialContext(t.Context(), "tcp", l.Addr().String())
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn.(*net.TCPConn), accept(t, l)
}

func wantOwner(t *testing.T, conn net.Conn, want int) {
	t.Helper()
	if uid, err := Peer(conn); uid != want || err != nil {
		t.Errorf("the owner is %d, %v; want %d", uid, err, want)
	}
}

func wantNoOwner(t *testing.T, conn net.Conn) {
	t.Helper()
	if uid, err := Peer(conn); !errors.Is(err, errNoOwner) {
		t.Errorf("the owner is %d, %v; want none", uid, err)
	}
}

func TestAnEstablishedConnectionHasItsClientsOwner(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "127.0.0.2:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			_, server := connect(t, &net.Dialer{}, listen(t, address))
			wantOwner(t, server, os.Geteuid())
		})
	}
}

// Java's clients reach an IPv4 address through an IPv6 socket.
func TestAClientWithAMappedAddressHasAnOwner(t *testing.T) {
	listen(t, "[::1]:0") // skips the test without IPv6
	l := listen(t, "127.0.0.1:0")
	at := netip.MustParseAddrPort(l.Addr().String())

	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	must(t, err)
	defer unix.Close(fd)
	must(t, unix.Connect(fd, &unix.SockaddrInet6{Addr: at.Addr().As16(), Port: int(at.Port())}))

	wantOwner(t, accept(t, l), os.Geteuid())
}

func TestTheOwnerIsNotTheServersUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	const other = 4711

	for name, multipath := range map[string]bool{"TCP": false, "Multipath TCP": true} {
		t.Run(name, func(t *testing.T) {
			l := listen(t, "127.0.0.1:0")
			var d net.Dialer
			d.SetMultipathTCP(multipath)

			// A new socket belongs to the file system user of its thread, which ends with this goroutine.
			runtime.LockOSThread()
			must(t, unix.Setfsuid(other))
			if now, _ := unix.SetfsuidRetUid(other); now != other {
				t.Skip("this user namespace has only root")
			}

			_, server := connect(t, &d, l)
			wantOwner(t, server, other)
		})
	}
}

func TestAClientThatWritesAndClosesHasNoOwner(t *testing.T) {
	client, server := connect(t, &net.Dialer{}, listen(t, "127.0.0.1:0"))
	_, err := io.WriteString(client, "request")
	must(t, errors.Join(err, client.Close()))

	if got, err := io.ReadAll(server); string(got) != "request" {
		t.Fatalf("the server read %q, %v", got, err)
	}
	wantNoOwner(t, server)
}

func TestTheNextUserOfAPortDoesNotOwnAResetConnection(t *testing.T) {
	// No other test connects from this address, so its port stays free.
	l := listen(t, "127.0.0.1:0")
	client, server := connect(t, &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 61, 7, 1)}}, l)
	must(t, errors.Join(client.SetLinger(0), client.Close()))
	if _, err := io.ReadAll(server); err == nil {
		t.Fatal("the connection was not reset")
	}
	wantNoOwner(t, server)

	listener := listen(t, client.LocalAddr().String())
	wantNoOwner(t, server)
	must(t, listener.Close())

	_, next := connect(t, &net.Dialer{LocalAddr: client.LocalAddr()}, l)
	wantOwner(t, next, os.Geteuid())
	wantNoOwner(t, server)
}

func TestAConnectionInMemoryIsNotSupported(t *testing.T) {
	conn, _ := net.Pipe()
	if _, err := Peer(conn); !errors.Is(err, ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}
