package hub

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// What devices publish to and subscribe.
const (
	getTwinTopic  = "$iothub/twin/GET/?$rid="
	reportedPatch = "$iothub/twin/PATCH/properties/reported/?$rid="
	twinAnswers   = "$iothub/twin/res/#"
	twinDesired   = "$iothub/twin/PATCH/properties/desired/#"
	methodCalls   = "$iothub/methods/POST/#"
	methodAnswers = "$iothub/methods/res/"
)

func commandsOf(id string) string { return "devices/" + id + "/messages/devicebound/" }

// pythonHello is the CONNECT of Python's azure-iot-device: TLS 1.2, no ALPN.
func pythonHello(n *wiretest.Client, id string) wiretest.Hello {
	config := n.TLS()
	config.MaxVersion = tls.VersionTLS12
	return wiretest.Hello{
		ID: id, Persist: true, KeepAlive: 60, TLS: config,
		User: wiretest.Host + "/" + id + "/?api-version=2019-10-01&DeviceClientType=azure-iot-device%2F2.14.0%20%28python%203.12%29",
	}
}

func TestPythonDevices(t *testing.T) {
	t.Parallel()
	node := newWireNode(t)
	on := node.Lines("py", pythonHello)
	on("TLS 1.2 only, no ALPN", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		if c.State.Version != tls.VersionTLS12 || c.State.NegotiatedProtocol != "" {
			t.Errorf("TLS %x, ALPN %q", c.State.Version, c.State.NegotiatedProtocol)
		}
		h := pythonHello(n, id)
		h.Socket = wiretest.SocketTarget
		if s := n.Connect(h).State; s.Version != tls.VersionTLS12 || s.NegotiatedProtocol != "" {
			t.Errorf("on port 443: TLS %x, ALPN %q", s.Version, s.NegotiatedProtocol)
		}
	})
	on("Host with the port on the upgrade", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		h := pythonHello(n, id)
		h.Socket, h.Headers = wiretest.SocketTarget, map[string]string{"Host": wiretest.Host + ":443", "Origin": "https://" + wiretest.Host + ":443"}
		n.Connect(h).Publish(wiretest.EventsOf(id), "{}")
	})
	on("model-id is percent-encoded and comes last", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		h := pythonHello(n, id)
		h.User = strings.Replace(h.User, "2019-10-01", "2020-09-30", 1) + "&model-id=dtmi%3Acom%3Aexample%3AThermostat%3B1"
		n.Connect(h).Ping()
		hubtest.Eventually(n.T, "model id in the twin", func() bool {
			return n.Twin(id).Member(n.T, "modelId") == "dtmi:com:example:Thermostat;1"
		})
	})
	on("everything is published with QoS 1", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, twinAnswers, methodCalls)
		for i, m := range []struct{ topic, body string }{{getTwinTopic + "1", " "}, {reportedPatch + "2", `{"a":1}`}, {wiretest.EventsOf(id), "{}"}} {
			c.Send(wiretest.PublishPacket(rawmqtt.QoS1, m.topic, uint16(i+1), m.body))
			c.Acked(uint16(i + 1))
		}
		got := []string{c.Received().Topic, c.Received().Topic}
		slices.Sort(got) // the two are answered in any order
		if got[0] != "$iothub/twin/res/200/?$rid=1" || got[1] != "$iothub/twin/res/204/?$rid=2&$version=2" {
			t.Errorf("%q", got)
		}
		called := invoke(n, id, `{"methodName":"m","payload":{}}`)
		call := c.Received()
		c.Publish(methodAnswers+"200/?$rid="+ridOf(call.Topic), `{"ok":true}`)
		if a := <-called; a.Status != 200 || a.Body != `{"status":200,"payload":{"ok":true}}` {
			t.Errorf("%d %s", a.Status, a.Body)
		}
	})
	on("a SUBACK failure is ignored", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		if codes := c.Subscribe(1, "devices/"+id+"/else/#"); codes[0] != 0x80 {
			t.Errorf("code %x", codes)
		}
		c.Publish(wiretest.EventsOf(id), "{}")
	})
	on("a message refused by closing is sent again for ever", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		large := strings.Repeat("x", 262144+1)
		c.Send(wiretest.PublishPacket(rawmqtt.QoS1, wiretest.EventsOf(id), 5, large))
		c.Ended()
		// It comes back, marked as a duplicate, and must not end the next connection, too.
		c = n.Connect(pythonHello(n, id))
		c.Send(wiretest.PublishPacket(rawmqtt.QoS1|rawmqtt.Dup, wiretest.EventsOf(id), 5, large))
		c.Acked(5)
		c.Publish(wiretest.EventsOf(id), "{}")
		if got := eventsFrom(n, id); len(got) != 1 {
			t.Errorf("%d messages, want the small one", len(got))
		}
		if n.Metric("gemello_mqtt_refused_total") < 2 {
			t.Error("refusals are not counted")
		}
	})
	on("CONNACK 5 for a credential, 3 for a rate, never none", func(n *wiretest.Client, id string, _ *wiretest.Frames) {
		h := pythonHello(n, id)
		h.Password = n.DeviceToken("another")
		if c := n.Answered(h); c.Code != 5 {
			t.Errorf("a foreign token: CONNACK %d", c.Code)
		}
		h = pythonHello(n, "unknown-"+id)
		if c := n.Answered(h); c.Code != 5 {
			t.Errorf("an unknown device: CONNACK %d", c.Code)
		}
		codes := map[byte]int{}
		// The rate is 120 a minute, so the slower the machine, the more connects it takes.
		for tries := 0; tries < 1000 && codes[3] == 0; tries++ {
			c := n.Answered(pythonHello(n, id))
			codes[c.Code]++
			c.Conn.Close()
		}
		if codes[0] == 0 || codes[3] == 0 || len(codes) != 2 {
			t.Errorf("too many connects: CONNACKs %v", codes)
		}
	})
	on("twin results have status and errorCode", func(n *wiretest.Client, _ string, c *wiretest.Frames) {
		c.Subscribe(1, twinAnswers)
		c.Publish(reportedPatch+"1", `{"$x":1,"a b":2}`)
		m := c.Received()
		if m.Topic != "$iothub/twin/res/400/?$rid=1" || !strings.Contains(m.Body, `"errorCode":400004`) {
			t.Errorf("%s %s", m.Topic, m.Body)
		}
	})
	on("desired patches carry $version", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, twinDesired)
		n.Want(200, "PATCH", "/twins/"+id+wiretest.ServiceVersion, `{"properties":{"desired":{"rate":5}}}`)
		if m := c.Received(); m.Topic != "$iothub/twin/PATCH/properties/desired/?$version=2" || m.Body != `{"rate":5,"$version":2}` {
			t.Errorf("%s %s", m.Topic, m.Body)
		}
	})
	on("a twin GET after a reconnect without subscribing", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, twinAnswers)
		c.Leave()
		c = n.Connect(pythonHello(n, id))
		if !c.Present {
			t.Error("the session is not present")
		}
		c.Publish(getTwinTopic+"7", " ")
		if m := c.Received(); m.Topic != "$iothub/twin/res/200/?$rid=7" {
			t.Error(m.Topic)
		}
		c.Leave()
		h := pythonHello(n, id)
		h.Persist = false
		c = n.Connect(h)
		c.Publish(getTwinTopic+"8", " ")
		if m := c.Received(); m.Topic != "$iothub/twin/res/200/?$rid=8" {
			t.Errorf("in a clean session: %s", m.Topic)
		}
	})
	on("values in C2D topics are encoded", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, commandsOf(id)+"#")
		n.Command(id, `{"body":"x","properties":{"p":"a=b/c d"},"messageId":"m=/1"}`)
		m := c.Received()
		bag, ok := strings.CutPrefix(m.Topic, commandsOf(id))
		if !ok || strings.Contains(bag, "/") || !strings.Contains(bag, "p=a%3Db%2Fc%20d") || !strings.Contains(bag, "%24.mid=m%3D%2F1") {
			t.Error(m.Topic)
		}
	})
	on("the largest body is 262,111 bytes", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Publish(wiretest.EventsOf(id), strings.Repeat("x", 262111))
		h := pythonHello(n, id)
		h.Socket = wiretest.SocketTarget
		n.Connect(h).Publish(wiretest.EventsOf(id), strings.Repeat("x", 262111))
		if got := eventsFrom(n, id); len(got) != 2 {
			t.Errorf("%d messages", len(got))
		}
	})
	t.Run("invoke_method sends api-version 2019-10-01", func(t *testing.T) {
		n := node.As(t)
		n.Device("py-edge")
		n.Device("py-edge/m")
		const target = "/twins/py-edge/methods?api-version=2019-10-01"
		// The hub itself takes no methods of modules, only its services': an edge does.
		a := n.Want(401, "POST", target, `{"methodName":"m"}`, "Authorization", n.DeviceToken("py-edge/m"), "x-ms-edge-moduleId", "py-edge/m")
		wantShape2(t, a, 401002)
		a = n.Want(404, "POST", target, `{"methodName":"m"}`)
		wantShape2(t, a, 404103)
	})
}

