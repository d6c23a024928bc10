package topiccmd

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

type topicExportFlags struct {
	format, from, to, where, device, output string
	newest                                  bool
}

func newTopicExportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export TOPIC",
		Short: "Write the rows of a topic as CSV, Parquet or JSON lines",
		Long: "Write the committed rows of a topic to a file or to standard output, ordered by the timestamps of their records. " +
			"Parquet has typed columns, CSV opens in Excel, and JSON lines has one row on each line.\n\n" +
			"For the telemetry of your devices, use the name devices as TOPIC, and add --device for a single device.\n\n" +
			"If the export is interrupted, the command fails, and --output leaves no file.",
		Args: cobra.ExactArgs(1),
		Example: "gemello topic export temperature --output temperature.parquet\n" +
			"gemello topic export temperature --format csv --from 24h > today.csv",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	var e topicExportFlags
	fs := cmd.Flags()
	fs.StringVar(&e.format, "format", "", "csv, parquet or jsonl (default: the extension of --output, or jsonl)")
	fs.StringVar(&e.from, "from", "", "start at this time"+cli.TimeUsage)
	fs.StringVar(&e.to, "to", "", "end before this time, in the same forms as --from")
	fs.StringVar(&e.device, "device", "", "export only the messages of this device; TOPIC must be devices")
	fs.StringVar(&e.where, "where", "", "export only the rows that match this condition, written like the WHERE clause of a query")
	fs.BoolVar(&e.newest, "newest", false, "export only the newest version of each window's row, and select the windows that end after --from, and at or before --to")
	fs.StringVarP(&e.output, "output", "o", "-", "new file to write; - is standard output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		query, err := e.query(time.Now())
		if err != nil {
			return err
		}
		d := cli.Download{
			Method: "GET", Path: "/topics/" + url.PathEscape(args[0]) + "/export", Query: query,
			Format: query.Get("format"), Output: e.output, Name: args[0], Describe: func(rows int64) string { return fmt.Sprintf("%d rows of topic %s", rows, args[0]) },
		}
		if err := d.Check(a); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			f.WarnAboutFilter(ctx, c, args[0], e.where)
			return f.Save(ctx, c, &d)
		})
	}
	return cmd
}

// query returns the parameters of the admin call.
func (e *topicExportFlags) query(now time.Time) (url.Values, error) {
	format, err := cli.FileFormat(e.format, e.output)
	if err != nil {
		return nil, err
	}
	q, err := cli.TimeRange(e.from, e.to, now)
	if err != nil {
		return nil, err
	}
	for name, value := range map[string]string{"format": format, "where": e.where, "device": e.device} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if e.newest {
		q.Set("newest", "true")
	}
	return q, nil
}
