package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchAMQPCmd(a *cli.App) *cobra.Command {
	o := bench.AMQPOptions{}
	cmd := &cobra.Command{
		Use:   "amqp",
		Short: "Compare AMQP and MQTT telemetry throughput over TLS",
		Long: "Start a temporary node and compare telemetry throughput over AMQP (single messages and batches) and MQTT.\n\n" +
			"With --idle, the benchmark measures the memory used by idle connections instead, and starts a new node for " +
			"each protocol.",
	}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if o.Connections < 1 || o.Window < 1 || o.Window > bench.MaxLoadWindow || o.Batch < 2 || o.Rounds < 1 || o.Idle < 0 {
			return config.Usagef("bench amqp: invalid flags; --devices and --rounds must be at least 1, --window must be 1 to %d, --batch must "+
				"be at least 2, and --idle cannot be negative", bench.MaxLoadWindow)
		}
		return bench.AMQP(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 200, "number of devices, each with its own connection")
	f.IntVar(&o.Window, "window", 20, "number of messages in flight per device; at most four batches are in flight")
	f.IntVar(&o.Payload, "payload", 110, "message size in bytes")
	f.IntVar(&o.Batch, "batch", 100, "number of messages per batch")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds per workload")
	f.DurationVar(&o.Warm, "warm", 2*time.Second, "how long each round runs before the measurement starts")
	f.DurationVar(&o.Measured, "duration", 10*time.Second, "how long each round of the benchmark is measured")
	f.IntVar(&o.Idle, "idle", 0, "measure the memory used by this many idle connections instead")
	f.DurationVar(&o.Settle, "settle", 45*time.Second, "with --idle, how long to wait before measuring memory")
	return cmd
}
