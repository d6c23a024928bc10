package edgetest

import (
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// Device is a device or module that speaks Azure's protocol over MQTT 3.1.1. It does not reconnect, and
// it acknowledges a message only when the test says so. Its methods are for the test's goroutine.
type Device struct {
	mqtttest.Client
	skipped []rawmqtt.Publish // messages that Receive has read, but not returned
}

// Dial connects a device or module, as "d1" or "d1/m1", to the node's MQTT port. It returns the
// code of the CONNACK, which is 0 if the client was accepted.
func (n *Node) Dial(t *testing.T, id, token string) (*Device, int) {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", n.Addr("mqtt"))
	if err != nil {
		t.Fatal(err)
	}
	return signIn(t, conn, id, token)
}

// DialTLS is Dial over TLS, for a client whose configuration may have a certificate. The token may be "".
func (n *Node) DialTLS(t *testing.T, id, token string, config *tls.Config) (*Device, int) {
	t.Helper()
	conn, err := (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", n.Addr("mqtts"))
	if err != nil {
		t.Fatal(err)
	}
	return signIn(t, conn, id, token)
}

func signIn(t *testing.T, conn net.Conn, id, token string) (*Device, int) {
	t.Helper()
	d := &Device{Client: mqtttest.Client{T: t, Conn: conn, Timeout: hubtest.Patience, Park: true}}
	t.Cleanup(d.Close)
	user := "127.0.0.1/" + id + "/?api-version=2021-04-12"
	if err := d.Connect(rawmqtt.Connect{ClientID: id, User: user, Password: token, Flags: rawmqtt.HasPassword}); err != nil {
		t.Fatalf("%s: %v", id, err)
	}
	return d, int(d.Code)
}

// Connect connects a device or module with the rig's key. It tries again while the node is unavailable.
func (r *Rig) Connect(t *testing.T, n *Node, id string) (d *Device) {
	t.Helper()
	const unavailable = 3
	hubtest.Eventually(t, "a connection of "+id, func() bool {
		var code int
		if d, code = n.Dial(t, id, r.Token("devices/"+strings.Replace(id, "/", "/modules/", 1))); code != 0 && code != unavailable {
			t.Fatalf("%s was refused with the code %d", id, code)
		}
		return code == 0
	})
	return d
}

// Resumed reports whether the connection has resumed an earlier TLS session.
func (d *Device) Resumed() bool {
	conn, ok := d.Conn.(*tls.Conn)
	return ok && conn.ConnectionState().DidResume
}

// Close breaks the connection.
func (d *Device) Close() { d.Conn.Close() }

// Subscribe subscribes with QoS 1 and waits for the SUBACK.
func (d *Device) Subscribe(filters ...string) {
	d.T.Helper()
	d.Client.Subscribe(1, filters...)
}

// Receive returns the oldest message whose topic has the prefix.
func (d *Device) Receive(prefix string) rawmqtt.Publish {
	d.T.Helper()
	for i, deadline := 0, time.Now().Add(d.Timeout); ; i++ {
		if i == len(d.skipped) {
			d.skipped = append(d.skipped, d.Next())
		}
		if m := d.skipped[i]; strings.HasPrefix(m.Topic, prefix) {
			d.skipped = slices.Delete(d.skipped, i, i+1)
			return m
		}
		if time.Now().After(deadline) {
			d.T.Fatalf("no message on %s within %v", prefix, d.Timeout)
		}
	}
}

// Ack sends the PUBACK for a message.
func (d *Device) Ack(m rawmqtt.Publish) { d.Send(rawmqtt.Puback(m.ID)) }

// Twin returns the twin as the device reads it.
func (d *Device) Twin() string {
	d.T.Helper()
	d.Publish("$iothub/twin/GET/?$rid=1", "")
	return d.Receive("$iothub/twin/res/").Body
}

// Report patches the reported properties, and returns the status and the new version. With an
// ifVersion above 0, the patch depends on that version.
func (d *Device) Report(patch string, ifVersion int) (status, version int) {
	d.T.Helper()
	topic := "$iothub/twin/PATCH/properties/reported/?$rid=1"
	if ifVersion > 0 {
		topic += "&$version=" + strconv.Itoa(ifVersion)
	}
	d.Publish(topic, patch)
	_, _ = fmt.Sscanf(d.Receive("$iothub/twin/res/").Topic, "$iothub/twin/res/%d/?$rid=1&$version=%d", &status, &version) // an error has no version
	return status, version
}

// Answer waits for a call of a method, answers it, and returns the call's payload.
func (d *Device) Answer(method string, status int, payload string) string {
	d.T.Helper()
	call := d.Receive("$iothub/methods/POST/" + method + "/")
	_, rid, _ := strings.Cut(call.Topic, "$rid=")
	d.Publish(fmt.Sprintf("$iothub/methods/res/%d/?$rid=%s", status, rid), payload)
	return call.Body
}
