package config

import (
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

func defaultMQTT() MQTTConfig {
	return MQTTConfig{Retention: Duration(7 * 24 * time.Hour), RetentionBytes: 1 << 30, MaxMessage: ingest.MaxMessage}
}

func (c *Config) validateMQTT() error {
	m := &c.MQTT
	switch {
	case time.Duration(m.Retention) < minRetention:
		return c.Bad("mqtt.retention", m.Retention.String(), "a duration of at least 1h, because a node replays recent messages when it starts", "")
	case m.RetentionBytes < minBytes:
		return c.Bad("mqtt.retention_bytes", m.RetentionBytes.String(), "a size of at least 1MiB", "")
	case m.RetainedMemory != 0 && m.RetainedMemory < minBytes:
		return c.Bad("mqtt.retained_memory", m.RetainedMemory.String(), "0, or a size of at least 1MiB", "")
	case m.SessionMemory != 0 && m.SessionMemory < minBytes:
		return c.Bad("mqtt.session_memory", m.SessionMemory.String(), "0, or a size of at least 1MiB", "")
	case m.MaxMessage < ingest.MaxMessage || m.MaxMessage > bus.MaxMessage:
		return c.Bad("mqtt.max_message", m.MaxMessage.String(), "a size from 256KiB to 960KiB, because a message must fit into one record of the log", "")
	}
	return nil
}
