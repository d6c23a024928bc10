package features

import (
	"fmt"
	"maps"
	"slices"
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
