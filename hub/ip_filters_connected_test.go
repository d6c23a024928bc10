package hub

import (
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestTheIPFilterClosesTheConnectionsThatItRejects(t *testing.T) {
	t.Parallel()
	n := newWireNode(t)
	n.Device("d1")
	c := n.Connect(wiretest.Hello{ID: "d1"})
	n.Must("PUT", "/ip-filter", `{"rules":["reject 192.0.2.0/24 devices"]}`)
	c.Publish("devices/d1/messages/events/", "{}")
	c.Ping()
	n.Must("PUT", "/ip-filter", `{"rules":["reject 127.0.0.0/8 devices"]}`)
	c.Ended()
	hubtest.Eventually(t, "the device counts as disconnected", func() bool {
		return n.Twin("d1").Member(t, "connectionState") == "Disconnected"
	})
}
