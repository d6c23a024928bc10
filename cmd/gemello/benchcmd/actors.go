package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/counter"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchActorsCmd(a *cli.App) *cobra.Command {
	o := counter.Options{}
	var memory config.Size
	cmd := &cobra.Command{Use: "actors", Short: "Measure JavaScript actors that keep a counter and a timer for each key"}
	onNodes(a, cmd, &o.NodesOptions, func(ctx context.Context) error {
		o.Memory = int64(memory)
		if err := o.Validate(); err != nil {
			return config.Usagef("%v", err)
		}
		return counter.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Keys, "keys", 100_000, "number of keys to generate")
	f.IntVar(&o.Records, "records", 5_000_000, "number of records to generate")
	f.StringVar(&o.In, "in", "", "with --kafka, read this topic instead of generated records; records need deviceId (their key) and ts (milliseconds, within one day), and each partition must end with a key flush-N over a day later")
	f.DurationVar(&o.Grace, "grace", 0, "how long to wait for out-of-order records")
	f.BoolVar(&o.Renew, "renew", true, "set the timer again with each record; if false, only the first record of a key sets the timer")
	f.TextVar(&memory, "memory", memory, "limits.total_memory of each node; the run fails if a node uses more")
	f.BoolVar(&o.Takeover, "takeover", false, "run two nodes, kill one after the input, and measure how soon the other node answers for all partitions")
	f.StringVar(&o.Flink, "flink", "", "also run the job on Flink, with this script (bench/peers/flink/run.sh in the source)")
	f.DurationVar(&o.Limit, "limit", 30*time.Minute, "maximum duration of the run")
	return cmd
}
