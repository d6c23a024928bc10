package hub

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestGenericMQTTDevices(t *testing.T) {
	t.Parallel()
	n := newWireNode(t, func(c *config.Config) { c.MQTT.Generic = true })
	other, err := credential.NewKeys(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	byKey := func(id string, key credential.Key) wiretest.Hello {
		return wiretest.Hello{ID: "DVES_1A2B3C", User: id, Password: key.Reveal()}
	}
	on := n.Lines("generic", func(n *wiretest.Client, id string) wiretest.Hello { return byKey(id, n.Keys.Primary) })
	update := func(n *wiretest.Client, id, status string, primary, secondary credential.Key) {
		n.Want(200, "PUT", "/devices/"+id+wiretest.ServiceVersion, fmt.Sprintf(
			`{"deviceId":%q,"status":%q,"authentication":{"type":"sas","symmetricKey":{"primaryKey":%q,"secondaryKey":%q}}}`,
			id, status, primary.Reveal(), secondary.Reveal()), "If-Match", wiretest.AnyETag)
	}
	rejected := func(n *wiretest.Client, h wiretest.Hello, reason string) {
		n.T.Helper()
		if code := n.Answered(h).Code; code != 5 {
			n.T.Errorf("%s: CONNACK %d, want 5", h.User, code)
		}
		if list := n.Must("GET", "/refusals?device="+h.User, ""); !strings.Contains(list, reason) || strings.Contains(list, h.Password) {
			n.T.Errorf("the refusals lack %q or contain the password: %s", reason, list)
		}
	}

	on("its own topic is telemetry with a property", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Publish("tele/lamp/SENSOR", `{"t":1}`)
		got := eventsFrom(n, id)
		if len(got) != 1 || string(got[0].Value) != `{"t":1}` {
			n.T.Fatalf("%+v", got)
		}
		if h := got[0].Headers; h["topic"] != "tele/lamp/SENSOR" || h["iothub-connection-device-id"] != id || h["content-type"] != "application/json" {
			n.T.Errorf("headers %v", h)
		}
	})
	on("the secondary key works, also over WebSocket", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		h := byKey(id, n.Keys.Secondary)
		h.Socket = "/mqtt"
		n.Connect(h).Ping()
	})
	on("no other key works", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		rejected(n, byKey(id, other.Primary), "neither the primary nor the secondary key")
		rejected(n, byKey(id, n.Owner.Key), "neither the primary nor the secondary key")
		rejected(n, wiretest.Hello{User: id, Password: "hunter2"}, "use the SharedAccessKey")
		rejected(n, byKey("nobody", n.Keys.Primary), "gemello device create")
		n.Create(device.Ref{Device: "x509"}, `{"type":"certificateAuthority"}`)
		rejected(n, byKey("x509", n.Keys.Primary), "change its authentication type to sas")
		c.Ping()
	})
	on("replacing its key ends the connection", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		update(n, id, "enabled", n.Keys.Primary, other.Secondary)
		c.Publish("a", "1")
		update(n, id, "enabled", other.Primary, other.Secondary)
		c.Ended()
		n.Connect(byKey(id, other.Primary))
	})
	on("disabling ends the connection", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		update(n, id, "disabled", n.Keys.Primary, n.Keys.Secondary)
		c.Ended()
		rejected(n, byKey(id, n.Keys.Primary), "is disabled")
	})
	on("deleting ends the connection", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		n.Want(204, "DELETE", "/devices/"+id+wiretest.ServiceVersion, "", "If-Match", wiretest.AnyETag)
		c.Ended()
	})
	on("the IP filter applies", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		n.Must("PUT", "/ip-filter", `{"rules":["reject 127.0.0.0/8 devices"]}`)
		c.Ended()
		rejected(n, byKey(id, n.Keys.Primary), "the IP filter rejects")
	})
}
