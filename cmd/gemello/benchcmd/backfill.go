package benchcmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
)

func newBenchBackfillCmd(a *cli.App) *cobra.Command {
	o := bench.BackfillOptions{}
	cmd := benchCommand(a, "backfill", "Measure how much a backfill delays the rows of a live pipeline",
		func(ctx context.Context, out io.Writer) error {
			o.Logger = hub.NewLogger(config.LoggingConfig{Level: "error", Format: "text"}, a.Stderr)
			return bench.Backfill(ctx, o, out)
		})
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the benchmark's data (default: the system's temporary directory)")
	f.IntVar(&o.Records, "records", 10_000_000, "number of old records that the backfill reads")
	f.IntVar(&o.Devices, "devices", 1000, "number of devices")
	f.Float64Var(&o.Rate, "rate", 2000, "live records per second")
	f.BoolVar(&o.Rows, "rows", false, "let the backfill write a row for each record, instead of counting the records in windows")
	return cmd
}
