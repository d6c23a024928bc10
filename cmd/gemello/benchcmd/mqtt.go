package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchMQTTCmd(a *cli.App) *cobra.Command {
	o := bench.MQTTOptions{}
	var syncDelay time.Duration
	cmd := &cobra.Command{Use: "mqtt", Short: "Measure MQTT QoS 1 throughput and compare it with Mosquitto"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if syncDelay > 0 {
			o.ServeArgs = append(o.ServeArgs, "--sync-delay", syncDelay.String())
		}
		return bench.MQTT(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 200, "number of devices, each with its own connection")
	f.DurationVar(&syncDelay, "sync-delay", 0, "make each disk sync of the node's log take at least this long")
	f.IntVar(&o.Window, "window", 20, "number of messages in flight per device")
	f.IntVar(&o.Payload, "payload", 110, "message size in bytes")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds per server")
	f.DurationVar(&o.Warm, "warm", 0, "how long each round runs before the measurement starts (default 2s)")
	f.DurationVar(&o.Measured, "duration", 0, "measured time per round (default 10s)")
	f.BoolVar(&o.Peer, "peer", true, "also measure Mosquitto")
	f.StringVar(&o.Baseline, "baseline", "", "also measure this gemello binary, such as an older build; --serve-arg does not apply to it")
	f.BoolVar(&o.Typed, "type", false, "also measure a node whose devices have a type with a JSON driver of five fields")
	f.IntVar(&o.Sensors, "sensors", 0, "also measure a node with this many sensors behind ten connections; the direct devices then use topics of their own too")
	f.BoolVar(&o.Floor, "floor", false, "measure the load generator's own maximum throughput, using a dummy server that acknowledges every message immediately")
	return cmd
}

func newBenchIdleCmd(a *cli.App) *cobra.Command {
	o := bench.IdleOptions{}
	cmd := &cobra.Command{
		Use:   "idle",
		Short: "Measure the memory used by idle MQTT connections",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			ctx, stop := a.Interruptible(cmd.Context())
			defer stop()
			if o.Binary, err = a.Executable(); err != nil {
				return err
			}
			return bench.Idle(ctx, o, a.Stdout)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the node's data (default: the system's temporary directory)")
	f.StringVar(&o.Host, "host", "127.0.0.1", "loopback address for the node")
	f.IntVar(&o.Connections, "connections", 10_000, "number of connections")
	f.BoolVar(&o.Twins, "twins", false, "subscribe to twin updates and direct methods as well as cloud-to-device messages")
	f.DurationVar(&o.Settle, "settle", 0, "how long to wait before measuring memory (default 135s)")
	return cmd
}
