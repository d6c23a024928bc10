package benchcmd

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/bench/scale"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchScaleCmd(a *cli.App) *cobra.Command {
	var o scale.Options
	var binary, amqp string
	var memory config.Size
	cmd := &cobra.Command{
		Use:   "scale",
		Short: "Measure the memory, CPU time and topic growth of a large connected fleet",
		Long: "Register a fleet, connect it over shared AMQP connections, and let each device send one message per interval.\n\n" +
			"The benchmark reports memory and CPU time per device, bytes written per message, the growth of each topic, and the latency of twin updates and direct methods under that load. " +
			"It fails if a device or an acknowledged twin update is lost, or if the hub shows a wrong connection state.\n\n" +
			"The benchmark starts a temporary hub, unless --data or --admin selects a running node. " +
			"A running hub keeps the benchmark's devices, whose IDs start with \"bench-scale-\", and its live heap and written bytes are not measured.",
		Example: "gemello bench scale --devices 1000000\n" +
			"gemello bench scale --devices 300000 --nodes 3 --kill\n" +
			"gemello bench scale --devices 0 --partitions 256 --pipeline --separate-log",
	}
	running := &cli.AdminFlags{App: a, Cmd: cmd}
	onNodes(a, cmd, &o.NodesOptions, func(ctx context.Context) (err error) {
		o.Binary, o.Memory = cmp.Or(binary, o.Binary), int64(memory)
		if err := o.Validate(); err != nil {
			return config.Usagef("bench scale: %v", err)
		}
		if running.Data != "" || running.Admin != "" {
			if err := scaleTarget(running, amqp, &o); err != nil {
				return err
			}
			defer o.Running.Admin.Close()
		} else if amqp != "" || running.TokenFile != "" || running.CA != "" {
			return config.Usagef("bench scale: --amqp, --token-file and --ca require --data or --admin")
		}
		return scale.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.Lookup("kafka").Usage = "addresses of Kafka brokers (default: the embedded log for one node, or a \"gemello log\" process for several)"
	f.Lookup("profile").Usage = "write CPU and heap profiles to this path, with the node and the phase appended"
	f.IntVar(&o.Devices, "devices", 100_000, "number of devices; 0 measures an idle hub")
	f.IntVar(&o.PerConnection, "per-connection", 1000, "number of devices that share an AMQP connection")
	f.IntVar(&o.MethodDevices, "method-devices", 1000, "approximate number of devices that also attach the two links for direct methods")
	f.DurationVar(&o.Interval, "interval", time.Minute, "time between two messages of a device; with 0, the devices send nothing")
	f.BoolVar(&o.Scatter, "scatter", false, "send consecutive messages on different connections, so that they do not share network packets")
	f.DurationVar(&o.Warm, "warm", time.Minute, "how long the load runs before the measurement starts")
	f.DurationVar(&o.Duration, "duration", 2*time.Minute, "how long CPU time, written bytes and topic growth are measured")
	f.DurationVar(&o.Requests, "requests", time.Minute, "how long 50 twin updates and 50 direct methods per second are timed after the measurement")
	f.IntVar(&o.Nodes, "nodes", 1, "number of nodes")
	f.IntVar(&o.Partitions, "partitions", 8, "number of partitions")
	f.TextVar(&memory, "memory", memory, "limits.total_memory of each node; 0 uses the machine's memory")
	f.BoolVar(&o.SeparateLog, "separate-log", false, "use a \"gemello log\" process even for one node, to measure the internal topics that the embedded log hides")
	f.BoolVar(&o.Pipeline, "pipeline", false, "run a pipeline with a hopping window that groups the devices by site")
	f.BoolVar(&o.Kill, "kill", false, "at the end, kill the node that owns the most partitions, and reconnect its devices to the other nodes")
	f.StringVar(&binary, "binary", "", "gemello binary to measure, such as an older build (default: this binary)")
	f.StringVar(&running.Data, "data", "", "use the node that is running on this machine with this data directory")
	f.StringVar(&running.Admin, "admin", "", "use the running node whose admin listener has this URL; requires --token-file and --amqp")
	f.StringVar(&running.TokenFile, "token-file", "", "file that contains the running node's admin token")
	f.StringVar(&running.CA, "ca", "", "PEM file with the running node's CA certificate")
	f.StringVar(&amqp, "amqp", "", "address (host:port) of the running node's listener for AMQP over TLS")
	for _, name := range []string{"nodes", "partitions", "memory", "pipeline", "kill", "separate-log", "binary", "profile", "serve-arg", "log-arg"} {
		cmd.MarkFlagsMutuallyExclusive("data", "admin", name)
	}
	return cmd
}

// scaleTarget points the benchmark at the running node that the flags select.
func scaleTarget(f *cli.AdminFlags, amqp string, o *scale.Options) error {
	c, err := f.Client()
	if err != nil {
		return err
	}
	ca := f.CA
	if c.Run != nil {
		ca = cmp.Or(ca, c.Run.CA)
		if addresses := c.Run.Listen["amqps"]; len(addresses) > 0 {
			amqp = cmp.Or(amqp, cli.Reachable(addresses[0]))
		}
		if len(o.Kafka) == 0 {
			o.Kafka = c.Run.Kafka
		}
	}
	if amqp == "" {
		return config.Usagef("bench scale: the node's AMQP address is not known; turn on listeners.amqps, and set --amqp for a remote node")
	}
	o.Running = &bench.Endpoint{Admin: c.WithoutTimeout(), AMQP: amqp}
	o.Running.TLS, err = cli.ClientTLS(ca)
	return err
}
