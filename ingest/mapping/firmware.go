package mapping

import (
	"bytes"
	"regexp"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping/tasmota"
)

// Tasmota and Zigbee2MQTT publish readings and other messages on topics that one template matches. The
// template says which firmware a rule is for, so a rule needs no setting to tell the two kinds apart.

// TakesTasmotaAnswer reports whether the pattern would take a topic on which Tasmota answers commands. Of
// such a message, only [tasmota.State] is a reading.
func (p *Pattern) TakesTasmotaAnswer(topic string) bool {
	isResult := tasmota.IsResult(topic)
	if !isResult && !strings.HasPrefix(topic, "stat/") {
		return false
	}
	match, ok := p.Match(topic)
	if !ok || isResult {
		return ok
	}

	// A rule that spells out the last level, or finds the name there or in the payload, is for other firmware.
	t := p.Template
	namesLastLevel := !t.rest && t.levels[len(t.levels)-1].kind == literal
	return !namesLastLevel && !p.readsPayload && match.nameEnd < len(topic)
}

// IsForZigbee2MQTT reports whether the name is the end of a topic below Zigbee2MQTT's base topic. People who
// run several instances add to the base topic's name.
func (p *Pattern) IsForZigbee2MQTT() bool {
	t := p.Template
	if t.rest || p.readsPayload || len(t.levels) < 2 {
		return false
	}
	base, name := t.levels[len(t.levels)-2], t.levels[len(t.levels)-1]
	return base.kind == literal && strings.HasPrefix(base.text, "zigbee2mqtt") && name.inName
}

// zigbeeChannel matches the names under which Zigbee2MQTT repeats one channel of a light or a cover. Not every name
// below a sensor's is one, because the group "hall" and the lamp "hall/ceiling" are both sensors.
var zigbeeChannel = regexp.MustCompile(`^(.+)/([lcs]?\d+|left|right|center|top|bottom|front|back|white|rgb|cct|led|relay|dimmer)$`)

// NamesZigbeeSensor reports whether a message with a new name comes from a sensor. Zigbee2MQTT publishes a
// sensor's state as a JSON object, and can repeat each member and each channel on a topic below the name.
func NamesZigbeeSensor(name string, payload []byte, isSensor func(name string) bool) bool {
	isObject := isDocument(payload) && bytes.TrimSpace(device.JSONText(payload))[0] == '{'

	// An owner can call a lamp "hall/left" too. Its state has the quality of its radio link, which a channel lacks.
	parts := zigbeeChannel.FindStringSubmatch(name)
	isChannel := parts != nil && isSensor(parts[1]) && !bytes.Contains(payload, []byte(`"linkquality"`))

	return isObject && !isChannel
}
