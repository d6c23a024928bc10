package node

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestTheLargestMessagesAreRetainedAndRestored(t *testing.T) {
	slowInParallel(t)
	c := brokerConfig(t)
	c.MQTT.MaxMessage = bus.MaxMessage
	wiretest.PresetCertificates(t, c)
	n := startBrokerNode(t, c)
	secret := n.createUser("operator")
	n.Must("PUT", "/pipelines/rows", `{"query":"SELECT part INTO parts FROM devices"}`)
	hubtest.Eventually(t, "the pipeline", func() bool {
		return wiretest.AnswerOf[pipelineapi.Pipeline](n.Node, "GET", "/pipelines/rows", "").State == "running"
	})
	n.Must("PUT", "/sinks/large", `{"topic":"parts","mqtt":"sink","template":"`+strings.Repeat("{{part}}", 8)+`","retain":true,"from":"start"}`)
	body, longTopic := strings.Repeat("x", bus.MaxMessage), strings.Repeat("t", mqtttopic.MaxLength)
	expect := func(topics ...string) {
		t.Helper()
		for _, topic := range topics {
			app := n.app(secret, rand.Text(), topic)
			if m := app.Received(); m.Body != body {
				t.Errorf("the message on %.10s has %d bytes", topic, len(m.Body))
			}
			app.Leave()
		}
	}

	n.Device("sensor")
	publishAll(n.plug("sensor"), false, `tele/sensor/x={"part":"`+body[:len(body)/8]+`"}`)
	publishAll(n.app(secret, "publisher"), true, longTopic+"="+body)
	n.Must("POST", "/mqtt/publish", `{"topic":"admin","qos":1,"retain":true,"body":"`+body+`"}`)
	expect("sink", "admin", longTopic)
	if page := n.Must("GET", "/mqtt/topics?filter=admin", ""); len(page) < len(body) {
		t.Errorf("the admin API returns only %d bytes", len(page))
	}
	saved := []byte(n.Must("GET", "/backup", ""))
	n.Stop()

	// The restored hub has the default limit, which applies only to new messages.
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	restore(t, saved, log, 1)
	c = brokerConfig(t, server.Addr())
	c.Log.Partitions = 1
	wiretest.PresetCertificates(t, c)
	n = startBrokerNode(t, c)
	expect("sink", "admin", longTopic)
}
