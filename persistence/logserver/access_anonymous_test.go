package logserver

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/twmb/franz-go/pkg/kgo"
)

// lockedText is a log that a test reads while the server runs.
type lockedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedText) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lockedText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// ownerless hides the sockets of its connections, so that the server cannot tell their owners.
type ownerless struct{ net.Listener }

func (l ownerless) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return struct{ net.Conn }{conn}, err
}

func startOwnerless(t *testing.T, o Options) *server {
	t.Helper()
	l, err := listen(bounded(t), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	o.Listener, o.FS = ownerless{l}, vfs.NewMem()
	s, err := startServer(bounded(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestAClientOfUnknownOwnerMustSignIn(t *testing.T) {
	for _, trusted := range []bool{false, true} {
		s := startOwnerless(t, Options{Dir: "log", TrustUnknownOwners: trusted})
		if err := client(t, s, kgo.RequestRetries(0)).Ping(bounded(t)); (err == nil) != trusted {
			t.Errorf("with TrustUnknownOwners %v: %v", trusted, err)
		}
	}
}
