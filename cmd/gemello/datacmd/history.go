package datacmd

import (
	"context"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/plural"
)

func addPastFlags(cmd *cobra.Command, formats string) *cli.PastFlags {
	p, fs := cli.AddRangeFlags(cmd), cmd.Flags()
	fs.Lookup("from").Usage = "start at this time" + cli.TimeUsage + " (default: one day before --to)"
	fs.Lookup("to").Usage = "end before this time, in the same forms as --from (default: now)"
	fs.StringVar(&p.By, "by", pastsql.ByArrival, "the time that selects and orders the readings: arrival, or measured for the time of measurement")
	fs.StringVar(&p.Format, "format", "", formats)
	fs.StringVarP(&p.Output, "output", "o", "-", "new file to write; - is standard output")
	fs.BoolVar(&p.SkipDamaged, "skip-damaged", false, "skip missing and damaged history files with a warning, instead of failing")
	return p
}

func newHistoryCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "history DEVICE",
		Short: "Print the past messages of a device",
		Long: "Print the messages that a device and its modules have sent, oldest first. The messages of a deleted device stay readable.\n\n" +
			"Each line is a JSON object with the arrival time and the body. A body that is not JSON is a string, and the member encoding " +
			"then says whether the string is text or base64. CSV and Parquet have a column for each field of the body.\n\n" +
			"If the device has a type, a line also has the member readings, and CSV and Parquet have a row for each reading. " +
			"With --by measured, the range and the order go by the time of measurement, so readings that were uploaded late are in their place.\n\n" +
			"If the history does not cover the whole range, the command prints a warning to standard error. " +
			"To see how far back the history goes, run gemello status.",
		Args: cobra.ExactArgs(1),
		Example: "gemello history sensor-1 --from 7d\n" +
			"gemello history sensor-1 --from 2026-01-02 --to 2026-01-03 --output day.csv",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	p := addPastFlags(cmd, "jsonl, csv or parquet (default: the extension of --output, or jsonl)")
	module := cmd.Flags().String("module", "", "print only the messages of this module")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := (device.Ref{Device: args[0], Module: *module}).Valid(); err != nil {
			return config.Usagef("history: %v", err)
		}
		if err := p.CheckRange(time.Now()); err != nil {
			return err
		}
		format, err := cli.FileFormat(p.Format, p.Output)
		if err != nil {
			return err
		}
		d := cli.Download{
			Method: "GET", Path: "/devices/" + url.PathEscape(args[0]) + "/history", Query: url.Values{},
			Format: format, Output: p.Output, Name: args[0], Describe: func(n int64) string { return plural.Count(n, "message") + " of device " + args[0] },
		}
		for name, value := range map[string]string{"format": format, "from": p.From, "to": p.To, "by": p.By, "module": *module} {
			if value != "" {
				d.Query.Set(name, value)
			}
		}
		if p.SkipDamaged {
			d.Query.Set("skipDamaged", "true")
		}
		if err := d.Check(a); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return f.Save(ctx, c, &d) })
	}
	return cmd
}
