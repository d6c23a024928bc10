package devicecmd

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pasttime"
)

func newTwinLogCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "log ID", Short: "Print the change history of a device and its twin as JSON lines", Args: cobra.ExactArgs(1),
		Example:     "gemello twin log sensor-1 --from 2026-01-02T03:00:00Z",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	from := cmd.Flags().String("from", "", "show changes from this time on"+cli.TimeUsage)
	to := cmd.Flags().String("to", "", "show changes up to this time, in the same forms as --from")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		q, err := cli.TimeRange(*from, *to, time.Now())
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			c = c.Patient()
			defer c.Close()
			_, err := exportLines(ctx, c, twinPath(args[0])+"/history", q, a.Stdout)
			return err
		})
	}
	return cmd
}

func newTwinDiffCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "diff ID", Short: "Show how a twin changed between two points in time", Args: cobra.ExactArgs(1),
		Example: "gemello twin diff sensor-1 --from 2026-01-02T03:00:00Z \\\n" +
			"  --to 2026-01-02T04:00:00Z",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	from := cmd.Flags().String("from", "", "compare the twin as it was at this time"+cli.TimeUsage)
	to := cmd.Flags().String("to", "", "compare with the twin as it was at this later time, in the same forms as --from (default: now)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *from == "" {
			return config.Usagef("twin diff: --from is required; use %s", pasttime.Forms)
		}
		q, err := cli.TimeRange(*from, *to, time.Now())
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if *from == pasttime.Start {
				if err := setTwinStart(ctx, c, args[0], q, "from"); err != nil {
					return err
				}
			}
			var out json.RawMessage
			if err := c.Call(ctx, "GET", twinPath(args[0])+"/diff", q, nil, nil, &out); err != nil {
				return err
			}
			return f.PrintRaw(out)
		})
	}
	return cmd
}

// setTwinStart sets a parameter to the time of the oldest retained version of a twin. For any earlier
// time, the node would answer that the device did not exist or that its history is gone.
func setTwinStart(ctx context.Context, c *cli.AdminClient, id string, q url.Values, parameter string) error {
	q.Set(parameter, time.Now().UTC().Format(time.RFC3339Nano)) // if no change is retained
	err := c.Follow(ctx, twinPath(id)+"/history", nil, func(line []byte) error {
		var step struct {
			Time    string
			Version int64
		}
		if err := json.Unmarshal(line, &step); err != nil || step.Version == 0 {
			return err
		}
		q.Set(parameter, step.Time)
		return cli.ErrTailDone
	})
	if errors.Is(err, cli.ErrTailDone) {
		return nil
	}
	return err
}
