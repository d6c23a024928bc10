package settings

// MQTTRule is followed by the ID of a rule for MQTT topics. Its value is a rules.Stored, and is part of a backup.
const MQTTRule = "mqtt-rule/"