// ridOf is the request id of a method's topic.
func ridOf(topic string) string {
	_, rid, _ := strings.Cut(topic, "$rid=")
	return rid
}

// invoke calls a method and hands over the answer when it is there.
func invoke(n *wiretest.Client, id, body string, headers ...string) <-chan *wiretest.Answer {
	called := make(chan *wiretest.Answer, 1)
	target := "/twins/" + strings.Replace(id, "/", "/modules/", 1) + "/methods" + wiretest.ServiceVersion
	go func() {
		a, err := n.Send(n.HTTP, "POST", target, body, headers...)
		if err != nil {
			a = &wiretest.Answer{Body: err.Error()}
		}
		called <- a
	}()
	return called
}

// eventsFrom returns the telemetry of a device or module that is on the events
// topic, all that was acknowledged before: a last message of the device follows it.
func eventsFrom(n *wiretest.Client, id string) (list []wiretest.Record) {
	n.T.Helper()
	did, mid, _ := strings.Cut(id, "/")
	const fence = `"fence `
	last := fmt.Sprintf("%s%d\"", fence, time.Now().UnixNano())
	n.Want(204, "POST", "/devices/"+did+"/messages/events"+wiretest.ServiceVersion, last, "Authorization", n.DeviceToken(did), "iothub-contenttype", "application/json")
	hubtest.Eventually(n.T, "the last message of "+did, func() (there bool) {
		list = nil
		for _, r := range n.Records(n.Info.Hub + ".events") {
			if r.Key != did || r.Headers["iothub-message-source"] != "Telemetry" {
				continue
			}
			if there = there || string(r.Value) == last; !strings.HasPrefix(string(r.Value), fence) && r.Headers["iothub-connection-module-id"] == mid {
				list = append(list, r)
			}
		}
		return there
	})
	return list
}
