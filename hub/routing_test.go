package hub

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// foreignRecords reads telemetry from a topic of the node with a Kafka client that knows
// nothing of it and has no credentials.
func foreignRecords(n *wiretest.Client, topic string, want int) (list []*kgo.Record) {
	n.T.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(n.Info.Kafka...), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		n.T.Fatal(err)
	}
	defer cl.Close()
	deadline := time.Now().Add(hubtest.Patience)
	for len(list) < want {
		if time.Now().After(deadline) {
			n.T.Fatalf("%d of %d records of %s", len(list), want, topic)
		}
		fetched := cl.PollFetches(n.T.Context())
		if err := fetched.Err(); err != nil {
			n.T.Fatal(err)
		}
		for _, r := range fetched.Records() {
			if valueOf(r, "iothub-message-source") == "Telemetry" {
				list = append(list, r)
			}
		}
	}
	return list
}

// headersOf renders headers as "name=value" in their order, without those whose
// values the test can't know.
func headersOf(r *kgo.Record) (list []string) {
	for _, h := range r.Headers {
		if h.Key != "iothub-enqueuedtime" && h.Key != "iothub-connection-auth-generation-id" {
			list = append(list, h.Key+"="+string(h.Value))
		}
	}
	return list
}

func valueOf(r *kgo.Record, name string) string {
	for _, h := range r.Headers {
		if h.Key == name {
			return string(h.Value)
		}
	}
	return ""
}

// Any Kafka client reads what devices sent, byte for byte, with the annotations
// and properties of azure-iot-wire 9.4 as headers; enrichments are on the copies
// for their endpoints alone, and no property of a device passes for an annotation.
func TestAForeignKafkaClientReadsRoutedMessages(t *testing.T) {
	t.Parallel()
	n := newWireNode(t)
	n.Device("d1")
	n.Device("d1/m1")
	n.Must("PATCH", "/twins/d1", `{"tags":{"building":"B1","rooms":{"n":2}}}`)
	hot := []string{"topic:hot"}
	applyRoutes(n, config.Config{
		Routes: []config.RouteConfig{
			{Name: "hot", Source: devices.SourceTelemetry, Condition: "$body.t > 20 AND room = 'b/2'", Endpoints: hot, Enabled: true},
			{Name: "modules", Source: devices.SourceTelemetry, Condition: "IS_DEFINED($connectionModuleId)", Endpoints: []string{"topic:hot", "events"}, Enabled: true},
		},
		Enrichments: []config.EnrichmentConfig{
			{Key: "building", Value: "$twin.tags.building", Endpoints: hot}, {Key: "rooms", Value: "$twin.tags.rooms", Endpoints: hot},
		},
	})
	d := n.Connect(wiretest.Hello{ID: "d1"})
	const bag = "%24.ct=application%2Fjson&%24.ce=utf-8&%24.mid=m%201&room=b%2F2&iothub-connection-device-id=d2&x-opt-offset=1"
	d.Publish("devices/d1/messages/events/"+bag, `{"t":21.5}`)
	d.Publish("devices/d1/messages/events/"+bag, `{"t":19}`)
	d.Publish("devices/d1/messages/events/", "\x00\xff no text")
	n.Connect(wiretest.Hello{ID: "d1/m1"}).Publish("devices/d1/modules/m1/messages/events/%24.on=out/", "from the module")

	properties := []string{"room=b/2", "app:iothub-connection-device-id=d2", "app:x-opt-offset=1"}
	annotations := []string{
		"iothub-connection-device-id=d1",
		`iothub-connection-auth-method={"scope":"device","type":"sas","issuer":"iothub","acceptingIpFilterRule":null}`,
		"iothub-message-source=Telemetry",
	}
	message := slices.Concat(annotations, []string{"content-type=application/json", "content-encoding=utf-8", "message-id=m 1"}, properties)
	module := []string{
		"iothub-connection-device-id=d1", "iothub-connection-module-id=m1",
		`iothub-connection-auth-method={"scope":"module","type":"sas","issuer":"iothub","acceptingIpFilterRule":null}`,
		"iothub-message-source=Telemetry", "output-name=out",
	}
	check := func(topic string, got []*kgo.Record, want map[string][]string) {
		t.Helper()
		for _, r := range got {
			body := string(r.Value)
			if h := headersOf(r); !slices.Equal(h, want[body]) {
				t.Errorf("%s: %q has the headers\n%q\nwant\n%q", topic, body, h, want[body])
			}
			at := valueOf(r, "iothub-enqueuedtime")
			if string(r.Key) != "d1" || len(at) != 13 || valueOf(r, "iothub-connection-auth-generation-id") == "" {
				t.Errorf("%s: %q has the key %q and came at %q", topic, body, r.Key, at)
			}
			delete(want, body)
		}
		if len(want) > 0 {
			t.Errorf("%s lacks %v", topic, want)
		}
	}
	check("hot", foreignRecords(n, "hot", 2), map[string][]string{
		`{"t":21.5}`:      slices.Concat(message, []string{"building=B1", "rooms=$twin.tags.rooms"}),
		"from the module": slices.Concat(module, []string{"building=$twin.tags.building", "rooms=$twin.tags.rooms"}),
	})
	check("events", foreignRecords(n, "gemello.events", 3), map[string][]string{
		`{"t":19}`:         append(message, "gemello-sequence-number=0"),
		"\x00\xff no text": append(annotations, "gemello-sequence-number=1"),
		"from the module":  append(module, "gemello-sequence-number=2"),
	})

	n.Must("DELETE", "/routing/routes/hot", "")
	n.Must("DELETE", "/routing/routes/modules", "")
	n.Must("PATCH", "/routing", `{"fallback":false}`)
	d.Publish("devices/d1/messages/events/", "to nowhere")
	hubtest.Eventually(t, "the drop of what no route takes", func() bool { return n.Metric("gemello_routing_messages_total", `result="unmatched"`) == 1 })
}
