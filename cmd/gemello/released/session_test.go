package released_test

import (
	"bytes"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// resumeSession connects the device fleet-4 without CleanSession. It uses MQTT 3.1.1, whose sessions
// never expire.
func resumeSession(t *testing.T, h *cmdtest.KilledHub, key credential.Key) *mqtttest.Client {
	t.Helper()
	info, _ := h.At()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", info.Listen["mqtt"][0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	s := &mqtttest.Client{T: t, Conn: conn, Timeout: cmdtest.Within}
	err = s.Connect(rawmqtt.Connect{
		ClientID: "fleet-4", User: info.Hostnames[0] + "/fleet-4/?api-version=2021-04-12", Persist: true, KeepAlive: 60,
		Password: credential.Sign(info.Hostnames[0]+"/devices/fleet-4", time.Now().Add(time.Hour), key, ""),
	})
	if err != nil || s.Code != 0 {
		t.Fatalf("CONNACK %d, %v", s.Code, err)
	}
	return s
}

// writeReleasedSession leaves a session that is subscribed to desired properties.
func writeReleasedSession(t *testing.T, h *cmdtest.KilledHub, key credential.Key) {
	t.Helper()
	s := resumeSession(t, h, key)
	if ack := s.Subscribe(0, "$iothub/twin/PATCH/properties/desired/#"); !bytes.Equal(ack, []byte{0}) {
		t.Fatalf("SUBACK %x", ack)
	}
	s.Conn.Close()
}

// checkReleasedSession expects a change of desired properties without subscribing to them.
func checkReleasedSession(t *testing.T, h *cmdtest.KilledHub, key credential.Key) {
	t.Helper()
	s := resumeSession(t, h, key)
	defer s.Conn.Close()
	if !s.Present {
		t.Fatal("the MQTT session of fleet-4 is gone")
	}
	mark := fmt.Sprint("at ", time.Now().UnixNano())
	h.Must("PATCH", "/twins/fleet-4", map[string]any{"properties": map[string]any{"desired": map[string]any{"mark": mark}}}, nil)
	if got := s.Expect(rawmqtt.TypePublish).Body; !bytes.Contains(got, []byte(mark)) {
		t.Errorf("the resumed session got %q", got)
	}
}
