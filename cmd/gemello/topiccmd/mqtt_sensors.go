package topiccmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/sensors/sensorapi"
	"github.com/gemello/gemello/features/sensors/store"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
)

func sensorRulePath(name string) string { return "/mqtt/sensors/" + url.PathEscape(name) }

func newMQTTSensorsCmd(a *cli.App) *cobra.Command {
	sub := func(run func(*cli.AdminFlags, []string) error, cmd *cobra.Command) *cobra.Command {
		f := cli.AddAdminFlags(a, cmd)
		if cmd.Name() == "delete" {
			f.AddDryRun()
		}
		cmd.RunE = func(_ *cobra.Command, args []string) error { return run(f, args) }
		return cmd
	}
	return cli.CommandGroup("sensors", "Turn the sensors behind one MQTT connection into devices", newSensorsApplyCmd(a), newSensorsPresetCmd(a), newSensorsMoveCmd(a),
		sub(listSensorRules, &cobra.Command{Use: "list", Short: "List the sensor rules and their problems",
			Args: cobra.NoArgs, Example: "gemello mqtt sensors list", Annotations: cli.ReadOnly()}),
		sub(showSensorRule, &cobra.Command{Use: "show RULE", Short: "Show a rule, what became of its messages, and its sensors",
			Args: cobra.ExactArgs(1), Example: "gemello mqtt sensors show zigbee", Annotations: cli.ReadOnly()}),
		sub(deleteSensorRules, &cobra.Command{Use: "delete RULE...", Short: "Delete sensor rules, but keep their devices",
			Args: cobra.MinimumNArgs(1), Example: "gemello mqtt sensors delete zigbee"}),
		sub(assignSensor, &cobra.Command{Use: "assign RULE SENSOR_NAME DEVICE_ID", Short: "Give a sensor's messages to an existing device",
			Args: cobra.ExactArgs(3), Example: "gemello mqtt sensors assign zigbee 'Living room' thermostat-7"}),
		sub(unassignSensor, &cobra.Command{Use: "unassign RULE SENSOR_NAME", Short: "Stop a gateway from speaking for a sensor's device",
			Args: cobra.ExactArgs(2), Example: "gemello mqtt sensors unassign zigbee 'Living room'"}))
}

func newSensorsApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply RULE", Short: "Create or replace a rule for the sensors of a gateway", Args: cobra.ExactArgs(1),
		Long: "Store a gateway's messages as the telemetry of the sensors that they name. The gateway speaks only for the " +
			"devices that the rule creates, and for those that you assign. All other messages stay the gateway's own.",
		Example: "gemello mqtt sensors apply zigbee --via z2m \\\n  --template 'zigbee2mqtt/{deviceId}' --prefix zigbee- --create 500\n" +
			"gemello mqtt sensors apply machines --via telegraf --create 50 \\\n  --template 'telegraf/#' --each metrics --name-from tags.machine",
	}
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	f.AddDryRun()
	r := store.Rule{Tags: map[string]any{}}
	fs.StringVar(&r.Via, "via", "", viaUsage)
	fs.StringVar(&r.Template, "template", "", "topic filter, with {deviceId} at the level that names the sensor")
	fs.StringArrayVar(&r.Ignore, "ignore", nil, "filter of topics that stay the gateway's own; repeat the flag for several filters")
	fs.StringArrayVar((*[]string)(&r.NameFrom), "name-from", nil, "member of the payload, {placeholder} of the template, or {key} that names the sensor; repeat the flag for a name of several parts")
	fs.StringVar(&r.Each, "each", "", "array in the payload whose elements have the member of --name-from, or object whose keys are {key}")
	fs.StringVar(&r.Prefix, "prefix", "", "text that comes before the sensor's name in the ID of a new device")
	fs.IntVar(&r.Create, "create", 0, "maximum number of devices that the rule may create")
	tags := fs.StringArray("tag", nil, "tag of new devices, as NAME=TEXT; repeat the flag for several tags")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if r.Via == "" || r.Template == "" {
			return config.Usagef("%s: specify the gateway with --via, and its topics with --template", cli.CommandName(cmd))
		}
		for _, tag := range *tags {
			name, value, ok := strings.Cut(tag, "=")
			if !ok || name == "" || r.Tags[name] != nil {
				return config.Usagef("%s: invalid value %s for --tag; give each tag once, as NAME=TEXT", cli.CommandName(cmd), config.QuoteValue(tag))
			}
			r.Tags[name] = value
		}
		r.Name = args[0]

		var change sensorapi.Change
		call := cli.Call{Method: http.MethodPut, Path: sensorRulePath(r.Name), Body: r, Into: &change}
		return f.EditAndPrint(call, func() error { return printSensorChange(a, "sensor rule "+r.Name, &change) })
	}
	return cmd
}

func printSensorChange(a *cli.App, what string, c *sensorapi.Change) error {
	a.Warn(c.Warnings...)
	_, err := fmt.Fprintln(a.Stdout, config.OneLine(what+": "+c.Result))
	return err
}

