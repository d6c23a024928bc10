package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchFleetCmd(a *cli.App) *cobra.Command {
	o := bench.FleetOptions{}
	var memory config.Size
	cmd := &cobra.Command{Use: "fleet", Short: "Measure a node's memory under load; check that crashes lose no data"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		o.Memory = int64(memory)
		return bench.Fleet(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 1000, "number of devices, each with its own TLS connection")
	f.Float64Var(&o.Rate, "rate", 500, "total number of messages per second")
	f.IntVar(&o.Pipelines, "pipelines", 10, "number of pipelines; each one counts the messages of every device")
	f.DurationVar(&o.Window, "window", 0, "window size of the pipelines (default 1m)")
	f.DurationVar(&o.Duration, "duration", 0, "how long the devices send messages (default 2m)")
	f.IntVar(&o.Kills, "kills", 0, "number of times to kill and restart the node")
	f.TextVar(&memory, "memory", memory, "hard memory limit for the node, as in a container; requires root on Linux (default: no limit)")
	return cmd
}
