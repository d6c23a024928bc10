package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/pubsub"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchPubSubCmd(a *cli.App) *cobra.Command {
	var o pubsub.Options
	cmd := &cobra.Command{
		Use:   "pubsub",
		Short: "Measure MQTT from publishers to subscribers, and compare it with Mosquitto",
		Long: "Publish QoS 1 messages to a temporary node with mqtt.broker, and to Mosquitto in alternating rounds.\n\n" +
			"The workload fan-in measures the messages per second that one subscriber gets from many publishers, and fan-out those that " +
			"many subscribers get from one publisher. The workload latency measures the time from publisher to subscriber at an even rate. " +
			"The benchmark fails unless every subscriber gets every message once and in order. It runs on Linux only.",
	}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if err := o.Validate(); err != nil {
			return config.Usagef("bench pubsub: %v", err)
		}
		return pubsub.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.StringSliceVar(&o.Workloads, "workloads", []string{pubsub.FanIn, pubsub.FanOut, pubsub.Latency}, "workloads to run, separated by commas")
	f.IntVar(&o.Publishers, "publishers", 200, "number of publishers in fan-in and latency")
	f.IntVar(&o.Subscribers, "subscribers", 1000, "number of subscribers in fan-out")
	f.BoolVar(&o.Users, "users", false, "publish as a user's clients instead of as devices, whose messages are also stored as telemetry")
	f.IntVar(&o.Window, "window", 20, "number of messages in flight per publisher")
	f.IntVar(&o.Payload, "payload", 110, "message size in bytes")
	f.IntVar(&o.Deliveries, "deliveries", 1_000_000, "number of messages that all subscribers together get in a round of fan-in or fan-out")
	f.IntVar(&o.Rate, "rate", 2000, "messages per second in latency")
	f.DurationVar(&o.Duration, "duration", 20*time.Second, "measured time per round of latency")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds per workload and server")
	f.BoolVar(&o.Peer, "peer", true, "also measure Mosquitto")
	f.IntVar(&o.PeerWindow, "peer-window", 0, "Mosquitto's max_inflight_messages, the number of messages in flight to each subscriber; 0 is no limit")
	return cmd
}
