package devicecmd

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func newDeviceWithdrawCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "withdraw ID FIELD", Short: "Withdraw a value that was set, before the device gets it", Args: cobra.ExactArgs(2),
		Long: "Remove the field's queued message, or give its desired property the earlier value again. " +
			"The command fails if the message has been delivered. gemello device show lists the wanted values.",
		Example: "gemello device withdraw hall target",
	}
	f := cli.AddAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var out typeapi.Withdrawn
		path := cli.DevicePath(args[0]) + "/fields/" + url.PathEscape(args[1])
		call := cli.Call{Method: http.MethodDelete, Path: path, Query: cli.ModuleParameter(*module), Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			for _, warning := range out.Warnings {
				fmt.Fprintln(a.Stderr, "warning:", config.OneLine(warning))
			}
			fmt.Fprintln(a.Stdout, printable.Text(fmt.Sprintf("withdrew %s=%s", out.Name, out.Value)))
			return nil
		})
	}
	return cmd
}

// printWanted writes a table of the values that a device has not reported yet, or nothing if there are none.
func printWanted(out io.Writer, now time.Time, fields []typeapi.Writable) error {
	w, heading := cli.NewTable(out), "\nWANTED\tAGE\tVALUE\tBY\tSTATE\n"
	for _, f := range fields {
		if f.Wanted == nil {
			continue
		}
		state := f.Wanted.State + cli.UnlessEmpty(": %s", f.Wanted.Reason)
		if f.Wanted.State == typeapi.Sent {
			state += ", but not reported yet"
		} else if !f.Wanted.Expires.IsZero() {
			state += ", expires in " + shortAge(f.Wanted.Expires.Sub(now))
		}
		w.Printf(heading+"%s\t%s\t%s\t%s\t%s\n", f.Name, shortAge(now.Sub(f.Wanted.Time)), string(f.Wanted.Value), f.Wanted.By, state)
		heading = ""
	}
	return w.Flush()
}
