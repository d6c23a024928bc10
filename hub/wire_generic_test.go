package hub

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
)

func TestGenericMQTTDevices(t *testing.T) {
	n := newWireNode(t, func(c *config.Config) { c.MQTT.Generic = true })
	other, err := credential.NewKeys(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	byKey := func(id string, key credential.Key) hello {
		return hello{id: "DVES_1A2B3C", user: id, password: key.Reveal()}
	}
	on := n.lines("generic", func(n *wireNode, id string) hello { return byKey(id, n.keys.Primary) })
	update := func(n *wireNode, id, status string, primary, secondary credential.Key) {
		n.want(200, "PUT", "/devices/"+id+serviceV, fmt.Sprintf(
			`{"deviceId":%q,"status":%q,"authentication":{"type":"sas","symmetricKey":{"primaryKey":%q,"secondaryKey":%q}}}`,
			id, status, primary.Reveal(), secondary.Reveal()), "If-Match", anyETag)
	}
	rejected := func(n *wireNode, h hello, reason string) {
		n.t.Helper()
		if code := n.answered(h).code; code != 5 {
			n.t.Errorf("%s: CONNACK %d, want 5", h.user, code)
		}
		if list := n.must("GET", "/refusals?device="+h.user, ""); !strings.Contains(list, reason) || strings.Contains(list, h.password) {
			n.t.Errorf("the refusals lack %q or contain the password: %s", reason, list)
		}
	}

	on("its own topic is telemetry with a property", func(n *wireNode, id string, c *frames) {
		c.publish("tele/lamp/SENSOR", `{"t":1}`)
		got := n.eventsFrom(id)
		if len(got) != 1 || string(got[0].Value) != `{"t":1}` {
			n.t.Fatalf("%+v", got)
		}
		if h := got[0].Headers; h["topic"] != "tele/lamp/SENSOR" || h["iothub-connection-device-id"] != id || h["content-type"] != "application/json" {
			n.t.Errorf("headers %v", h)
		}
	})
	on("the secondary key works, also over WebSocket", func(n *wireNode, id string, _ *frames) {
		h := byKey(id, n.keys.Secondary)
		h.socket = "/mqtt"
		n.connect(h).ping()
	})
	on("no other key works", func(n *wireNode, id string, c *frames) {
		rejected(n, byKey(id, other.Primary), "neither the primary nor the secondary key")
		rejected(n, byKey(id, n.owner.Key), "neither the primary nor the secondary key")
		rejected(n, hello{user: id, password: "hunter2"}, "use the SharedAccessKey")
		rejected(n, byKey("nobody", n.keys.Primary), "gemello device create")
		n.create(device.Ref{Device: "x509"}, `{"type":"certificateAuthority"}`)
		rejected(n, byKey("x509", n.keys.Primary), "change its authentication type to sas")
		c.ping()
	})
	on("replacing its key ends the connection", func(n *wireNode, id string, c *frames) {
		update(n, id, "enabled", n.keys.Primary, other.Secondary)
		c.publish("a", "1")
		update(n, id, "enabled", other.Primary, other.Secondary)
		c.ended()
		n.connect(byKey(id, other.Primary))
	})
	on("disabling ends the connection", func(n *wireNode, id string, c *frames) {
		update(n, id, "disabled", n.keys.Primary, n.keys.Secondary)
		c.ended()
		rejected(n, byKey(id, n.keys.Primary), "is disabled")
	})
	on("deleting ends the connection", func(n *wireNode, id string, c *frames) {
		n.want(204, "DELETE", "/devices/"+id+serviceV, "", "If-Match", anyETag)
		c.ended()
	})
	on("the IP filter applies", func(n *wireNode, id string, c *frames) {
		n.must("PUT", "/ip-filter", `{"rules":["reject 127.0.0.0/8 devices"]}`)
		c.ended()
		rejected(n, byKey(id, n.keys.Primary), "the IP filter rejects")
	})
}
