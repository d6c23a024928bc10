package config

import (
	"mime"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest/bridge"
	"github.com/gemello/gemello/ingest/mapping"
)

// BridgeConfig describes a bridge, which receives telemetry from an existing MQTT broker. The
// devices that the template names must be registered in this hub.
type BridgeConfig struct {
	Name           string   `yaml:"name" usage:"name that identifies the bridge in log messages, metrics and its default client ID"`
	Broker         string   `yaml:"broker" usage:"address of the MQTT broker: mqtt://HOST[:1883] or mqtts://HOST[:8883]"`
	Protocol       string   `yaml:"protocol" usage:"MQTT version: 5 or 3.1.1; a bridge with 3.1.1 runs on one node at a time"`
	Template       string   `yaml:"template" usage:"MQTT topic pattern that shows where the device ID is, such as plant/{deviceId}/data; {deviceId...} also matches names that contain slashes"`
	Filter         string   `yaml:"filter" usage:"MQTT topic filter to subscribe to; if empty, the filter is derived from the template"`
	DeviceIDs      Mapping  `yaml:"device_ids" usage:"mapping from names in MQTT topics to device IDs, such as {Living room/lamp: lamp-1}"`
	ReplaceInvalid string   `yaml:"replace_invalid" usage:"text, such as _, that replaces each character of a name that a device ID cannot contain; if empty, such names must be listed in device_ids"`
	ContentType    string   `yaml:"content_type" usage:"content type of messages that have none; if empty, JSON objects and arrays get application/json"`
	WrapValues     bool     `yaml:"wrap_values" usage:"turn a bare value, such as 21.5, into a JSON object whose only field is named after the last level of the MQTT topic"`
	DistinctFields bool     `yaml:"distinct_fields" usage:"with wrap_values, name the field as for a direct connection, such as humidity for .../humidity/state and relay_0_power for .../relay/0/power"`
	Group          string   `yaml:"group" usage:"name of the MQTT 5 shared subscription; it must be the same on all nodes"`
	ClientID       string   `yaml:"client_id" usage:"MQTT client ID, used unchanged; if empty, the ID is HUB:BRIDGE:NODE with MQTT 5 and HUB:BRIDGE with MQTT 3.1.1"`
	User           string   `yaml:"user" usage:"user name for the broker"`
	PasswordFile   string   `yaml:"password_file" usage:"file that contains the password for the broker; it is read again for each connection"`
	CA             string   `yaml:"ca" usage:"PEM file with the CA certificates that verify the broker; if empty, the system's CAs are used"`
	Cert           string   `yaml:"cert" usage:"PEM file with the client certificate that the bridge presents to the broker"`
	Key            string   `yaml:"key" usage:"PEM file with the private key for the client certificate"`
	MaxInflight    int      `yaml:"max_inflight" usage:"maximum number of messages that the bridge has received but not yet stored in the log"`
	Expiry         Duration `yaml:"session_expiry" usage:"how long an MQTT 5 broker keeps messages for the bridge while the bridge is offline"`
}

func defaultBridge() BridgeConfig {
	return BridgeConfig{Name: "bridge", Protocol: string(bridge.MQTT5), Group: "gemello", MaxInflight: 512, Expiry: Duration(time.Hour)}
}

// validateBridges checks the bridges without contacting their brokers.
func (c *Config) validateBridges() error {
	seen := make(map[string]bool)
	for i := range c.Bridges {
		b := &c.Bridges[i]
		prefix := "bridges[" + strconv.Itoa(i) + "]."
		switch {
		case !bridgePattern.MatchString(b.Name):
			return c.Bad(prefix+"name", b.Name, "a name of 1 to 64 letters, digits, '-', '_' or '.'", "")
		case seen[b.Name]:
			return c.unusable(prefix+"name", b.Name, "another bridge has the same name", "give each bridge its own name")
		case b.Broker == "":
			return c.Bad(prefix+"broker", "", "a URL such as mqtt://HOST:1883 or mqtts://HOST:8883", "")
		case b.Protocol != string(bridge.MQTT5) && b.Protocol != string(bridge.MQTT311):
			return c.Bad(prefix+"protocol", b.Protocol, "5 or 3.1.1", "")
		case b.ContentType != "" && !isMediaType(b.ContentType):
			return c.Bad(prefix+"content_type", b.ContentType, "a media type such as application/json", "")
		}
		seen[b.Name] = true
		if _, err := mapping.ParseTemplate(b.Template); err != nil {
			return c.Bad(prefix+"template", b.Template, "an MQTT topic that contains {deviceId}, such as plant/{deviceId}/data", err.Error())
		}
		if _, err := bridge.NewNames(nil, b.ReplaceInvalid); err != nil {
			return c.Bad(prefix+"replace_invalid", b.ReplaceInvalid, "text that a device ID can contain, such as - or _", "")
		}
		if _, err := bridge.NewNames(b.DeviceIDs, ""); err != nil {
			return Usagef("%s: %sdevice_ids: %v", c.Origin[prefix+"device_ids"], prefix, err)
		}
	}
	return nil
}

func isMediaType(s string) bool {
	kind, _, err := mime.ParseMediaType(s)
	return err == nil && strings.Contains(kind, "/")
}
