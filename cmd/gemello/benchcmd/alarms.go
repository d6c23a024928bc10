package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/scale"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchAlarmsCmd(a *cli.App) *cobra.Command {
	var o scale.AlarmOptions
	cmd := &cobra.Command{
		Use:   "alarms",
		Short: "Measure the CPU time of alarm rules and the delay of rare alarms",
		Long: "Connect a fleet to a temporary node over shared AMQP connections, and let each device send one message per interval.\n\n" +
			"In each round, the node runs one tumbling window per device for one interval, and alarm rules over all devices for another. " +
			"The benchmark reports the CPU time of both, their ratio, and the time from sending a message to reading its \"raised\" row with a Kafka client. " +
			"It fails unless each expected alarm is raised and cleared exactly once. With the default flags, the benchmark takes about 9 minutes.\n\n" +
			"With --baseline, the benchmark instead compares the rules on another binary, without --remember, with the rules on this binary.",
	}
	onUnprofiledNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if err := o.Validate(); err != nil {
			return config.Usagef("bench alarms: %v", err)
		}
		return scale.RunAlarms(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 100_000, "number of devices")
	f.DurationVar(&o.Interval, "interval", time.Minute, "time between two messages of a device, which is also the size of the window and the length of each measurement")
	f.IntVar(&o.Rules, "rules", 100, "number of rules with a condition, each over all devices")
	f.IntVar(&o.SilentRules, "silent-rules", 0, "number of additional rules about silence")
	f.DurationVar(&o.Remember, "remember", 0, "give all rules with a condition this --remember, such as 1h")
	f.StringVar(&o.Baseline, "baseline", "", "another gemello binary to compare with, instead of a window")
	f.IntVar(&o.Alarms, "alarms", 250, "number of alarms to time in each round")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds")
	f.DurationVar(&o.Warm, "warm", 5*time.Second, "how long the window or the rules run before each measurement; the window has that long to write its rows")
	return cmd
}
