package tasmota

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping/barevalue"
	"github.com/gemello/gemello/internal/jsonscan"
)

// stateName matches the members that report state. Each may end with the number of a channel.
var stateName = regexp.MustCompile(`(?i)^(` + strings.Join([]string{
	// Relays, lights, fans and shutters.
	`Power|PWM|FanSpeed|Dimmer|Color|HSBColor|White|CT|Channel|Scheme|Width|Fade|Speed|LedTable|Wakeup`,
	`Shutter(Position|Tilt|Open|Close|Stop)?|IRHVAC`,
	// Inputs, and what the device has received. Tasmota 8 and 9 send the first three on BUTTON1 and SWITCH1.
	`Action|Trig|State|PIR`,
	`Button|Switch|Rotary|Counter|DpType\dId|MCP230XX_(INT|OUT)|MPR121[A-D]|PCF8574[-_]\d_INP|DINGTIAN_CHG|FPrint`,
	`(Ir|Rf|Zb|Mtr|Tuya|S?Serial|Modbus)Received|TuyaSNS`,
	// Measurements and their limits.
	`Energy(Total|Today|Yesterday)?|Max(Power|Energy)Reached(Retry)?|(Power|Energy)Monitor|SSPMOverload`,
	`Temperature|Humidity|TempUnit|Temp(Measured|Target)Set|ThermostatModeSet`,
	// The answers to Status 8, 10, 11 and 13.
	`Status(SNS|STS|SHT)`,
	// The health of the device.
	`LWT|Time|Uptime|UptimeSec|Vcc|BatteryPercentage|Heap|Sleep|SleepMode|LoadAvg|MqttCount|Berry|Wifi|Hostname|IPAddress`,
}, "|") + `)\d*$`)

// IsResult reports whether a topic is the one on which Tasmota answers by default, with any FullTopic.
func IsResult(topic string) bool {
	return strings.HasSuffix(topic, "/RESULT") && hasPrefixLevel(topic, "stat/")
}

// hasPrefixLevel reports whether a topic has a level, which ends with a slash. FullTopic can put it anywhere.
func hasPrefixLevel(topic, level string) bool {
	return strings.HasPrefix(topic, level) || strings.Contains(topic, "/"+level)
}

// State returns the part of a message below stat/ that reports state, or false if it has none. If that is
// the whole message, the result is the payload itself.
func State(topic string, payload []byte) (state []byte, ok bool) {
	last := topic[strings.LastIndexByte(topic, '/')+1:]
	text := device.JSONText(payload)
	if !barevalue.StartsDocument(text) {
		return payload, stateName.MatchString(last)
	}

	// A failed sensor prints nan. Any other error means that Tasmota has cut a long answer short.
	text, _ = jsonscan.NullNonFinite(text)
	if !json.Valid(text) {
		return nil, false
	}
	if last == "SENSOR" { // its members are named after the sensors
		return payload, true
	}

	state, whole := stateMembers(text)
	if whole {
		return payload, state != nil
	}
	return state, state != nil
}

// stateMembers returns an object with the members of state in valid JSON, and whether those are all members.
// The object is nil if it would have only a time.
func stateMembers(text []byte) (object []byte, whole bool) {
	members := json.NewDecoder(bytes.NewReader(text))
	if start, _ := members.Token(); start != json.Delim('{') {
		return nil, false
	}

	whole, hasState, separator := true, false, '{'
	for members.More() {
		key, _ := members.Token()
		name, _ := key.(string)
		var value json.RawMessage
		_ = members.Decode(&value) // the text is valid

		switch {
		case stateName.MatchString(name), isAction(value):
		case name == "Status": // it has the state of the relays among many settings
			value, whole = onlyPower(value), false
		default:
			value, whole = nil, false
		}

		if value != nil {
			quoted, _ := json.Marshal(name) // a string cannot fail
			object = fmt.Appendf(object, "%c%s:%s", separator, quoted, []byte(value))
			hasState, separator = hasState || name != "Time", ','
		}
	}

	if !hasState {
		return nil, false
	}
	return append(object, '}'), whole
}

// onlyPower returns an object with only the member Power of another object, or nil if that has none.
func onlyPower(object []byte) []byte {
	var status struct{ Power json.RawMessage }
	if json.Unmarshal(object, &status) != nil || status.Power == nil {
		return nil
	}
	return fmt.Appendf(nil, `{"Power":%s}`, []byte(status.Power))
}

// isAction reports whether a value is the event of a switch, whose name the owner can choose.
func isAction(value []byte) bool {
	var members map[string]string
	return json.Unmarshal(value, &members) == nil && len(members) == 1 && members["Action"] != ""
}
