package hub

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestMessagesAndMethodsOnADevicesOwnTopics(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := newWireNode(t, func(c *config.Config) { c.MQTT.Generic = true })
	hello := func(n *wiretest.Client, id string) wiretest.Hello {
		return wiretest.Hello{ID: id, User: id, Password: n.Keys.Primary.Reveal(), Persist: true}
	}
	on := n.Lines("plug", hello)
	receives := func(n *wiretest.Client, c *wiretest.Frames, topic, body string) {
		n.T.Helper()
		if m := c.Received(); !strings.HasPrefix(m.Topic, topic) || m.Body != body {
			n.T.Fatalf("received %+v, want %q on %s", m, body, topic)
		}
	}
	listed := func(n *wiretest.Client, id, part string) {
		n.T.Helper()
		hubtest.Eventually(n.T, part+" in the queue", func() bool { return strings.Contains(n.Must("GET", "/devices/"+id+"/commands", ""), part) })
	}

	on("a message waits for its subscription and holds up nothing", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		n.Command(id, `{"mqttTopic":"cmnd/a","body":"ON","ack":"positive","messageId":"switched"}`)
		listed(n, id, "no MQTT topic of its own")
		n.Want(204, "GET", "/devices/"+id+"/messages/deviceBound"+wiretest.ServiceVersion, "", "Authorization", n.DeviceToken(id))
		n.Command(id, `{"body":"plain"}`)
		c.Subscribe(1, "other/#", "devices/"+id+"/messages/devicebound/#")
		receives(n, c, "devices/", "plain")
		listed(n, id, `"deliveryCount":0,"size":`)
		listed(n, id, `"mqttTopic":"cmnd/a","waitReason":"the device is connected, but none`)
		c.Subscribe(0, "cmnd/+")
		receives(n, c, "cmnd/a", "ON")
		listed(n, id, `"commands":[]`)
		hubtest.Eventually(n.T, "feedback", func() bool {
			return strings.Contains(n.Ask("GET", "/messages/serviceBound/feedback"+wiretest.ServiceVersion, "").Body, "switched")
		})
	})
	on("a resumed session keeps its filters, and other devices get nothing", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		n.Device("listener")
		listener := n.Connect(hello(n, "listener"))
		listener.Subscribe(1, "#")
		for i := range 40 {
			c.Subscribe(1, fmt.Sprintf("%s/switch/relay_%d/command", id, i))
		}
		c.Leave()
		// The socket closes before the partition hears of it. A message sent in between is in flight, not waiting.
		hubtest.Eventually(n.T, "disconnection", func() bool { return n.Twin(id).Member(n.T, "connectionState") == "Disconnected" })
		topic := id + "/switch/relay_17/command"
		n.Command(id, `{"body":"for an Azure subscription"}`)
		n.Want(204, "POST", "/devices/"+id+"/messages/deviceBound"+wiretest.ServiceVersion, "OFF", "iothub-app-gemello-mqtt-topic", topic)
		listed(n, id, "the device is not connected")
		receives(n, n.Connect(hello(n, id)), topic, "OFF")
		if listener.Ping(); len(listener.Parked) > 0 {
			n.T.Errorf("another device received %q", listener.Parked[0].Body)
		}
	})
	on("a method is answered by a message that stays telemetry", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		const call = `{"mqttTopic":"cmnd/POWER","mqttResponseTopic":"stat/POWER","payload":"TOGGLE"`
		if status, answer := n.Admin("POST", "/twins/"+id+"/methods", call+"}"); status != 404 || !strings.Contains(answer, "no MQTT topic") {
			n.T.Errorf("without a subscription: %d %s", status, answer)
		}
		c.Subscribe(0, "cmnd/#")
		result := make(chan string, 1)
		go func() {
			a, err := n.Send(n.HTTP, "POST", "/twins/"+id+"/methods"+wiretest.ServiceVersion, call+"}")
			result <- fmt.Sprint(a, err)
		}()
		receives(n, c, "cmnd/POWER", "TOGGLE")
		c.Publish("stat/POWER", "ON")
		if got := <-result; !strings.Contains(got, `{"status":200,"payload":"ON"}`) {
			n.T.Errorf("the result is %s", got)
		}
		if got := eventsFrom(n, id); len(got) != 1 || string(got[0].Value) != `"ON"` {
			n.T.Errorf("the telemetry is %+v", got)
		}
	})
	on("jobs put the device ID into the topic", func(n *wiretest.Client, id string, c *wiretest.Frames) {
		c.Subscribe(1, "cmnd/"+id)
		job := `{"queryCondition":"deviceId = '` + id + `'",`
		n.Must("PUT", "/jobs/message", job+`"type":"scheduleCloudToDeviceMessage","cloudToDeviceMessage":{"mqttTopic":"cmnd/{{deviceId}}","body":"ON"}}`)
		receives(n, c, "cmnd/"+id, "ON")
		n.Must("PUT", "/jobs/method", job+`"type":"scheduleDeviceMethod","cloudToDeviceMethod":{"mqttTopic":"cmnd/{{deviceId}}","mqttResponseTopic":"stat/{{deviceId}}"}}`)
		receives(n, c, "cmnd/"+id, "")
		c.Publish("stat/"+id, "OFF")
		hubtest.Eventually(n.T, "the end of the job", func() bool { return strings.Contains(n.Must("GET", "/jobs/method", ""), `"succeededCount":1`) })
	})
}
