package benchcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/everyday"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchEverydayCmd(a *cli.App) *cobra.Command {
	var o everyday.Options
	cmd := &cobra.Command{
		Use:   "everyday",
		Short: "Measure the CPU time and disk writes of a light, even load, and compare them with Mosquitto",
		Long: "Send 100-byte MQTT messages at an even pace to a temporary node that runs one hopping window, and then to Mosquitto.\n\n" +
			"For each rate, the benchmark reports CPU time, bytes written, PUBACK latency, memory, wake-ups and the delay of rare alarms. " +
			"It fails unless the window counts every acknowledged message. With the default flags, the benchmark takes about 90 minutes. It runs on Linux only.",
	}
	onUnprofiledNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if err := o.Validate(); err != nil {
			return config.Usagef("bench everyday: %v", err)
		}
		return everyday.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntSliceVar(&o.Rates, "rates", []int{0, 10, 200, 2000}, "messages per second from all devices together, separated by commas; 0 measures an idle hub")
	f.IntVar(&o.Devices, "devices", 200, "number of devices, each with its own connection")
	f.DurationVar(&o.Duration, "duration", 10*time.Minute, "measured time for each rate and server; a short run misses flushes and compactions")
	f.DurationVar(&o.Warm, "warm", 5*time.Second, "how long the load runs before the measurement starts")
	f.DurationVar(&o.Hop, "hop", 0, "hop size of the window, which is three hops long; each run waits for the end of a hop (default: 5m, or half of --duration if that is shorter)")
	f.IntVar(&o.Alarms, "alarms", 100, "number of alarms to time after the measurement, at about one per second")
	f.IntVar(&o.Rounds, "rounds", 1, "number of rounds for each rate")
	f.BoolVar(&o.TLS, "tls", false, "connect the devices with TLS")
	f.BoolVar(&o.Peer, "peer", true, "also measure Mosquitto")
	f.StringVar(&o.Baseline, "baseline", "", "also measure this gemello binary, such as an older build; --serve-arg does not apply to it")
	f.StringVar(&o.Profile, "profile", "", "write a CPU profile of each measurement to this path, with the rate and round appended; profiling adds CPU time and wake-ups")
	return cmd
}
