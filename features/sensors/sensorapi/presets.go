package sensorapi

import (
	"context"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/sensors/store"
)

// PresetCreate is the number of devices that a rule of a preset may create.
const PresetCreate = 500

// Presets returns the rules for the default topics of each firmware, without a gateway. They leave out the
// topics of commands and of the firmware as a whole, which would become readings or devices.
func Presets() map[string][]store.Rule {
	// From the second generation on, a Shelly's topic begins with the device's name, so it could be anybody's.
	others := []string{"shellies/#", "stat/#", "tele/#", "cmnd/#", "zigbee2mqtt/#", "homeassistant/#"}
	const sensor = "zigbee2mqtt/{deviceId...}"

	presets := map[string][]store.Rule{
		"tasmota": {
			{Name: "tasmota", Template: "tele/{deviceId}/+"},
			{Name: "tasmota-stat", Template: "stat/{deviceId}/+"},
		},
		"shelly": {
			{Name: "shelly", Template: "shellies/{deviceId}/#", Ignore: []string{
				"shellies/+", "shellies/+/rpc", "shellies/+/command", "shellies/+/command/#", "shellies/+/+/+/command/#", "shellies/+/+/+/set",
			}},
			{Name: "shelly-events", Template: "{deviceId}/events/rpc", Ignore: others},
			{Name: "shelly-online", Template: "{deviceId}/online", Ignore: others},
			{Name: "shelly-status", Template: "{deviceId}/status/+", Ignore: others},
		},
		"zigbee2mqtt": {{Name: "zigbee2mqtt", Template: sensor, Prefix: "zigbee-", Ignore: []string{
			"zigbee2mqtt/bridge/#", sensor + "/availability", sensor + "/action", sensor + "/click",
			sensor + "/get", sensor + "/get/+", sensor + "/set", sensor + "/set/+", sensor + "/set/+/+",
		}}},
	}

	for firmware, rules := range presets {
		for i := range rules {
			rules[i].Create = PresetCreate
			rules[i].Tags = map[string]any{"firmware": firmware}
		}
	}
	return presets
}

func listPresets(_ context.Context, c *rest.Call) error {
	return reply(c, map[string]any{"presets": Presets()}, nil)
}
