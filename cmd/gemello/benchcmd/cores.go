package benchcmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/memory"
)

// benchCommand makes a workload without arguments, interruptible, with a node's
// settings of the garbage collector, and with a CPU profile on request.
func benchCommand(a *cli.App, use, short string, run func(context.Context, io.Writer) error) *cobra.Command {
	var profile string
	cmd := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := a.Interruptible(cmd.Context())
			defer stop()
			if profile != "" {
				end, err := cli.StartCPUProfile(profile)
				if err != nil {
					return config.Usagef("--profile: %v", err)
				}
				defer end()
			}
			memory.Limit(ctx, int64(config.Default().Limits.Memory))
			return run(ctx, a.Stdout)
		},
	}
	cmd.Flags().StringVar(&profile, "profile", "", "write a CPU profile to this file")
	return cmd
}

func newBenchOverlapCmd(a *cli.App) *cobra.Command {
	o := bench.OverlapOptions{}
	cmd := benchCommand(a, "overlap", "Measure how window overlap affects the processing time per record",
		func(ctx context.Context, out io.Writer) error { return bench.Overlap(ctx, o, out) })
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the benchmark's data (default: a temporary directory)")
	f.IntVar(&o.Devices, "devices", 1000, "number of devices; each sends one record per hop")
	f.DurationVar(&o.Hop, "hop", 0, "hop size of the windows (default 5s)")
	f.DurationSliceVar(&o.Sizes, "sizes", nil, "window sizes to compare (default 5s, 1m, 5m, 50m)")
	f.Int64Var(&o.Records, "records", 1_000_000, "number of records to measure per round and window size")
	f.IntVar(&o.Rounds, "rounds", 5, "number of rounds; each round measures every window size")
	return cmd
}

func newBenchMemoryCmd(a *cli.App) *cobra.Command {
	o := bench.MemoryOptions{}
	cmd := benchCommand(a, "memory", "Measure the memory and state size of windows over a long run",
		func(ctx context.Context, out io.Writer) error { return bench.Memory(ctx, o, out) })
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the benchmark's data (default: a temporary directory)")
	f.Int64Var(&o.Records, "records", 50_000_000, "number of records")
	f.IntVar(&o.Devices, "devices", 100_000, "number of devices")
	f.DurationVar(&o.Every, "every", 0, "interval between the event times of two consecutive records of a device (default 20m)")
	f.DurationVar(&o.Size, "size", 0, "window size (default 1h)")
	f.DurationVar(&o.Hop, "hop", 0, "hop size of the windows (default 30m)")
	f.IntVar(&o.Partitions, "partitions", 8, "number of partitions")
	f.IntVar(&o.Workers, "workers", 2, "number of worker goroutines")
	return cmd
}

func newBenchIsolationCmd(a *cli.App) *cobra.Command {
	o := bench.IsolationOptions{}
	cmd := benchCommand(a, "isolation", "Measure twin update latency while a pipeline is overloaded",
		func(ctx context.Context, out io.Writer) error {
			o.Logger = hub.NewLogger(config.LoggingConfig{Level: "error", Format: "text"}, a.Stderr)
			return bench.Isolation(ctx, o, out)
		})
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the benchmark's data (default: the system's temporary directory)")
	f.IntVar(&o.Devices, "devices", 200, "number of devices")
	f.Float64Var(&o.Telemetry, "telemetry", 2000, "total number of messages per second")
	f.IntVar(&o.Patchers, "patchers", 8, "number of concurrent twin patches")
	f.Float64Var(&o.Slow, "slow", 100, "records per second that the slowed-down pipeline can process")
	f.IntVar(&o.Rounds, "rounds", 4, "number of rounds per workload")
	f.DurationVar(&o.Measured, "duration", 0, "measured time per round (default 8s)")
	return cmd
}
