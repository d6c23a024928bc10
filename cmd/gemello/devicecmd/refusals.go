package devicecmd

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func NewRefusalsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "refusals [ID]", Short: "Show why a node rejected or disconnected devices", Args: cobra.MaximumNArgs(1),
		Example:     "gemello refusals sensor-1",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Show why a node rejected or disconnected devices, newest first, and how to fix each problem. The list " +
		"includes failed sign-ins, failed registrations, and MQTT mistakes such as publishing to an unknown topic. Specify " +
		"a device ID or a registration ID to see only that device. An entry is marked as resolved if the hub has admitted the device since.\n\n" +
		"With mqtt.broker, the list also has the topics that a connected device or user was not allowed to use, each with the command that adds a rule. " +
		"The count of such an entry grows by at most one per second, after the first 16.\n\n" +
		"Each node keeps its own list, and clears it when it restarts."
	f := cli.AddAdminFlags(a, cmd)
	limit := cmd.Flags().Int("limit", 20, "maximum number of entries to print; a node keeps the latest 1000")
	cmd.ValidArgsFunction = a.Complete(cli.ListedDevices)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if *limit < 1 {
			return config.Usagef("invalid value %d for --limit; use 1 or more", *limit)
		}
		q := url.Values{"limit": {strconv.Itoa(*limit)}}
		if len(args) > 0 {
			q.Set("device", args[0])
		}

		var list struct{ Refusals []api.RefusedSignIn }
		call := cli.Call{
			Method:  http.MethodGet,
			Path:    "/refusals",
			Query:   q,
			Into:    &list,
			Subject: "the list of rejected and disconnected devices",
		}
		return f.CallAndPrint(call, func() error {
			if len(list.Refusals) == 0 {
				_, err := fmt.Fprintln(a.Stdout, "this node has no rejected connections to show")
				return err
			}

			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "LAST SEEN\tCOUNT\tDEVICE\tLISTENER\tADDRESS\tREASON")
			for _, r := range list.Refusals {
				if r.Resolved {
					r.Reason = "(resolved) " + r.Reason
				} else if r.Denied != "" {
					r.Reason = "(stayed connected) " + r.Reason
				}
				w.Printf("%s\t%d\t%s\t%s\t%s\t%s\n", r.Time.Format(time.RFC3339), r.Count, cmp.Or(r.Device, "-"), r.Listener, r.Address, config.OneLine(r.Reason))
			}
			return w.Flush()
		})
	}
	return cmd
}
