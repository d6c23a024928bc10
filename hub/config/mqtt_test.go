package config

import (
	"strings"
	"testing"
	"time"
)

func TestTheKeysOfTheMQTTBrokerAreChecked(t *testing.T) {
	for key, change := range map[string]func(*MQTTConfig){
		"mqtt.retention":       func(m *MQTTConfig) { m.Retention = Duration(time.Minute) },
		"mqtt.retention_bytes": func(m *MQTTConfig) { m.RetentionBytes = 0 },
		"mqtt.retained_memory": func(m *MQTTConfig) { m.RetainedMemory = 1 },
		"mqtt.session_memory":  func(m *MQTTConfig) { m.SessionMemory = 1 },
		"mqtt.max_message":     func(m *MQTTConfig) { m.MaxMessage = 1 << 20 },
	} {
		c := Default()
		change(&c.MQTT)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestAGatewayRefusesTheMQTTBroker(t *testing.T) {
	c := DefaultGateway()
	c.Edge.Connection, c.MQTT.Broker, c.Origin = "file", true, map[string]string{"mqtt.broker": "--mqtt.broker"}
	if err := c.ValidateGateway(); err == nil || !strings.Contains(err.Error(), "mqtt.broker cannot be used on an edge gateway") {
		t.Error(err)
	}
}
