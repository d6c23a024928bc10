package devicecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
)

func NewQueryCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "query 'SELECT …'",
		Short: "Find devices with a SQL query over their twins and latest values",
		Args:  cobra.ExactArgs(1),
		Example: "gemello query \"SELECT deviceId, tags.site FROM devices\"\n" +
			"gemello query \"SELECT status, COUNT() AS n FROM devices GROUP BY status\"\n" +
			"gemello query \"SELECT TOP 5 deviceId FROM devices ORDER BY latest.battery\"\n" +
			"gemello query --live \"SELECT deviceId, connectionState FROM devices\"",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Find devices with a query in the Azure IoT Hub query language. The command prints one JSON object per row.\n\n" +
		"latest.FIELD is the newest value of a field in the device's messages. To query past messages, use gemello sql."
	f := cli.AddAdminFlags(a, cmd)
	page := cmd.Flags().Int("page-size", 100, "number of rows to fetch per request, from 1 to 1000")
	explain := cmd.Flags().Bool("explain", false, "run the query, but print which indexes it used instead of the rows")
	f.AddPositionFlags(cmd)
	live := cmd.Flags().Bool("live", false, "keep running, and print a JSON event whenever a row is added to the result, changes or is removed")
	present := cmd.Flags().Bool("present", false, "add the member $present to each row, which has the time of each latest value, and says if it is unfit or stale")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cli.Typed("query", args[0]); err != nil {
			return err
		}
		if q, err := query.Parse(args[0]); err == nil && (q.Where != nil || q.OrderBy != nil) {
			f.WarnAbout("", conditions.Query, args[0])
		}
		if *live {
			return followLive(f, cmd, args[0], *present)
		}
		if *page < 1 || *page > 1000 {
			return config.Usagef("invalid value \"%d\" for --page-size; use 1 to 1000", *page)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if *explain {
				return explainQuery(ctx, f, c, args[0], *page)
			}
			return printQuery(ctx, f, c, args[0], *page, *present)
		})
	}
	return cmd
}

// doubted matches the member $present of a row that has an unfit or stale value.
var doubted = regexp.MustCompile(`"state":"|"(unfit|stale)":\d`)

// printQuery prints the rows of a query. If they are printed without the state of their latest values, it
// warns about those that are unfit or stale. It always warns if such values leave the condition undecided, because
// no row shows a device that the condition has left out.
func printQuery(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, text string, page int, present bool) error {
	var undecided query.Tally
	answered := func(h http.Header) error {
		if text := h.Get(api.HeaderUndecided); text != "" {
			return json.Unmarshal([]byte(text), &undecided)
		}
		return nil
	}

	doubtful := 0
	err := f.PrintRows(func(visit func(json.RawMessage) error) error {
		return runQuery(ctx, c, text, page, http.Header{}, answered, func(row json.RawMessage) error {
			if present {
				return visit(row)
			}
			values, states := query.CutPresent(row)
			if doubted.Match(states) {
				doubtful++
			}
			return visit(values)
		})
	})

	if undecided.IsDoubtful() {
		devices := plural.Count(int64(undecided.Unfit+undecided.Stale), "device")
		cli.PrintWrapped(f.App.Stderr, "warning: the condition reads unfit or stale values of %s, so the result may be wrong; to see them, select those values without the condition, and add --present\n", devices)
	} else if doubtful > 0 {
		cli.PrintWrapped(f.App.Stderr, "warning: the latest values in %s are unfit or stale; to see which values and their age, add --present\n", plural.Count(doubtful, "row"))
	}
	return err
}

// runQuery visits all rows, page by page. The header goes with each request, and
// what they were answered with goes to answered, unless that is nil.
func runQuery(ctx context.Context, c *cli.AdminClient, text string, page int, header http.Header, answered func(http.Header) error, visit func(json.RawMessage) error) error {
	body, err := json.Marshal(map[string]any{"query": text, "present": true})
	if err != nil {
		return err
	}
	header.Set("x-ms-max-item-count", strconv.Itoa(page))
	for {
		rows, got, err := queryPage(ctx, c, header, body)
		if err != nil {
			return err
		}
		if answered != nil {
			if err := answered(got); err != nil {
				return err
			}
		}
		for _, row := range rows {
			if err := visit(row); err != nil {
				return err
			}
		}
		next := got.Get("x-ms-continuation")
		if next == "" {
			return nil
		}
		header.Set("x-ms-continuation", next)
	}
}

func queryPage(ctx context.Context, c *cli.AdminClient, header http.Header, body []byte) (rows []json.RawMessage, answered http.Header, err error) {
	ctx, cancel := context.WithTimeout(ctx, client.Timeout)
	defer cancel()
	resp, err := c.Request(ctx, "POST", "/query", nil, header, body)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, client.MaxResponseBytes+1))
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read the query results: %w", err)
	}
	if len(b) > client.MaxResponseBytes {
		return nil, nil, fmt.Errorf("a page of query results is larger than %s; use a smaller --page-size", config.Size(client.MaxResponseBytes))
	}
	if err := json.Unmarshal(b, &rows); err != nil {
		return nil, nil, fmt.Errorf("cannot decode the query results: %w", err)
	}
	return rows, resp.Header, nil
}
