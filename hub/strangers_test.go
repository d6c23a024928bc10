package hub

import (
	"crypto/tls"
	"net"
	"net/http"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/connlimit"
)

// Strangers come to both ports of requests, and have sent no token when they are
// waited for.
func TestRequestsOfStrangersAreBoundedOnEveryPort(t *testing.T) {
	t.Parallel()
	c := configtest.Node("127.0.0.1")
	c.Listeners.HTTPS = "127.0.0.1:0"
	bound, err := listen.NewBinder(false).Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	defer bound.Close()
	for _, name := range []string{"https", "admin"} {
		l := bound.Named(name)
		client, err := net.Dial("tcp", l.DialAddr())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		server, err := l.Sockets[0].Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		if connlimit.Of(server) == nil {
			t.Errorf("%s: connections take no place", name)
		}
	}

	n := startTestNode(t, Options{Config: wiretest.Config(t.TempDir())})
	for name, path := range map[string]string{"https": "/devices/d/messages/events?api-version=2020-09-30", "admin": "/api/v1/import"} {
		conn, err := net.Dial("tcp", n.Info.Listen[name][0])
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if name == "https" {
			conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
		}
		if status := hubtest.PostWithoutBody(t, conn, path); status != http.StatusUnauthorized {
			t.Errorf("%s: status %d", name, status)
		}
	}
}
