package datacmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
)

// NewHistoryCmds returns the command that prints a device's history, with the subcommands that change it.
func NewHistoryCmds(a *cli.App) *cobra.Command {
	cmd := newHistoryCmd(a)
	cmd.AddCommand(newHistoryImportCmd(a), newHistoryImportsCmd(a), newHistoryDeleteCmd(a))
	cmd.AddCommand(newHistoryVoidCmd(a), newHistoryCorrectCmd(a), newHistoryCorrectionsCmd(a))
	return cmd
}

// AllowDeviceNamedLikeCommand makes "gemello history import" and "gemello history delete" print the history
// of the device with that ID, as they did before those subcommands existed. Each subcommand needs an
// argument, so a command line that is valid for their parent cannot mean them. The exceptions, such as "gemello history
// imports", run unless there is such a device. "gemello history restore" is the remedy for a history that cannot be
// read, so it runs unless a flag is meant for the parent.
func AllowDeviceNamedLikeCommand(a *cli.App, root *cobra.Command, args []string) {
	sub, rest, err := root.Find(args)
	if err != nil || !sub.HasParent() || cli.CommandName(sub.Parent()) != "history" || slices.Contains(rest, "-h") || slices.Contains(rest, "--help") {
		return
	}
	trial := newHistoryCmd(a).Flags()
	if trial.Parse(rest) != nil || trial.NArg() > 0 {
		return
	}

	hasParentFlag := false
	trial.Visit(func(f *pflag.Flag) { hasParentFlag = hasParentFlag || sub.Flags().Lookup(f.Name) == nil })
	if sub.Name() == "restore" && !hasParentFlag {
		return
	}

	parent, usage := sub.Parent(), sub.CommandPath()+strings.TrimPrefix(sub.Use, sub.Name())
	parent.RemoveCommand(sub)
	show := parent.RunE
	parent.RunE = func(cmd *cobra.Command, args []string) error {
		err := show(cmd, args)

		// A damaged file keeps the hub from telling whether there is such a device.
		findsNoDevice := client.StatusOf(err) == http.StatusNotFound || client.StatusOf(err) >= http.StatusInternalServerError
		if findsNoDevice && sub.ValidateArgs(nil) == nil && sub.ParseFlags(rest) == nil {
			sub.SetContext(cmd.Context()) // cobra gives a context only to the command that it runs
			return sub.RunE(cmd, nil)
		}
		if client.StatusOf(err) == http.StatusNotFound { // more likely, the argument was forgotten
			return config.Usagef("the argument is missing (usage: %s), and no device with the ID %s has messages in the range", usage, args[0])
		}
		return err
	}
}

func newHistoryDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete DEVICE", Short: "Delete the past messages and the latest values of a device", Args: cobra.ExactArgs(1),
		Long: "Hide the past messages of a device and its modules from all queries and dashboards, including imported readings, and delete " +
			"their latest values, their corrections and the periods of their tags. This takes effect at once, and cannot be undone. The hub then replaces the history files that have the " +
			"messages, normally within two hours.\n\n" +
			"The device itself and its later messages are kept. The command also works for a device that has been deleted.\n\n" +
			"The messages stay in the log until its retention ends, where gemello tail and the readers of topics can still see them. " +
			"Earlier backups, sinks and the results of pipelines do not change. To compute results without the device, run gemello pipeline repair with --force.",
		Example: "gemello history delete sensor-1",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := device.ValidID(args[0]); err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}

		var out editapi.Deleted
		call := cli.Call{Method: http.MethodDelete, Path: cli.DevicePath(args[0]) + "/history", Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			fmt.Fprintf(a.Stdout, "deleted the history and the latest values of %s up to %s\n", args[0], out.Through.Format(time.RFC3339))
			if !out.Registered && !out.HadMessages {
				fmt.Fprintf(a.Stderr, "warning: no device has the ID %s; unless you have deleted that device, check the spelling\n", args[0])
			}
			return nil
		})
	}
	return cmd
}

func newHistoryImportsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "imports", Short: "List the imports that you can undo", Args: cobra.NoArgs, Annotations: cli.ReadOnly(),
		Example: "gemello history imports",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var out editapi.List
		call := cli.Call{Method: http.MethodGet, Path: "/history/imports", Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "ID\tIMPORTED\tFILE\tADDED\tRAW\tFROM\tTO\tEXPIRES")
			for _, im := range out.Imports {
				w.Printf("%s\t%s\t%s\t%d\t%t\t%s\t%s\t%s\n", im.ID, im.Time.Format(time.RFC3339), im.Name, im.Added, im.Raw,
					im.From.Format(time.DateOnly), im.To.Format(time.DateOnly), im.Expires.Format(time.DateOnly))
			}
			return w.Flush()
		})
	}
	cmd.AddCommand(newUndoImportCmd(a))
	return cmd
}

func newUndoImportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "undo ID", Short: "Remove the readings that an import has added", Args: cobra.ExactArgs(1),
		Example: "gemello history imports undo k4tqz2m7ab",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out editapi.Undone
			if err := c.Patient().Call(ctx, http.MethodDelete, "/history/imports/"+url.PathEscape(args[0]), nil, nil, nil, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(out)
			}
			a.Warn(out.Warnings...)
			fmt.Fprintf(a.Stdout, "removed %s of import %s\n", plural.Count(out.Removed, "reading"), args[0])
			return nil
		})
	}
	return cmd
}
