package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/hub/config"
)

func (a *app) newBenchEventsCmd() *cobra.Command {
	o := bench.EventsOptions{}
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Read events over AMQP from a node of its own, in turn with the Kafka client",
		Long: "Read events over AMQP from a node of its own.\n" +
			"First all that there are, a connection for each partition, in turn with the Kafka client on the same topic; then what\n" +
			"devices send meanwhile, with no reader at the end of the log, one and many.",
	}
	onNode(cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if o.Connections < 1 || o.Rounds < 1 || o.Readers < 2 || o.Rate < 1 {
			return config.Usagef("bench events: --devices, --rounds and --rate are 1 or more, --readers 2 or more")
		}
		return bench.Events(ctx, o, a.stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 200, "devices, each with a connection")
	f.IntVar(&o.Payload, "payload", 110, "bytes of a message")
	f.DurationVar(&o.Measured, "fill", 10*time.Second, "time for which devices fill the log")
	f.IntVar(&o.Rounds, "rounds", 3, "rounds of each client, in turn")
	f.IntVar(&o.Readers, "readers", 10, "readers at the end of the log")
	f.IntVar(&o.Rate, "rate", 2000, "messages a second for them")
	return cmd
}
