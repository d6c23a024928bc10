package uplink

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/edgewire"
)

func TestLinksAreSmall(t *testing.T) {
	s := new(amqp.Session)
	shrinkWindows(s)
	for _, name := range []string{"incomingWindow", "outgoingWindow"} {
		if field := reflect.ValueOf(s).Elem().FieldByName(name); !field.IsValid() || field.Uint() != window {
			t.Errorf("cannot set %s; find out how this version of go-amqp sizes the queues of a link", name)
		}
	}
}

func TestHostNamesWithAndWithoutAPort(t *testing.T) {
	for hostName, origin := range map[string]string{
		"hub.example": "https://hub.example:443", "hub.example:8443": "https://hub.example:8443",
		"::1": "https://[::1]:443", "[::1]": "https://[::1]:443", "[::1]:8443": "https://[::1]:8443",
		"hub.example:": "", "hub.example:x": "", "hub.example:70000": "", "https://hub.example": "", "hub.example/a": "", ":443": "",
	} {
		c, err := credential.ParseConnectionString("HostName=" + hostName + ";DeviceId=gw;SharedAccessKey=" + strings.Repeat("A", 32))
		if err != nil {
			t.Fatal(err)
		}
		if err := Check(c); (err == nil) != (origin != "") {
			t.Errorf("%s: Check returned %v", hostName, err)
		} else if got := New(Options{Connection: c}).origin; err == nil && got != origin {
			t.Errorf("%s: the origin is %s", hostName, got)
		}
	}
}

func TestAFullConnectionKeepsRoomForTheGatewaysModules(t *testing.T) {
	n := &Conn{client: New(Options{Connection: credential.ConnectionString{HostName: "hub.invalid", DeviceID: "gw"}})}
	child := device.Ref{Device: "child"}
	var release func()
	var err error
	for range maxChildren {
		if release, err = n.reserve(child); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := n.reserve(child); !errors.Is(err, device.ErrBusy) {
		t.Errorf("one child too many: %v", err)
	}
	if _, err := n.reserve(device.Ref{Device: "gw", Module: "$edgeAgent"}); err != nil {
		t.Errorf("a module of the gateway: %v", err)
	}
	release()
	if _, err := n.reserve(child); err != nil {
		t.Errorf("after a child has left: %v", err)
	}
}

func FuzzScopePage(f *testing.F) {
	f.Add(`{"devices":[{"deviceId":"d","status":"disabled","authentication":{"type":"none"}}],"modules":[{"deviceId":"d","moduleId":"m","authentication":{"type":"sas"}}]}`)
	f.Add(`{"devices":[{"deviceId":"a/b","authentication":{"type":"sas","symmetricKey":{"primaryKey":"?"}}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var page edgewire.Scope
		if json.Unmarshal([]byte(text), &page) != nil {
			return
		}
		identities, _ := identitiesOf(&page)
		for _, id := range identities {
			if err := id.Ref().Valid(); err != nil {
				t.Errorf("an invalid identity was accepted: %v", err)
			}
		}
	})
}
