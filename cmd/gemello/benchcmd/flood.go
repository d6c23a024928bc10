package benchcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchFloodCmd(a *cli.App) *cobra.Command {
	o := bench.FloodOptions{}
	cmd := &cobra.Command{Use: "flood", Short: "Measure how one misbehaving device affects the others"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Flood(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 200, "number of well-behaved devices, each with its own connection")
	f.Float64Var(&o.Rate, "rate", 500, "total number of reported property updates per second")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds per kind of misbehavior. Before each round, a baseline round runs without the misbehaving device")
	f.StringSliceVar(&o.Kinds, "kind", nil, "kinds of misbehavior to test: "+strings.Join(bench.FloodKinds(), ", ")+
		". In that order, the device publishes as fast as it can, publishes to another device's topic, responds to methods that were not invoked, or reconnects in a loop (default: all)")
	f.DurationVar(&o.Warm, "warm", 0, "how long each round runs before the measurement starts (default 1s)")
	f.DurationVar(&o.Measured, "duration", 0, "measured time per round (default 5s)")
	return cmd
}
