package benchcmd

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// nodesFlags adds the flags of workloads that start several nodes, and sets their binary.
func nodesFlags(cmd *cobra.Command, o *bench.NodesOptions) {
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the benchmark's data (default: the system's temporary directory)")
	f.StringVar(&o.Host, "host", "127.0.0.1", "loopback address for the log and the nodes")
	f.StringSliceVar(&o.Kafka, "kafka", nil, "addresses of Kafka brokers (default: start a \"gemello log\" process)")
	f.BoolVar(&o.Keep, "keep", false, "keep the data afterwards, including each node's serve.log")
	f.StringVar(&o.Profile, "profile", "", "write a CPU profile of each node to this path, with the node's name appended")
	f.StringArrayVar(&o.ServeArgs, "serve-arg", nil, "extra argument for \"gemello serve\", such as --serve-arg=--log.partitions=4; can be repeated")
	f.StringArrayVar(&o.LogArgs, "log-arg", nil, "extra argument for \"gemello log\"; can be repeated")
}

// onNodes makes cmd run a workload that starts several nodes.
func onNodes(a *cli.App, cmd *cobra.Command, o *bench.NodesOptions, run func(context.Context) error) *cobra.Command {
	nodesFlags(cmd, o)
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		if o.Binary, err = a.Executable(); err != nil {
			return err
		}
		return run(ctx)
	}
	return cmd
}

func newBenchTakeoverCmd(a *cli.App) *cobra.Command {
	o := bench.TakeoverOptions{}
	state := config.Size(1 << 30)
	cmd := &cobra.Command{Use: "takeover", Short: "Measure failover time when one of three nodes is killed"}
	onNodes(a, cmd, &o.NodesOptions, func(ctx context.Context) error {
		o.State = int64(state)
		return bench.Takeover(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Kills, "kills", 50, "number of times to kill a node")
	f.TextVar(&state, "state", state, "total size of the hub's state; half is device twins and half is open windows")
	f.IntVar(&o.Standbys, "standbys", 1, "number of standby copies of each partition's state")
	f.Float64Var(&o.Rate, "rate", 500, "records per second to send to the windowed pipeline during the run")
	return cmd
}

func newBenchClusterCmd(a *cli.App) *cobra.Command {
	o := bench.ClusterOptions{}
	cmd := &cobra.Command{Use: "cluster", Short: "Compare twin and method latency on local and remote partitions"}
	onNodes(a, cmd, &o.NodesOptions, func(ctx context.Context) error { return bench.Cluster(ctx, o, a.Stdout) })
	f := cmd.Flags()
	f.IntVar(&o.Standbys, "standbys", 1, "number of standby copies of each partition's state")
	f.IntVar(&o.Devices, "devices", 600, "total number of devices. Only the devices that are connected to one chosen node send twin patches, as fast as they can")
	f.IntVar(&o.Window, "window", 8, "number of unacknowledged twin patches per device")
	f.IntVar(&o.Patch, "patch", 200, "size of each twin patch in bytes")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds of twin patches for each of two cases: the device is connected to the node that owns its partition, or to another node")
	f.DurationVar(&o.Warm, "warm", 0, "how long each round runs before the measurement starts (default 2s)")
	f.DurationVar(&o.Measured, "duration", 0, "how long each type of request is measured in each round (default 8s)")
	return cmd
}

// hoppingNodesFlags adds the flags of bench hopping that go with --nodes.
func hoppingNodesFlags(f *pflag.FlagSet, o *bench.HoppingNodesOptions) {
	f.IntVar(&o.Nodes, "nodes", 0, "compare one node with this many nodes, each in its own process (default: run inside this process)")
	f.IntVar(&o.Standbys, "standbys", 1, "with --nodes, the number of standby copies of each partition's state")
	f.IntVar(&o.Rounds, "rounds", 2, "with --nodes, the number of rounds per cluster size")
	f.Int64Var(&o.Records, "records", 5_000_000, "with --nodes and without --kafka, the number of input records to generate")
	f.StringVar(&o.Host, "host", "127.0.0.1", "with --nodes, the loopback address for the nodes")
	f.StringArrayVar(&o.ServeArgs, "serve-arg", nil, "with --nodes, an extra argument for \"gemello serve\"; can be repeated")
}

func hoppingOnNodes(ctx context.Context, a *cli.App, o bench.HoppingNodesOptions, avro bool) (err error) {
	if o.Binary, err = a.Executable(); err != nil {
		return err
	}
	if avro {
		return bench.HoppingAvro(ctx, o, a.Stdout)
	}
	return bench.HoppingNodes(ctx, o, a.Stdout)
}
