package listen

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

// TestBalancersAreInFrontOfClientsOnly: the address that a balancer tells is the one that
// servers see, and the admin listener takes nobody's word for it.
func TestBalancersAreInFrontOfClientsOnly(t *testing.T) {
	c := configtest.Node("127.0.0.1")
	c.Listeners.HTTPS, c.Listeners.MQTT = "127.0.0.1:0", "127.0.0.1:0"
	c.Listeners.Proxies = []string{"127.0.0.0/8"}
	bound, err := NewBinder(false).Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	defer bound.Close()
	bound.Balancers.Logger = slog.New(slog.DiscardHandler)
	for _, name := range []string{"mqtts", "https", "mqtt", "admin"} {
		l := bound.Named(name)
		client, err := net.Dial("tcp", l.DialAddr())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		if _, err := io.WriteString(client, "PROXY TCP4 192.0.2.1 10.0.0.1 56324 8883\r\n"); err != nil {
			t.Fatal(err)
		}
		server, err := l.Sockets[0].Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		want := "192.0.2.1:56324"
		if name == "admin" {
			want = client.LocalAddr().String()
		}
		if got := fmt.Sprint(server.RemoteAddr()); got != want {
			t.Errorf("%s: the client is %s, want %s", name, got, want)
		}
	}
}
