package hub

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// Whichever way a device comes, the node says why it isn't let in, and what helps.
func TestRefusedDevicesFindOutWhy(t *testing.T) {
	t.Parallel()
	n := newWireNode(t)
	n.Device("d1")
	n.Device("d2")
	n.Must("PUT", "/devices/d2", `{"status":"disabled"}`)
	want := func(device, listener, reason string) {
		t.Helper()
		var last string
		hubtest.Eventually(t, "the refusal of "+device+" by "+listener+" for "+reason, func() bool {
			last = n.Must("GET", "/refusals?device="+device, "")
			var list struct{ Refusals []api.RefusedSignIn }
			if err := json.Unmarshal([]byte(last), &list); err != nil {
				t.Fatal(err)
			}
			for _, r := range list.Refusals {
				if r.Listener == listener && strings.Contains(r.Reason, reason) && strings.HasPrefix(r.Address, "127.0.0.1:") && (device == "" || r.Device == device) {
					return true
				}
			}
			return false
		})
	}
	refused := func(h wiretest.Hello) {
		t.Helper()
		c, err := n.Dial(h)
		if err != nil {
			t.Fatal(err)
		}
		if c.Code == 0 {
			t.Errorf("%+v was let in", h)
		}
		c.Conn.Close()
	}
	other := n.DeviceToken("d2")
	refused(wiretest.Hello{ID: "d1", Password: other})
	want("d1", "mqtts", "create the SAS token for HOSTNAME/devices/ID")
	refused(wiretest.Hello{ID: "d3"})
	want("d3", "mqtts", "gemello device create")
	refused(wiretest.Hello{ID: "d2", Socket: "/$iothub/websocket"})
	want("d2", "https", "is disabled; enable the device")
	refused(wiretest.Hello{ID: "d1", User: "127.0.0.1"})
	want("d1", "mqtts", "the MQTT user name 127.0.0.1 must have the form HOST/d1/")

	n.Want(http.StatusUnauthorized, "POST", "/devices/d1/messages/events?api-version=2020-09-30", "x", "Authorization", other)
	want("d1", "https", "create the SAS token for HOSTNAME/devices/ID")
	n.Want(http.StatusBadRequest, "POST", "/devices/d1/messages/events?api-version=1999-01-01", "x", "Authorization", n.DeviceToken("d1"))
	want("d1", "https", "api-version")
	n.Want(http.StatusUpgradeRequired, "GET", "/$iothub/websocket", "")
	want("", "https", "this path accepts only WebSocket connections")

	for _, listener := range []string{"mqtts", "https"} {
		stranger := &tls.Config{ServerName: wiretest.Host, MinVersion: tls.VersionTLS12} // that trusts the system's CAs
		if c, err := tls.Dial("tcp", n.Address(listener), stranger); err == nil {
			c.Close()
			t.Fatal("a client without the CA trusts the hub")
		}
		want("", listener, "gemello trust")
		plain, err := net.Dial("tcp", n.Address(listener))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(plain, "GET / HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		want("", listener, "enable TLS in the client")
		plain.Close()
	}
}
