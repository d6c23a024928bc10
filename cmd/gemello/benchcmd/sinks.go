package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchSinksCmd(a *cli.App) *cobra.Command {
	o := bench.SinksOptions{}
	cmd := &cobra.Command{
		Use:   "sinks",
		Short: "Measure how fast sinks deliver a backlog of rows",
		Long: "Fill a topic with rows, deliver them to PostgreSQL with a sink, and load the same rows with psql's \\copy for comparison. " +
			"Copy the rows to another log with a Kafka sink in each format, and compare that with the PostgreSQL sink. " +
			"Then write the rows to Parquet files with a sink, and compare that with gemello topic export --format jsonl. " +
			"The results include the node's peak memory for each size of backlog. The benchmark starts its own PostgreSQL server, " +
			"so PostgreSQL must be installed.",
	}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Sinks(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntSliceVar(&o.Rows, "rows", []int{1_000_000, 4_000_000}, "sizes of the backlog, in rows")
	f.Int32Var(&o.Partitions, "partitions", 4, "number of partitions of the topic")
	f.StringSliceVar(&o.Kafka, "to-kafka", nil, "brokers that the Kafka sink writes temporary topics to (default: a new gemello log process)")
	f.StringVar(&o.Registry, "registry", "", "URL of a Schema Registry; without it, the Kafka sink is not measured with the format avro")
	return cmd
}
