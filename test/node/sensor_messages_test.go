package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestAGatewaysBurstIsStoredOnceAndInOrder(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Device("gw")
	gateway := n.Connect(wiretest.Hello{ID: "gw"}) // a rule also applies to an open connection
	n.Must("PUT", "/mqtt/sensors/topic", `{"via":"gw","template":"z/{deviceId}","create":8}`)
	n.Must("PUT", "/mqtt/sensors/payload", `{"via":"gw","template":"devices/gw/messages/events/#","nameFrom":"id","create":2}`)

	want := map[string]string{"a": `[{"id":"a"}]`, "b": `[{"id":"b"}]`}
	burst := [][]byte{wiretest.PublishPacket(2, wiretest.EventsOf("gw"), 1, `[{"id":"a"},{"id":"b"}]`)}
	for i := range 600 {
		id, body := fmt.Sprint("s", i%10), fmt.Sprintf(`{"n":%d}`, i)
		burst = append(burst, wiretest.PublishPacket(2, "z/"+id, uint16(i+2), body))
		if i%10 >= 8 {
			id = "gw"
		}
		want[id] += body
	}
	gateway.Send(burst...)
	for i := range burst {
		gateway.Acked(uint16(i + 1))
	}

	var records []wiretest.Record
	hubtest.Eventually(t, "all messages", func() bool {
		records = slices.DeleteFunc(n.Records("gemello.events"), func(r wiretest.Record) bool { return r.Headers["iothub-message-source"] != "Telemetry" })
		return len(records) >= 602
	})
	got := map[string]string{}
	for _, r := range records {
		got[r.Key] += string(r.Value)
	}
	if !maps.Equal(got, want) {
		t.Errorf("the messages are %v, want %v", got, want)
	}
	hubtest.Eventually(t, "the limit in the node's health", func() bool { return n.Component("sensors").State == api.Degraded })
}

func TestLargeReadingsAreAppendedInPiecesAndInOrder(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Device("d")
	n.Must("PUT", "/types/wide", `{"name":"wide","devices":"*","fields":[{"name":"v","type":"text"}],"drivers":[{"each":"m"}]}`)
	var burst [][]byte
	for i := range 8 {
		body := fmt.Sprintf(`{"v":"%d%s","m":[{}%s]}`, i, strings.Repeat("x", 1500), strings.Repeat(",{}", 500))
		burst = append(burst, wiretest.PublishPacket(2, "wide", uint16(i+1), body))
	}
	d := n.Connect(wiretest.Hello{ID: "d"})
	d.Send(burst...)
	for i := range burst {
		d.Acked(uint16(i + 1))
	}
	hubtest.Eventually(t, "each message once and in order", func() bool {
		var order []byte
		for _, r := range n.Records("gemello.events") {
			if r.Headers["iothub-message-source"] == "Telemetry" {
				order = append(order, r.Value[len(`{"v":"`)])
			}
		}
		return string(order) == "01234567"
	})
}

func TestAChangeOfASensorAppliesToItsNextMessage(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Device("gw")
	n.Must("PUT", "/mqtt/sensors/z", `{"via":"gw","template":"z/{deviceId}","create":1}`)
	gateway := n.Connect(wiretest.Hello{ID: "gw"})
	publishAll(gateway, false, "z/a=1")
	n.Must("PUT", "/devices/a", `{"status":"disabled"}`)
	publishAll(gateway, false, "z/a=2")
	n.Must("GET", "/mqtt/sensors", "") // reads the devices again
	n.Must("PUT", "/devices/a", `{"status":"enabled"}`)
	publishAll(gateway, false, "z/a=3")
	n.Must("DELETE", "/devices/a", "")
	n.Device("a")
	publishAll(gateway, false, "z/a=4")
	status := n.Must("GET", "/mqtt/sensors", "")
	for _, want := range []string{`"stored":{"messages":2,`, `"disabled":{"messages":1,`, `"taken":{"messages":1,`} {
		if !strings.Contains(status, want) {
			t.Errorf("the status lacks %s: %s", want, status)
		}
	}

	// An assigned device has keys, so it may poll over HTTPS.
	n.Must("POST", "/mqtt/sensors/z/assignments", `{"name":"a","deviceId":"a"}`)
	n.Must("POST", "/devices/a/commands", `{"body":"x"}`)
}
