package benchcmd

import (
	"context"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/demo"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/datadir"
)

func newBenchDashboardsCmd(a *cli.App) *cobra.Command {
	o := bench.DashboardsOptions{Dashboard: demo.Dashboard, Fleet: func(ctx context.Context, node *datadir.RunInfo) error {
		if err := demo.Install(ctx, node, resource.Alarm); err != nil {
			return err
		}
		return demo.SimulateAt(ctx, node, nil, slog.New(slog.DiscardHandler))
	}}
	cmd := &cobra.Command{
		Use:   "dashboards",
		Short: "Measure what open copies of a dashboard cost a node",
		Long: "Connect the demo's devices to a temporary node, and measure the node's CPU time while no copy, one copy and many copies " +
			"of the demo's dashboard are open. Each copy makes the requests that the console makes, and follows its status stream. CPU time is measured on Linux only.",
	}
	onUnprofiledNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Dashboards(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Copies, "copies", 20, "number of open copies to compare with one copy")
	f.DurationVar(&o.Fill, "fill", time.Minute, "how long the devices send before the first round")
	f.DurationVar(&o.Duration, "duration", 30*time.Second, "duration of each measurement")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds")
	return cmd
}
