package mqtt

import (
	"net"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
)

// opaqueListener accepts connections that the poller cannot take, as on a system without epoll.
type opaqueListener struct{ net.Listener }

func (l opaqueListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	return struct{ net.Conn }{nc}, err
}

// bothWays runs a test with polled connections, and with a goroutine for each connection.
func bothWays(t *testing.T, test func(*testing.T)) {
	t.Run("polled", test)
	t.Run(unpolled, test)
}

// unpolled in the name of a test keeps its connections from the poller.
const unpolled = "unpolled"

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(t.Name(), unpolled) {
		return opaqueListener{l}
	}
	return l
}

// TryPublish declines while the hub holds its answers, so that tests can answer each message by itself.
func (l *fakeLink) TryPublish(all []ingest.Message, done func(error)) bool {
	if l.hub.hold.Load() || len(all) > cap(l.published)-len(l.published) {
		return false
	}
	done(nil)
	for _, m := range all {
		l.published <- publishCall{m, done}
	}
	return true
}
