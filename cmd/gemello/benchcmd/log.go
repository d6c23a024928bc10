package benchcmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchLogCmd(a *cli.App) *cobra.Command {
	o := bench.LogOptions{}
	cmd := benchCommand(a, "log", "Measure the write and read throughput of the embedded log",
		func(ctx context.Context, out io.Writer) (err error) {
			if o.Binary, err = a.Executable(); err != nil {
				return err
			}
			return bench.Log(ctx, o, out)
		})
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the log's data (default: the system's temporary directory)")
	f.StringSliceVar(&o.Kafka, "kafka", nil, "also measure the Kafka cluster at these addresses, both with flush.messages=1 and with its own settings")
	f.StringArrayVar(&o.Peers, "peer", nil, "also measure another gemello binary, given as NAME=PATH")
	f.DurationVar(&o.SyncDelay, "sync-delay", 0, "repeat the measurement with disk syncs that take at least this long")
	f.IntVar(&o.Payload, "payload", 150, "record size in bytes")
	f.Int32Var(&o.Partitions, "partitions", 8, "number of partitions per topic")
	f.IntSliceVar(&o.Producers, "producers", nil, "producer counts to measure, one after another (default 1, 8)")
	f.IntSliceVar(&o.Consumers, "consumers", nil, "consumer counts to measure, one after another (default 1, 8)")
	f.DurationVar(&o.Linger, "linger", 0, "how long a producer waits to fill a batch (default 5ms)")
	f.Int32Var(&o.BatchBytes, "batch-bytes", 0, "maximum batch size in bytes (default 16384)")
	f.Int64Var(&o.Records, "records", 2_000_000, "number of records to consume")
	f.IntVar(&o.Rounds, "rounds", 3, "number of rounds for each log implementation that is measured")
	f.DurationVar(&o.Warm, "warm", 0, "how long each round runs before the measurement starts (default 1s)")
	f.DurationVar(&o.Measured, "duration", 0, "measured time per round (default 5s)")
	return cmd
}

func newBenchLogSizeCmd(a *cli.App) *cobra.Command {
	o := bench.LogSizeOptions{}
	sizes, extrapolate := []string{"2GiB", "10GiB"}, config.Size(100<<30)
	cmd := benchCommand(a, "logsize", "Measure the memory, restart time and write speed of a large log",
		func(ctx context.Context, out io.Writer) (err error) {
			if o.Binary, err = a.Executable(); err != nil {
				return err
			}
			for _, text := range sizes {
				var s config.Size
				if err := s.UnmarshalText([]byte(text)); err != nil {
					return &config.Error{Key: "--sizes", Value: text, Allowed: err.Error()}
				}
				if n := len(o.Sizes); s <= 0 || n > 0 && int64(s) <= o.Sizes[n-1] {
					return &config.Error{Key: "--sizes", Value: text, Allowed: "positive sizes in increasing order"}
				}
				o.Sizes = append(o.Sizes, int64(s))
			}
			o.Extrapolate = int64(extrapolate)
			return bench.LogSize(ctx, o, out)
		})
	f := cmd.Flags()
	f.StringVar(&o.Dir, "dir", "", "directory for the log's data (default: the system's temporary directory)")
	f.StringSliceVar(&sizes, "sizes", sizes, "log sizes at which to measure")
	f.TextVar(&extrapolate, "extrapolate", extrapolate, "log size to extrapolate to from the last two measurements")
	f.IntVar(&o.Payload, "payload", 150, "record size in bytes")
	f.Int32Var(&o.Partitions, "partitions", 8, "number of partitions in the topic")
	f.DurationVar(&o.Settle, "settle", 0, "how long to wait before measuring memory (default 10s)")
	f.StringArrayVar(&o.LogArgs, "log-arg", nil, "extra argument for \"gemello log\", such as --log-arg=--sync-delay=5ms; can be repeated")
	return cmd
}