func listSensorRules(f *cli.AdminFlags, _ []string) error {
	var report sensorapi.Report
	call := cli.Call{Method: http.MethodGet, Path: "/mqtt/sensors", Into: &report}
	return f.CallAndPrint(call, func() error {
		w := cli.NewTable(f.App.Stdout)
		w.Printf("RULE\tGATEWAY\tTEMPLATE\tSENSORS\tCREATED\n")

		var problems []string
		for i, r := range report.Rules {
			w.Printf("%s\t%s\t%s\t%s\t%d of %d\n", r.Name, r.Via, r.Template, describeSensors(&r, report.Rules[:i]), r.Created, r.Create)
			problems = append(problems, r.Problems...)
		}

		defer f.App.Warn(problems...) // below the list
		return w.Flush()
	})
}

// describeSensors returns the number of a rule's sensors. Rules with the same gateway and prefix share their
// sensors, so only the first of those rules counts them.
func describeSensors(r *store.Status, earlier []store.Status) string {
	for i := range earlier {
		other := &earlier[i]
		canShare := other.Via == r.Via && other.Prefix == r.Prefix
		if canShare && r.Sensors > 0 && other.Sensors == r.Sensors {
			return "as " + other.Name
		}
	}
	return strconv.Itoa(r.Sensors)
}

func showSensorRule(f *cli.AdminFlags, args []string) error {
	var report sensorapi.Report
	call := cli.Call{Method: http.MethodGet, Path: sensorRulePath(args[0]), Into: &report}
	return f.CallAndPrint(call, func() error {
		if len(report.Rules) != 1 || report.Rules[0].Name != args[0] { // an empty name asks for the list
			return store.NotFound(args[0])
		}

		w := cli.NewTable(f.App.Stdout)
		r := report.Rules[0]
		defer f.App.Warn(r.Problems...) // below a list that can be long
		for _, row := range [][2]string{
			{"rule", r.Name}, {"gateway", r.Via}, {"template", r.Template}, {"ignore", strings.Join(r.Ignore, " ")},
			{"name from", strings.Join(r.NameFrom, " ")}, {"each", r.Each}, {"prefix", r.Prefix}, {"created", fmt.Sprintf("%d of %d", r.Created, r.Create)},
		} {
			if row[1] != "" {
				w.Printf("%s\t%s\n", row[0], row[1])
			}
		}
		for _, name := range slices.Sorted(maps.Keys(r.Tags)) {
			w.Printf("tag\t%s=%s\n", name, fmt.Sprint(r.Tags[name]))
		}
		err := f.WithClient(f.Cmd, func(ctx context.Context, c *cli.AdminClient) error {
			for _, row := range c.Links(ctx, resource.SensorRule.Named(r.Name)) {
				w.Printf("%s\t%s\n", row[0], row[1])
			}
			return nil
		})
		w.Printf("\nOUTCOME\tMESSAGES\tEXAMPLES\tLAST ERROR\n")
		for _, outcome := range slices.Sorted(maps.Keys(r.Outcomes)) {
			c := r.Outcomes[outcome]
			w.Printf("%s\t%d\t%s\t%s\n", outcome, c.Messages, strings.Join(c.Names, ", "), c.Error)
		}
		w.Printf("\nSENSOR\tDEVICE\n")
		for _, s := range report.Assignments {
			w.Printf("%s\t%s\n", s.Name, s.DeviceID)
		}
		return cmp.Or(err, w.Flush())
	})
}

func deleteSensorRules(f *cli.AdminFlags, args []string) error {
	return f.WithClient(f.Cmd, func(ctx context.Context, c *cli.AdminClient) error {
		var all []*resource.Effect
		for _, name := range args {
			effects, err := f.Edit(ctx, c, http.MethodDelete, sensorRulePath(name), nil, nil, nil)
			if err != nil {
				return fmt.Errorf("cannot delete %s: %w", name, err)
			}
			all = append(all, effects...)
		}

		return f.PrintEdit(all, map[string]any{"deleted": args}, func() error {
			_, err := fmt.Fprintln(f.App.Stdout, "deleted", plural.Count(len(args), "sensor rule"))
			return err
		})
	})
}

func assignSensor(f *cli.AdminFlags, args []string) error {
	body := map[string]string{"name": args[1], "deviceId": args[2]}

	var change sensorapi.Change
	call := cli.Call{Method: http.MethodPost, Path: sensorRulePath(args[0]) + "/assignments", Body: body, Into: &change}
	return f.CallAndPrint(call, func() error {
		err := printSensorChange(f.App, "sensor "+args[1], &change)
		printCarryOver(f, change.Previous, args[2])
		return err
	})
}

// printCarryOver says where a sensor's earlier readings are, and how they get to its new device.
func printCarryOver(f *cli.AdminFlags, from, to string) {
	if from == "" {
		fmt.Fprintln(f.App.Stdout, "any earlier messages with that name stay with the gateway, or with the device that had the name then")
		return
	}

	command := f.OnSameNode(shellword.Gemello("mqtt", "sensors", "move").Operands(from, to))
	fmt.Fprintf(f.App.Stdout, "the readings so far stay with the device %s; to carry them over to %s, run:\n  %s\n", from, to, command)
}

func unassignSensor(f *cli.AdminFlags, args []string) error {
	var change sensorapi.Change
	call := cli.Call{
		Method: http.MethodDelete,
		Path:   sensorRulePath(args[0]) + "/assignments",
		Query:  url.Values{"name": args[1:]},
		Into:   &change,
	}
	return f.CallAndPrint(call, func() error { return printSensorChange(f.App, "sensor "+args[1], &change) })
}
