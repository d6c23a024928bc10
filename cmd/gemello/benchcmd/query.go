package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchQueryCmd(a *cli.App) *cobra.Command {
	o := bench.QueryOptions{}
	cmd := &cobra.Command{Use: "query", Short: "Measure device queries: full scans, index lookups and ID lookups"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Query(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 100_000, "number of devices, each with keys and a twin")
	f.IntVar(&o.Scans, "scans", 10, "number of full scans per query type")
	f.IntVar(&o.Queries, "queries", 2000, "number of lookups per query type")
	return cmd
}
