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
	create := cmd.Flags().Int("create", sensorapi.PresetCreate, "maximum number of devices that each rule may create")

	cmd.RunE = func(cmd *cobra.Command, firmwares []string) error {
		if *via == "" {
			return config.Usagef("%s: specify the gateway with --via", cli.CommandName(cmd))
		}

		var all []store.Rule
		for _, firmware := range slices.Compact(slices.Sorted(slices.Values(firmwares))) {
			rules := sensorapi.Presets()[firmware]
			if rules == nil {
				return config.Usagef("%s: there is no preset %s; use tasmota, shelly or zigbee2mqtt", cli.CommandName(cmd), config.QuoteValue(firmware))
			}
			for _, r := range rules {
				r.Via, r.Create = *via, *create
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
