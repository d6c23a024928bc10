package main

import (
	"context"
	"encoding/json"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
)

func newTwinLogCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "log ID", Short: "Print the change history of a device and its twin as JSON lines", Args: cobra.ExactArgs(1)}
	f := addAdminFlags(a, cmd)
	from := cmd.Flags().String("from", "", "show changes from this time on, such as 2026-01-02T03:04:05Z")
	to := cmd.Flags().String("to", "", "show changes up to this time")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			c = c.patient()
			defer c.Close()
			_, err := c.lines(ctx, twinPath(args[0])+"/history", times(*from, *to), a.stdout)
			return err
		})
	}
	return cmd
}

func newTwinDiffCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "diff ID", Short: "Show how a twin changed between two points in time", Args: cobra.ExactArgs(1)}
	f := addAdminFlags(a, cmd)
	from := cmd.Flags().String("from", "", "compare the twin as it was at this time, such as 2026-01-02T03:04:05Z")
	to := cmd.Flags().String("to", "", "compare with the twin as it was at this later time (default: now)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *from == "" {
			return config.Usagef("twin diff: --from is required; use a time such as 2026-01-02T03:04:05Z")
		}
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var out json.RawMessage
			if err := c.Call(ctx, "GET", twinPath(args[0])+"/diff", times(*from, *to), nil, nil, &out); err != nil {
				return err
			}
			return f.printRaw(out)
		})
	}
	return cmd
}

func times(from, to string) url.Values {
	q := url.Values{}
	if from != "" {
		q.Set("from", from)
	}
	if to != "" {
		q.Set("to", to)
	}
	return q
}
