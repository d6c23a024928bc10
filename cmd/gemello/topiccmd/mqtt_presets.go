package topiccmd

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/sensors/sensorapi"
	"github.com/gemello/gemello/features/sensors/store"
	"github.com/gemello/gemello/hub/config"
)

const viaUsage = "device ID of the gateway, login/NAME for a shared login, or login/* for all shared logins"

// presetRules returns the rules for the default topics of a firmware, or nil. They leave out the topics
// of commands and of the firmware as a whole, which would become readings or devices.
func presetRules(firmware string) []store.Rule {
	switch firmware {
	case "tasmota":
		return []store.Rule{
			{Name: "tasmota", Template: "tele/{deviceId}/+"},
			{Name: "tasmota-stat", Template: "stat/{deviceId}/+"},
		}

	case "shelly":
		// From the second generation on, a topic begins with the device's name, so it could be anybody's.
		others := []string{"shellies/#", "stat/#", "tele/#", "cmnd/#", "zigbee2mqtt/#", "homeassistant/#"}
		return []store.Rule{
			{Name: "shelly", Template: "shellies/{deviceId}/#", Ignore: []string{
				"shellies/+", "shellies/+/rpc", "shellies/+/command", "shellies/+/command/#", "shellies/+/+/+/command/#", "shellies/+/+/+/set",
			}},
			{Name: "shelly-events", Template: "{deviceId}/events/rpc", Ignore: others},
			{Name: "shelly-online", Template: "{deviceId}/online", Ignore: others},
			{Name: "shelly-status", Template: "{deviceId}/status/+", Ignore: others},
		}

	case "zigbee2mqtt":
		const sensor = "zigbee2mqtt/{deviceId...}"
		return []store.Rule{{Name: "zigbee2mqtt", Template: sensor, Prefix: "zigbee-", Ignore: []string{
			"zigbee2mqtt/bridge/#", sensor + "/availability", sensor + "/action", sensor + "/click",
			sensor + "/get", sensor + "/get/+", sensor + "/set", sensor + "/set/+", sensor + "/set/+/+",
		}}}
	}
	return nil
}

func newSensorsPresetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "preset FIRMWARE...", Short: "Create the sensor rules for Tasmota, Shelly or Zigbee2MQTT", Args: cobra.MinimumNArgs(1),
		Long: "Create or replace the sensor rules for the default topics of tasmota, shelly (all generations) or zigbee2mqtt. " +
			"The rules' names begin with the firmware, which new devices also get as the tag firmware. " +
			"To change a rule afterwards, use gemello mqtt sensors show and apply.",
		Example: "gemello mqtt sensors preset tasmota shelly zigbee2mqtt --via 'login/*'",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	via := cmd.Flags().String("via", "", viaUsage)
	create := cmd.Flags().Int("create", 500, "maximum number of devices that each rule may create")

	cmd.RunE = func(cmd *cobra.Command, firmwares []string) error {
		if *via == "" {
			return config.Usagef("%s: specify the gateway with --via", cli.CommandName(cmd))
		}

		var all []store.Rule
		for _, firmware := range slices.Compact(slices.Sorted(slices.Values(firmwares))) {
			rules := presetRules(firmware)
			if rules == nil {
				return config.Usagef("%s: there is no preset %s; use tasmota, shelly or zigbee2mqtt", cli.CommandName(cmd), config.QuoteValue(firmware))
			}
			for _, r := range rules {
				r.Via, r.Create, r.Tags = *via, *create, map[string]any{"firmware": firmware}
				all = append(all, r)
			}
		}

		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return applySensorRules(ctx, f, c, all) })
	}
	return cmd
}

func applySensorRules(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, rules []store.Rule) error {
	var all []*resource.Effect
	changes := map[string]*sensorapi.Change{}

	for _, r := range rules {
		changes[r.Name] = &sensorapi.Change{}
		effects, err := f.Edit(ctx, c, http.MethodPut, sensorRulePath(r.Name), nil, r, changes[r.Name])
		if err != nil {
			return fmt.Errorf("cannot apply the rule %s: %w", r.Name, err)
		}
		all = append(all, effects...)
	}

	return f.PrintEdit(all, map[string]any{"rules": changes}, func() (err error) {
		for _, r := range rules {
			err = printSensorChange(f.App, "sensor rule "+r.Name, changes[r.Name])
		}
		return err
	})
}
