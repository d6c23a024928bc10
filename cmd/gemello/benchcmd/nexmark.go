package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/nexmark"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchNEXMarkCmd(a *cli.App) *cobra.Command {
	o := nexmark.Options{}
	cmd := &cobra.Command{Use: "nexmark", Short: "Measure the CPU time of NEXMark's queries, and compare it and their rows with Flink SQL"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return nexmark.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.StringSliceVar(&o.Seeds, "kafka", nil, "addresses of Kafka brokers (host:port)")
	f.StringVar(&o.Flink, "flink", "", "script that runs a query on Flink, such as bench/peers/flink/run.sh (default: measure gemello alone)")
	f.Int64Var(&o.Events, "events", 10_000_000, "number of persons, auctions and bids")
	f.Int32Var(&o.Partitions, "partitions", 4, "number of partitions of each topic")
	f.StringVar(&o.Topic, "topic", "", "topic for the events, which later runs reuse (default: a name with the number of events)")
	f.IntSliceVar(&o.Queries, "queries", nexmark.Queries, "numbers of the queries to run")
	cmd.MarkFlagsOneRequired("kafka")
	f.StringVar(&o.Baseline, "baseline", "", "another gemello binary whose CPU time and rows to compare with")
	cmd.MarkFlagsMutuallyExclusive("flink", "baseline")
	return cmd
}
