package datacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pasttime"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

const correctionFollows = "Queries, charts, latest values and pipelines with the setting repair follow. The stored messages stay as they are, " +
	"and gemello history corrections undo takes the correction back."

func newHistoryVoidCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "void DEVICE", Short: "Remove wrong readings of a device from queries and results", Args: cobra.ExactArgs(1),
		Long: "Void the readings that a device has measured in a range, or some of their fields. Readings that arrive later are not affected.\n\n" + correctionFollows,
		Example: "gemello history void meter-7 --from 2026-12-03T10:00Z --to 2026-12-03T11:00Z\n" +
			"gemello history void meter-7 --from -2h --to now --field energy",
	}

	f, q := addCorrectionFlags(a, cmd)
	cmd.Flags().StringVar((*string)(&q.From), "from", "", "void the readings that were measured from this time on"+cli.TimeUsage)
	cmd.Flags().StringVar((*string)(&q.To), "to", "", "end before this time, in the same forms as --from")
	cmd.Flags().StringArrayVar(&q.Fields, "field", nil, "void only this field; repeat the flag for several fields")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if q.From == "" || q.To == "" {
			return config.Usagef("%s: specify the range with --from and --to", cli.CommandName(cmd))
		}

		times := cli.PastFlags{From: string(q.From), To: string(q.To)}
		if err := times.CheckRange(time.Now()); err != nil {
			return err
		}
		return sendCorrection(cmd, f, args[0], q)
	}
	return cmd
}

func newHistoryCorrectCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "correct DEVICE FIELD=VALUE...", Short: "Give a reading of a device the right values", Args: cobra.MinimumNArgs(2),
		Long: "Set fields of the reading that a device has measured at a time. A time such as 10:15 stands for the only reading of that minute. " +
			"A value is JSON, or else text.\n\n" + correctionFollows,
		Example: "gemello history correct meter-7 --at 2026-12-03T10:15Z energy=102",
	}

	f, q := addCorrectionFlags(a, cmd)
	cmd.Flags().StringVar((*string)(&q.At), "at", "", "the time at which the reading was measured, such as 2026-01-02T03:04:05Z")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, err := pasttime.Parse(string(q.At), time.Now()); err != nil {
			return config.Usagef("%s: --at must be the time of the reading, such as 2026-01-02T03:04:05Z", cli.CommandName(cmd))
		}

		var err error
		q.Values, err = parseFieldValues(cmd, args[1:])
		if err != nil {
			return err
		}
		return sendCorrection(cmd, f, args[0], q)
	}
	return cmd
}

// parseFieldValues reads arguments of the form FIELD=VALUE. A value is JSON, or else text.
func parseFieldValues(cmd *cobra.Command, args []string) (map[string]json.RawMessage, error) {
	values := map[string]json.RawMessage{}
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		if name == "" || value == "" || values[name] != nil {
			return nil, config.Usagef("%s: cannot use %.80q; give each field once, as FIELD=VALUE", cli.CommandName(cmd), arg)
		}

		values[name] = json.RawMessage(value)
		if !json.Valid(values[name]) {
			values[name], _ = json.Marshal(value) // a string always encodes
		}
	}
	return values, nil
}

func addCorrectionFlags(a *cli.App, cmd *cobra.Command) (*cli.AdminFlags, *amend.Request) {
	q := &amend.Request{}
	cmd.Flags().StringVar(&q.Reason, "reason", "", "why the readings are wrong, for the list of corrections and the audit trail")
	cmd.Flags().String("module", "", "change only the readings of this module; with an empty value, only the device's own")
	cmd.Flags().StringArray("where", nil, "change only the readings that were sent with this value, as FIELD=VALUE; repeat the flag for several fields")
	cmd.Flags().BoolVar(&q.DryRun, "dry-run", false, "show what would change, and change nothing")
	return cli.AddAdminFlags(a, cmd), q
}

