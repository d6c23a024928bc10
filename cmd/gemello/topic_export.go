package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/sinks/encode"
)

type topicExportFlags struct{ format, from, to, where, device, output string }

func newTopicExportCmd(a *app) *cobra.Command {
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
		Annotations: readOnly(),
	}
	f := addAdminFlags(a, cmd)
	var e topicExportFlags
	fs := cmd.Flags()
	fs.StringVar(&e.format, "format", "", "csv, parquet or jsonl (default: the extension of --output, or jsonl)")
	fs.StringVar(&e.from, "from", "", "start at this time"+timeUsage)
	fs.StringVar(&e.to, "to", "", "end before this time, in the same forms as --from")
	fs.StringVar(&e.device, "device", "", "export only the messages of this device; TOPIC must be devices")
	fs.StringVar(&e.where, "where", "", "export only the rows that match this condition, written like the WHERE clause of a query")
	fs.StringVarP(&e.output, "output", "o", "-", "new file to write; - is standard output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		query, err := e.query(time.Now())
		if err != nil {
			return err
		}
		stdout, terminal := a.dataOutput()
		if e.output == "-" && query.Get("format") == string(encode.Parquet) && terminal {
			return config.Usagef("Parquet is a binary format; write it to a file with --output %s.parquet", args[0])
		}
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			f.warnAboutFilter(ctx, c, args[0], e.where)
			var rows int64
			download := func(w io.Writer) (err error) {
				rows, err = c.exportTopic(ctx, args[0], query, w, a.progress.bar)
				return err
			}
			if e.output == "-" {
				return download(stdout)
			}
			if err := datadir.WriteNewFile("topic export", e.output, download); err != nil {
				return err
			}
			if f.json {
				return f.printJSON(map[string]any{"file": e.output, "rows": rows})
			}
			_, err := fmt.Fprintf(a.stdout, "%s: %d rows of topic %s\n", e.output, rows, args[0])
			return err
		})
	}
	return cmd
}

// query returns the parameters of the admin call.
func (e *topicExportFlags) query(now time.Time) (url.Values, error) {
	name := e.format
	if name == "" {
		switch name = strings.TrimPrefix(filepath.Ext(e.output), "."); name {
		case "", "json", "ndjson":
			name = string(encode.JSONL)
		}
	}
	format, err := encode.ParseFormat(strings.ToLower(name))
	if err != nil {
		return nil, config.Usagef("%v with --format", err)
	}
	q, err := timeRange(e.from, e.to, now)
	if err != nil {
		return nil, err
	}
	for name, value := range map[string]string{"format": string(format), "where": e.where, "device": e.device} {
		if value != "" {
			q.Set(name, value)
		}
	}
	return q, nil
}

// exportTopic copies an export from the node to w, and returns the number of its rows.
func (c *adminClient) exportTopic(ctx context.Context, topic string, query url.Values, w io.Writer, progress func(done float64)) (int64, error) {
	c = c.patient()
	defer c.Close()
	resp, err := c.Request(ctx, "GET", "/topics/"+url.PathEscape(topic)+"/export", query, http.Header{"Accept": {export.FramesType}}, nil)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	status, err := export.ReadFrames(resp.Body, w, progress)
	return status.Rows, err
}
