package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchTwinCmd(a *cli.App) *cobra.Command {
	o := bench.TwinOptions{}
	cmd := &cobra.Command{Use: "twin", Short: "Measure twin updates over MQTT and twin reads over REST"}
	bulk := 0
	var logArgs []string
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if bulk > 0 {
			return bench.TwinBulk(ctx, bench.TwinBulkOptions{
				Binary: o.Binary, Dir: o.Dir, Host: o.Host, Devices: o.Connections, Patches: bulk, Patch: o.Patch,
				Rounds: o.Rounds, ServeArgs: o.ServeArgs, LogArgs: logArgs,
			}, a.Stdout)
		}
		return bench.Twin(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&bulk, "bulk", 0, "bypass MQTT, and write this many twin patches per round directly to the topic that stores device changes")
	f.StringArrayVar(&logArgs, "log-arg", nil, "with --bulk, an extra argument for \"gemello log\"; can be repeated")
	f.IntVar(&o.Connections, "devices", 1000, "number of devices, each with its own connection")
	f.IntVar(&o.Window, "window", 8, "number of patches or messages in flight per device; a node allows at most 10")
	f.IntVar(&o.Patch, "patch", 200, "size of each twin patch in bytes")
	f.IntVar(&o.Payload, "payload", 110, "telemetry message size in bytes")
	f.IntVar(&o.Readers, "readers", 32, "number of connections that read twins")
	f.Float64Var(&o.Rate, "rate", 0, "twin patches and reads per second in the last rounds of the benchmark, which run at a fixed rate (default: half the measured throughput)")
	f.IntVar(&o.Rounds, "rounds", 2, "number of rounds per workload")
	f.DurationVar(&o.Warm, "warm", 0, "how long each round runs before the measurement starts (default 2s)")
	f.DurationVar(&o.Measured, "duration", 0, "measured time per round (default 8s)")
	return cmd
}

func newBenchMethodsCmd(a *cli.App) *cobra.Command {
	o := bench.MethodsOptions{}
	cmd := &cobra.Command{Use: "methods", Short: "Measure the round trip of direct methods"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Methods(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Connections, "devices", 1000, "number of devices, each with its own connection")
	f.IntVar(&o.Callers, "callers", 64, "number of concurrent callers")
	f.IntVar(&o.Payload, "payload", 64, "size of each request and response in bytes")
	f.IntVar(&o.Rounds, "rounds", 2, "number of rounds")
	f.DurationVar(&o.Warm, "warm", 0, "how long each round runs before the measurement starts (default 2s)")
	f.DurationVar(&o.Measured, "duration", 0, "measured time per round (default 8s)")
	return cmd
}

func newBenchRegistryCmd(a *cli.App) *cobra.Command {
	o := bench.RegistryOptions{}
	cmd := &cobra.Command{Use: "registry", Short: "Measure memory, restart time and reads with a million devices"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Registry(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 1_000_000, "number of devices, each with keys and a twin")
	f.IntVar(&o.Twin, "twin", 500, "size of each twin's tags and properties in bytes")
	f.DurationVar(&o.Settle, "settle", 0, "how long to wait before measuring memory (default 30s)")
	return cmd
}
