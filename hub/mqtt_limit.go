package hub

import (
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// MQTTLimit returns the size limit for new messages of the MQTT broker.
func MQTTLimit(c *config.Config) bus.Limit {
	if !c.MQTT.Broker {
		return 0
	}
	return bus.Limit(c.MQTT.MaxMessage)
}