func sendCorrection(cmd *cobra.Command, f *cli.AdminFlags, deviceID string, q *amend.Request) error {
	if err := device.ValidID(deviceID); err != nil {
		return config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}

	if module := cmd.Flag("module"); module.Changed {
		q.Module = new(module.Value.String())
	}

	conditions, _ := cmd.Flags().GetStringArray("where") // addCorrectionFlags has defined the flag
	where, err := parseFieldValues(cmd, conditions)
	if err != nil {
		return err
	}
	q.Where = where

	return callCorrection(cmd, f, http.MethodPost, cli.DevicePath(deviceID)+"/history/corrections", q, func(out *amend.Result) string {
		readings := plural.Count(out.Readings, "reading") + " of " + deviceID
		if out.DryRun {
			return fmt.Sprintf("would %s %s", out.Correction.Action, readings)
		}
		return fmt.Sprintf("%sed %s, as correction %s", out.Correction.Action, readings, out.Correction.ID)
	})
}

// callCorrection makes a call that changes readings, and prints its result under a headline.
func callCorrection(cmd *cobra.Command, f *cli.AdminFlags, method, path string, body any, headline func(*amend.Result) string) error {
	return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
		var out amend.Result
		if err := c.Patient().Call(ctx, method, path, nil, nil, body, &out); err != nil {
			return err
		}
		if f.JSON {
			return f.PrintJSON(out)
		}

		lines := []string{headline(&out)}
		for _, e := range out.Examples {
			lines = append(lines, fmt.Sprintf("  %s  %s becomes %s", e.Time.Format(time.RFC3339Nano), readingText(e.Before), readingText(e.After)))
		}
		if more := out.Readings - int64(len(out.Examples)); more > 0 && len(out.Examples) > 0 {
			lines = append(lines, fmt.Sprintf("  and %d more, up to %s", more, out.Correction.To.Format(time.RFC3339Nano)))
		}

		for _, line := range append(lines, out.Notes...) {
			fmt.Fprintln(f.App.Stdout, printable.Text(line))
		}
		return nil
	})
}

func readingText(object json.RawMessage) string {
	if len(object) == 0 || string(object) == "null" {
		return "void"
	}
	return fmt.Sprintf("%.200s", object)
}

func newHistoryCorrectionsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "corrections", Short: "List the voids and corrections that you can undo", Args: cobra.NoArgs, Annotations: cli.ReadOnly(),
		Example: "gemello history corrections --device meter-7",
	}
	f := cli.AddAdminFlags(a, cmd)
	deviceID := cmd.Flags().String("device", "", "list only the corrections of this device")

	cmd.RunE = func(*cobra.Command, []string) error {
		var out amend.List
		call := cli.Call{Method: http.MethodGet, Path: "/history/corrections", Into: &out, JSON: &out}
		if *deviceID != "" {
			call.Query = url.Values{"device": {*deviceID}}
		}
		return f.CallAndPrint(call, func() error { return printCorrections(a, &out) })
	}

	cmd.AddCommand(newUndoCorrectionCmd(a))
	return cmd
}

func printCorrections(a *cli.App, list *amend.List) error {
	if list.Omitted > 0 {
		cli.PrintWrapped(a.Stderr, "%d older corrections are not listed; to see them, add --device\n", list.Omitted)
	}

	w := cli.NewTable(a.Stdout)
	fmt.Fprintln(w, "ID\tMADE\tBY\tDEVICE\tCHANGE\tREADINGS\tFROM\tTO\tREASON")

	for _, c := range list.Corrections {
		change := c.Action
		for _, name := range c.Fields {
			change += " " + name
			if value := c.Values[name]; value != nil {
				change += "=" + string(value)
			}
		}

		sender := device.Ref{Device: c.DeviceID, Module: c.Module}
		w.Printf("%s\t%s\t%s\t%s\t%s\t%d\t%s\t%s\t%s\n", c.ID, c.Time.Format(time.RFC3339), c.By, sender.String(), change, c.Readings,
			c.From.Format(time.RFC3339), c.To.Format(time.RFC3339), c.Reason)
	}
	return w.Flush()
}

func newUndoCorrectionCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "undo ID", Short: "Give readings the values back that a void or a correction has taken", Args: cobra.ExactArgs(1),
		Example: "gemello history corrections undo k4tqz2m7ab",
	}
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return callCorrection(cmd, f, http.MethodDelete, "/history/corrections/"+url.PathEscape(args[0]), nil, func(out *amend.Result) string {
			return fmt.Sprintf("undid correction %s, which had changed %s of %s", args[0], plural.Count(out.Readings, "reading"), out.Correction.DeviceID)
		})
	}
	return cmd
}
