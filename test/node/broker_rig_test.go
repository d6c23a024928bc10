package node

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const brokerLog, brokerState = "gemello.mqtt-log", "gemello.mqtt-state"

// brokerNode is a node with all features, whose tests use the MQTT broker.
type brokerNode struct{ historyNode }

func slowInParallel(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
}

func brokerConfig(t *testing.T, kafka ...string) *config.Config {
	c := historyConfig(t, kafka...)
	c.MQTT.Broker = true
	return c
}

func startBrokerNode(t *testing.T, c *config.Config) brokerNode {
	t.Helper()
	return brokerNode{startHistoryNode(t, c, hub.Options{Adopt: true})}
}

// app connects as the user a-operator, with a persistent session.
func (n brokerNode) app(secret, clientID string, filters ...string) (f *wiretest.Frames) {
	n.T.Helper()
	hubtest.Eventually(n.T, "a connection of "+clientID, func() bool {
		f = n.Answered(wiretest.Hello{ID: clientID, User: "a-operator", Password: secret, Persist: true})
		return f.Code == 0
	})
	if len(filters) > 0 {
		f.Subscribe(1, filters...)
	}
	return f
}

// plug connects a device whose will is "gone" on its topic ID/lwt.
func (n brokerNode) plug(id string) (f *wiretest.Frames) {
	n.T.Helper()
	hubtest.Eventually(n.T, "a connection of "+id, func() bool {
		f = n.Answered(wiretest.Hello{ID: id, Will: id + "/lwt", WillBody: "gone"})
		return f.Code == 0
	})
	return f
}

// publishAll sends messages of the form "topic=payload" with QoS 1.
func publishAll(f *wiretest.Frames, retain bool, messages ...string) {
	flags := byte(rawmqtt.QoS1)
	if retain {
		flags |= 1
	}
	for _, m := range messages {
		topic, payload, _ := strings.Cut(m, "=")
		f.Send(wiretest.PublishPacket(flags, topic, 7, payload))
		f.Acked(7)
	}
}

func (n brokerNode) wantMessages(f *wiretest.Frames, want ...string) {
	n.T.Helper()
	for _, w := range want {
		if m := f.Received(); m.Topic+"="+m.Body != w {
			n.T.Fatalf("%s got %s=%s, want %s", f.ID, m.Topic, m.Body, w)
		}
	}
}
