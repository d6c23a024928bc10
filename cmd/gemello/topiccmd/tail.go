package topiccmd

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
)

func NewTailCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tail [TOPIC]",
		Short: "Print device messages or the records of a topic",
		Long: "Print the records of a topic as they arrive, one JSON object per line. The default topic is the hub's " +
			"built-in endpoint, which receives device messages and hub events. On an edge gateway, the default is the " +
			"messages that its devices and modules have recently sent.\n\n" +
			"Use --telemetry to hide hub events, and --values to print only the payloads. --values prints a text payload " +
			"as text and a binary payload as base64; add --json to get both as JSON strings.\n\n" +
			"If records are skipped, for example because of --rate, a line such as {\"skipped\":12} reports how many.",
		Args: cobra.MaximumNArgs(1),
		Example: "gemello tail\ngemello tail --from start --telemetry --values\ngemello tail recent --from start --limit 10\n" +
			"gemello tail --last 20 --where \"temperature > 30\"\ngemello tail orders --format avro --registry https://registry.example.com",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	span := addTailRangeFlags(cmd)
	limit := cmd.Flags().Int("limit", 0, "stop after this many records (default: no limit)")
	values := cmd.Flags().Bool("values", false, "print only the payload of each record")
	which, decoding := addRecordFlags(cmd), addTailPayloadFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *limit < 0 {
			return config.Usagef("invalid value \"%d\" for --limit; use a positive number, or 0 for no limit", *limit)
		}
		records, err := which()
		if err == nil {
			err = decoding(records)
		}
		if err != nil {
			return err
		}
		options := cli.TailOptions{Limit: *limit, Records: records}
		if err := span(&options); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			topic, err := topicOf(ctx, c, args, records)
			if err != nil {
				return err
			}
			if err := introduceRegistry(ctx, c, records.Get("registry")); err != nil {
				return err
			}
			if !records.Has("format") && !records.Has("registry") { // the warnings are about the fields of JSON
				f.WarnAboutFilter(ctx, c, topic, records.Get("where"))
			}
			n := 0
			err = c.Tail(ctx, topic, options, func(line []byte) error {
				if !isSkipped(line) {
					n++
				}
				if err := printRecord(f, line, *values); err != nil {
					return err
				}
				if *limit > 0 && n >= *limit {
					return cli.ErrTailDone
				}
				return nil
			})
			if errors.Is(err, context.Canceled) {
				return nil // interrupted, which is how tail ends
			}
			return err
		})
	}
	return cmd
}

// isSkipped reports whether a line counts skipped records and is not a record itself.
func isSkipped(line []byte) bool { return bytes.HasPrefix(line, []byte(`{"skipped":`)) }

// topicOf returns the topic that a command line names, else that of the devices' messages. An edge
// gateway does not copy messages to its built-in endpoint, so there topicOf returns the device log and
// restricts the request to telemetry.
func topicOf(ctx context.Context, c *cli.AdminClient, args []string, request url.Values) (string, error) {
	if len(args) > 0 {
		return args[0], nil
	}
	var s api.Status
	if err := c.Call(ctx, http.MethodGet, "/status", nil, nil, nil, &s); err != nil {
		return "", err
	}
	if s.Edge {
		request.Set("telemetry", "true")
		return eventlog.HubTopic(s.Hub, eventlog.TopicDeviceLog), nil
	}
	return eventlog.HubTopic(s.Hub, eventlog.TopicEvents), nil
}
