package amqp

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/Azure/go-amqp"
)

// accepted15671 is a connection to a listener on port 15671.
type accepted15671 struct{ net.Conn }

func (accepted15671) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.IPv6loopback, Port: 15671} }

func TestARedirectNamesWhereTheClientReachesTheHub(t *testing.T) {
	for _, c := range []struct{ protocol, opened, link, want string }{
		{"amqp", "a.example", "/messages/events/$management", "a.example 15671 amqps://a.example:15671/hub/$management"},
		{"amqp", "a.example:5671", "messages/events/", "a.example 5671 amqps://a.example:5671/hub/"},
		{"amqp", "", "messages/events", "first.example 15671 amqps://first.example:15671/hub/"},
		{"amqp", "", "amqps://b.example:99/messages/events/$management", "b.example 99 amqps://b.example:99/hub/$management"},
		{"amqp", "::1", "messages/events/ConsumerGroups/g/Partitions/0", "::1 15671 amqps://[::1]:15671/hub/ConsumerGroups/g/Partitions/0"},
		{"amqp", "[::1]:5671", "messages/events/", "::1 5671 amqps://[::1]:5671/hub/"},
		{"amqpws", "a.example:443", "messages/events/", "a.example 5671 amqps://a.example:5671/hub/"},
	} {
		r := newServerRig(t, Options{Services: fakeServices{}, Hostname: "first.example"})
		here, there := net.Pipe()
		r.server.ServeConn(accepted15671{there}, c.protocol)
		r.must(r.connectBy(here, &amqp.ConnOptions{HostName: c.opened, SASLType: amqp.SASLTypePlain("service", "key")}))
		_, err := r.session().NewReceiver(r.ctx, c.link, nil)
		var e *amqp.Error
		if !errors.As(err, &e) || e.Condition != amqp.ErrCondLinkRedirect {
			t.Fatalf("%s: got %v, want a redirect", c.link, err)
		}
		if got := strings.TrimSpace(fmt.Sprintln(e.Info["hostname"], e.Info["port"], e.Info["address"])); got != c.want {
			t.Errorf("host %q and link %s:\n got %s\nwant %s", c.opened, c.link, got, c.want)
		}
	}
}
