package mqtt

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
)

func TestCommandTopicsAreSpelledForEveryClient(t *testing.T) {
	bag := []ingest.Property{{Key: "k", Value: "a=b/c"}, {Key: "$.mid", Value: "m 1"}, {Key: "none", Value: ""}, {Key: "iothub-ack", Value: "full"}}
	const to = "p/%24.to=%2Fdevices%2Fd1%2Fmessages%2FdeviceBound&%24.mid=m%201&k=a%3Db%2Fc"
	for java, want := range map[bool]string{false: to + "&none=&iothub-ack=full", true: to + "&iothub-ack=full"} {
		if got := string(appendCommandBag([]byte("p/"), identity{device: "d1"}, bag, java)); got != want {
			t.Errorf("java %v: %s\nwant %s", java, got, want)
		}
	}
	for agent, want := range map[string]bool{"com.microsoft.azure.sdk.iot.iot-device-client/2.5": true, "azure-iot-device/1.18": false, "": false} {
		if isJava(agent) != want {
			t.Errorf("agent %q: %v", agent, !want)
		}
	}
}

func TestACommandSentWithQoS0IsCompleteAtOnce(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	l := f.link()
	if l.session.Command(ingest.Command{Lock: "l0", Body: []byte("x")}) {
		t.Error("sent without a subscription")
	}
	c.Subscribe(0, "devices/"+l.cred.DeviceID+"/messages/devicebound/#")
	if !l.session.Command(ingest.Command{Lock: "l1", Bag: "a=b", Body: []byte("x")}) {
		t.Fatal("not sent")
	}
	if got := <-l.settled; got != "complete l1" {
		t.Errorf("settled %q", got)
	}
	if _, body := c.received(); body != "x" {
		t.Errorf("received %q", body)
	}
}

// What a client has not acknowledged comes again with its packet id and DUP, and an
// acknowledgement that overtakes it counts.
func TestUnacknowledgedCommandsComeAgain(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	puback := func(id byte) { c.Send([]byte{0x40, 2, 0, id}) }
	c.Subscribe(1, "devices/d/messages/devicebound/#")
	l.session.Command(ingest.Command{Lock: "l7", Packet: 7, Body: []byte("x")})
	if p := c.Expect(typePublish); p.First != 0x32 {
		t.Errorf("the first time with %x", p.First)
	}
	puback(8) // of which nobody knows
	c.Ping()
	leave(f, c, l)
	c, _ = f.connect(hello{persist: true})
	l = f.link()
	l.session.Command(ingest.Command{Lock: "m7", Packet: 7, Again: true, Body: []byte("x")})
	p := c.Expect(typePublish)
	if n := int(p.Body[0])<<8 | int(p.Body[1]); p.First != 0x3a || p.Body[2+n+1] != 7 {
		t.Errorf("the second time with %x %q", p.First, p.Body)
	}
	puback(9)
	c.Ping()
	if !l.session.Command(ingest.Command{Lock: "m9", Packet: 9, Again: true, Body: []byte("y")}) {
		t.Error("not taken")
	}
	puback(7)
	for _, want := range []string{"complete m9", "complete m7"} {
		if got := take(f, l.settled, "end"); got != want {
			t.Errorf("settled %q, want %q", got, want)
		}
	}
	c.Ping()
}

// Java modules subscribe to their own address, C#'s to all below the module
// (azure-iot-wire 2.2, 14).
func TestCommandsOfAModuleComeByItsSubscription(t *testing.T) {
	for filter, prefix := range map[string]string{
		"devices/d/modules/m/messages/devicebound/#": "devices/d/modules/m/messages/devicebound/",
		"devices/%64/modules/m/#":                    "devices/%64/modules/m/messages/devicebound/",
		"devices/+/modules/+/#":                      "devices/d/modules/m/messages/devicebound/",
		"devices/+/modules/m/messages/devicebound/#": "devices/d/modules/m/messages/devicebound/",
	} {
		t.Run(filter, func(t *testing.T) {
			f := start(t, Limits{})
			c, _ := f.connect(hello{id: "d/m"})
			l := f.link()
			c.Subscribe(0, "devices/d/modules/m/inputs/#")
			if l.session.Command(ingest.Command{Lock: "l0", Body: []byte("x")}) {
				t.Error("sent without a subscription")
			}
			c.Subscribe(0, filter)
			if !l.session.Command(ingest.Command{Lock: "l1", Bag: "a=b", Body: []byte("x")}) {
				t.Fatal("not sent")
			}
			topic, body := c.received()
			if want := prefix + "%24.to=%2Fdevices%2Fd%2Fmodules%2Fm%2Fmessages%2FdeviceBound&a=b"; topic != want || body != "x" {
				t.Errorf("received %q on %s\nwant %s", body, topic, want)
			}
		})
	}
}

// TestACommandNamesItsDevice also when the client has subscribed to those of any: it is
// built to take the id from the topic.
func TestACommandNamesItsDevice(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{persist: true})
	l := f.link()
	if code := c.Subscribe(1, "devices/+/messages/devicebound/#"); code[0] != 1 {
		t.Fatalf("SUBACK %x", code)
	}
	leave(f, c, l)
	c, _ = f.connect(hello{persist: true})
	f.link().session.Command(ingest.Command{Lock: "l1", Packet: 1, Body: []byte("x")})
	p := c.Expect(typePublish)
	if want := "devices/d/messages/devicebound/%24.to="; !strings.HasPrefix(string(p.Body[2:]), want) {
		t.Errorf("topic %.80q, want %s", p.Body[2:], want)
	}
}

// TestAClientGetsNoMoreCommandsThanItTakes [MQTT-3.3.4-9], nor one of them twice on a
// connection [MQTT-4.4.0-1].
func TestAClientGetsNoMoreCommandsThanItTakes(t *testing.T) {
	for _, tt := range []struct {
		h    hello
		want int
	}{
		{hello{level: 5, props: []byte{propReceiveMaximum, 0, 1}}, 1},
		{hello{level: 5, props: []byte{propReceiveMaximum, 0, 3}}, 3},
		{hello{level: 5, props: []byte{propReceiveMaximum, 0xff, 0xff}}, maxUnacked},
		{hello{level: 5}, maxUnacked},
		{hello{}, maxUnacked},
	} {
		f := start(t, Limits{})
		c, _ := f.connect(tt.h)
		l := f.link()
		if l.cred.Commands != tt.want {
			t.Errorf("the hub may send %d, want %d", l.cred.Commands, tt.want)
		}
		c.Subscribe(1, "devices/d/messages/devicebound/#")
		send := func(id int, lock string) bool {
			return l.session.Command(ingest.Command{Lock: lock, Packet: uint16(id), Body: []byte("x")})
		}
		for id := 1; id <= tt.want; id++ {
			if !send(id, "first") {
				t.Fatalf("command %d of %d was not sent", id, tt.want)
			}
			c.Expect(typePublish)
		}
		if send(tt.want+1, "first") {
			t.Errorf("%d commands were sent, %d are taken", tt.want+1, tt.want)
		}
		if tt.h.level == 5 && !send(1, "second") {
			t.Error("the new lock was not taken")
		}
		c.Send([]byte{0x40, 2, 0, 1})
		want := "complete first"
		if tt.h.level == 5 {
			want = "complete second"
		}
		if got := take(f, l.settled, "end"); got != want {
			t.Errorf("settled %q, want %q", got, want)
		}
		c.Ping() // nothing else was sent
		if !send(tt.want+1, "first") {
			t.Error("an acknowledgement made no room")
		}
	}
}
