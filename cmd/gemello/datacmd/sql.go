package datacmd

import (
	"cmp"
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/textfile"
)

func newSQLCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sql ['SELECT …']",
		Short: "Run a SQL query over past messages or over a topic",
		Long: "Run a SQL query over the messages of devices or the records of topics that arrived in a range of time. " +
			"The query is written in the SQL of pipelines. It can also have GROUP BY without a window, ORDER BY, LIMIT, subqueries, joins and window functions. " +
			"$twin is the twin as it is now. In double quotes, write \\$time and \\$twin, so that the shell leaves them alone.\n\n" +
			"Give the query as an argument, in a file with --file, or on standard input with --file -. Press Ctrl-C to stop the query on the node. " +
			"The node stops a query at the time limit in its setting history.query_timeout, which is 10 minutes by default.\n\n" +
			"With --by measured, the range, the order of the rows and the windows go by the time of measurement, which is the column $time.\n\n" +
			"A topic with the rows of windows is read as a table: only the newest version of each row counts. A row stands for the period from $start to $end, " +
			"and the range has the rows that end after --from, and at or before --to. " +
			"To select those rows by when they were written, use --by arrival.\n\n" +
			"Without --from, the range is one day, or longer if WHERE compares EventEnqueuedUtcTime or $time with a constant. " +
			"The command prints the range to standard error, with a warning if the history does not cover all of it.\n\n" +
			"With --dialect postgres, the query means what it means on the PostgreSQL port, which need not be open. It goes by the time of measurement, " +
			"and reads all of the history unless WHERE, --from or --to limits the range.",
		Args: cobra.MaximumNArgs(1),
		Example: "gemello sql \"SELECT COUNT(*) AS messages FROM devices\" --from 1h\n" +
			"gemello sql --dialect postgres \"SELECT max(time)::date FROM devices\"\n" +
			"gemello sql --file hottest.sql --from 7d --output hottest.parquet\n" +
			"gemello sql \"SELECT * FROM devices\" --payload protobuf --proto plug.proto",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	p := addPastFlags(cmd, "table, json, jsonl, csv or parquet (default: the extension of --output, or table)")
	file := cmd.Flags().StringP("file", "f", "", "file that contains the query; - is standard input")
	limit := cmd.Flags().Int64("limit", 0, "print at most this many rows; 0 prints all rows")
	timeout := cmd.Flags().String("timeout", "", "time limit of the query, such as 30s, if it is to be shorter than the node's limit")
	allVersions := cmd.Flags().Bool("all-versions", false, "read every record of a topic by its arrival time, including the rows that were replaced or withdrawn")
	dialect := cmd.Flags().String("dialect", "gemello", "dialect of the query: gemello, or postgres for that of the PostgreSQL port")
	zone := cmd.Flags().String("zone", "", "time zone of a query with --dialect postgres, such as Europe/Rome (default: UTC)")
	payloadSettings := addPayloadFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *limit < 0 {
			return config.Usagef("invalid value \"%d\" for --limit; use a positive number, or 0 for all rows", *limit)
		}
		if d, err := duration.Parse(*timeout); *timeout != "" && (err != nil || d == 0) {
			return config.Usagef("invalid value %s for --timeout; use a positive duration such as 30s or 5m", config.QuoteValue(*timeout))
		}
		if err := p.CheckRange(time.Now()); err != nil {
			return err
		}
		postgres, err := pastsql.ParseDialect(*dialect)
		if err != nil {
			return config.Usagef("--dialect: %v", err)
		}
		if *zone != "" && !postgres {
			return config.Usagef("--zone needs --dialect postgres; in the default dialect, write AT TIME ZONE in the query")
		}
		format, err := sqlFormat(p, f.JSON)
		if err != nil {
			return err
		}
		d := cli.Download{Method: "POST", Path: "/sql", Format: format, Output: p.Output, Name: "result", Describe: func(n int64) string { return plural.Count(n, "row") }}
		d.Report = func(summary []byte) { printRange(a, summary) }
		if err := d.Check(a); err != nil {
			return err
		}
		query, err := readQuery(a, args, *file)
		if err != nil {
			return err
		}
		if format == cli.FormatTable {
			format = "jsonl"
		}
		body := map[string]any{"query": query, "from": p.From, "to": p.To, "format": format, "limit": *limit, "skipDamaged": p.SkipDamaged, "timeout": *timeout}
		if cmd.Flags().Changed("by") {
			body["by"] = p.By
		}
		if *allVersions {
			body["allVersions"] = true
		}
		if postgres {
			body["dialect"], body["timeZone"] = *dialect, *zone
		}
		if err := payloadSettings(body); err != nil {
			return err
		}
		if d.Body, err = json.Marshal(body); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return f.Save(ctx, c, &d) })
	}
	return cmd
}

