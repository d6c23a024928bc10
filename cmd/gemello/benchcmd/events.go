package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchEventsCmd(a *cli.App) *cobra.Command {
	o := bench.EventsOptions{}
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Compare reading messages over AMQP and with a Kafka client",
		Long: "Start a temporary node and measure how fast AMQP (Event Hubs) clients read device messages.\n\n" +
			"The benchmark first reads a backlog of messages with one AMQP connection per partition, and compares the throughput with that of a Kafka client " +
			"on the same topic. The benchmark then measures live traffic with no reader, one reader and many readers.",
	}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if o.Connections < 1 || o.Rounds < 1 || o.Readers < 2 || o.Rate < 1 {
			return config.Usagef("bench events: invalid flags; --devices, --rounds and --rate must be at least 1, and --readers must be at least 2")
		}
		return bench.Events(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 200, "number of devices, each with its own connection")
	f.IntVar(&o.Payload, "payload", 110, "message size in bytes")
	f.DurationVar(&o.Measured, "fill", 10*time.Second, "how long the devices send messages to build the backlog")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds for each type of client (AMQP and Kafka)")
	f.IntVar(&o.Readers, "readers", 10, "number of readers of live traffic")
	f.IntVar(&o.Rate, "rate", 2000, "messages per second of live traffic")
	return cmd
}
