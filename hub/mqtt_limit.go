package hub

import (
	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// MQTTLimit returns the size limit for new messages of the MQTT broker. The key mqtt.max_message applies
// only when all nodes are upgraded, because an older node disconnects the subscribers of a larger message.
func MQTTLimit(c *config.Config, node *actors.Node) bus.Limit {
	if !c.MQTT.Broker || c.MQTT.MaxMessage <= ingest.MaxMessage {
		return nil
	}
	return func() int {
		if node.CheckLevel(actors.BaseLevel, "mqtt.max_message") != nil {
			return ingest.MaxMessage
		}
		return int(c.MQTT.MaxMessage)
	}
}
