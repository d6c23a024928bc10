package mqtt

import (
	"strings"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// This file holds the conventions of Mosquitto's bridge when it connects to this server.

// isBridgeState reports whether a bridge uses the topic to say that it is connected. The broker has no
// $SYS topics, so it ignores such a message or will, and lists no refusal.
func isBridgeState(topic string) bool { return strings.HasPrefix(topic, "$SYS/broker/connection/") }

// withBridgeOptions gives a bridge's subscription the options that MQTT 3 cannot express. Without them,
// the bridge would get its own messages back, and retained messages would lose their flag.
func (c *conn) withBridgeOptions(s bus.Subscription) bus.Subscription {
	if c.bridge {
		s.NoLocal, s.RetainAsPublished = !strings.HasPrefix(s.Filter, "$share/"), true
	}

	// A bridge subscribes at every connect. Its broker would publish the hub's retained messages again,
	// after the newer ones that it has got meanwhile.
	const onlyIfNew = 1
	if c.replay != nil { // also set for a bridge that only its will gives away
		s.RetainHandling = max(s.RetainHandling, onlyIfNew)
	}
	return s
}
