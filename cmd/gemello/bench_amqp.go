package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/hub/config"
)

func (a *app) newBenchAMQPCmd() *cobra.Command {
	o := bench.AMQPOptions{}
	cmd := &cobra.Command{
		Use:   "amqp",
		Short: "Telemetry over AMQP into a node of its own, in turn with MQTT, both over TLS",
		Long: "Send telemetry over AMQP into a node of its own, single messages and batches, in turn with MQTT.\n" +
			"With --idle it is the memory of idle connections that is measured, for each protocol in a new node.",
	}
	onNode(cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if o.Connections < 1 || o.Window < 1 || o.Window > bench.MaxLoadWindow || o.Batch < 2 || o.Rounds < 1 || o.Idle < 0 {
			return config.Usagef("bench amqp: --devices and --rounds are 1 or more, --window is 1 to %d, --batch 2 or more, --idle not negative", bench.MaxLoadWindow)
		}
		return bench.AMQP(ctx, o, a.stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 200, "devices, each with a connection")
	f.IntVar(&o.Window, "window", 20, "messages in flight a client; of batches four at most")
	f.IntVar(&o.Payload, "payload", 110, "bytes of a message")
	f.IntVar(&o.Batch, "batch", 100, "messages of a batch")
	f.IntVar(&o.Rounds, "rounds", 3, "rounds of each kind, in turn")
	f.DurationVar(&o.Warm, "warm", 2*time.Second, "part of a round that is not measured")
	f.DurationVar(&o.Measured, "duration", 10*time.Second, "part of a round that is measured")
	f.IntVar(&o.Idle, "idle", 0, "measure the memory of so many idle connections instead")
	f.DurationVar(&o.Settle, "settle", 45*time.Second, "with --idle: wait before the size is read")
	return cmd
}