// printRange prints the range in a query's summary, because the rows do not show what they leave out.
func printRange(a *cli.App, summary []byte) {
	var r struct {
		From, To time.Time
		By       string
		ByWindow bool
		SoFar    *struct{}
	}
	if json.Unmarshal(summary, &r) != nil || (r.From.UnixMilli() == 0 && r.To.Format(time.RFC3339Nano) == pastsql.EndOfTime) {
		return
	}
	from := "the start"
	if r.From.UnixMilli() > 0 {
		from = r.From.Format(time.RFC3339Nano)
	}
	what := "records that arrived"
	if r.By == pastsql.ByMeasured {
		what = "readings that were measured"
	}
	if r.ByWindow {
		what = "windows that ended, and other " + what + ","
	}
	to := r.To.Format(time.RFC3339Nano)
	if r.SoFar != nil {
		to += ", and open windows so far"
	}
	cli.PrintWrapped(a.Stderr, "range: %s from %s to %s\n", what, from, to)
}

// sqlFormat returns the format of a query's result. With --output, --json applies to the line that
// reports the file.
func sqlFormat(p *cli.PastFlags, asJSON bool) (string, error) {
	fallback := cli.FormatTable
	switch extension := strings.TrimPrefix(filepath.Ext(p.Output), "."); {
	case p.Output == "-" && asJSON:
		fallback = "json"
	case p.Output == "-" || strings.EqualFold(extension, "txt"):
	case extension == "" || strings.EqualFold(extension, "ndjson"):
		fallback = "jsonl"
	default:
		fallback = extension
	}
	format := strings.ToLower(cmp.Or(p.Format, fallback))
	switch {
	case !slices.Contains([]string{cli.FormatTable, "json", "jsonl", "csv", "parquet"}, format):
		return "", config.Usagef("unknown format %s; use table, json, jsonl, csv or parquet with --format", config.QuoteValue(format))
	case p.Output == "-" && asJSON && !strings.HasPrefix(format, "json"):
		return "", config.Usagef("--json cannot be combined with --format %s; use only one of them", format)
	}
	return format, nil
}

// readQuery returns the query from the argument or from the file. The argument - is standard input.
func readQuery(a *cli.App, args []string, file string) (query string, err error) {
	switch {
	case len(args) == 1 && file != "":
		return "", config.Usagef("sql: give the query either as an argument or with --file, not both")
	case len(args) == 1 && args[0] != "-":
		query, err = args[0], cli.Typed("sql", args[0])
	case len(args) == 1 || file != "":
		_, text, err := a.ReadText(cmp.Or(file, "-"), textfile.SQLComments)
		if err != nil {
			return "", config.Usagef("sql: cannot read the query: %v", err)
		}
		query = string(text)
	}
	if err == nil && strings.TrimSpace(query) == "" {
		err = config.Usagef(`sql: the query is missing; give it as an argument, such as "SELECT COUNT(*) AS n FROM devices", or with --file`)
	}
	return query, err
}
