package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/action"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchActionCmd(a *cli.App) *cobra.Command {
	o := action.Options{}
	cmd := &cobra.Command{Use: "action", Short: "Measure the time from a device's message through a query and a twin action back to the device"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return action.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 200, "number of devices, each with its own connection")
	f.Float64Var(&o.Rate, "rate", 200, "messages per second from all devices together; each message causes an action")
	f.DurationVar(&o.Duration, "duration", 30*time.Second, "how long the devices send messages")
	f.BoolVar(&o.Twins, "twins", false, "also run a pipeline that reads twins, so that all pipelines over the devices wait for the twin history")
	f.BoolVar(&o.Actor, "actor", false, "control the devices with a thermostat actor instead of a query")
	return cmd
}
