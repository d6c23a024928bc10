package devicecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pasttime"
	"github.com/gemello/gemello/internal/printable"
)

// dateFlags give the tags of a patch their period.
type dateFlags struct{ since, until string }

func addDateFlags(cmd *cobra.Command) *dateFlags {
	d := &dateFlags{}
	cmd.Flags().StringVar(&d.since, "since", "", "make the tags hold from this time on, and print their periods"+cli.TimeUsage)
	cmd.Flags().StringVar(&d.until, "until", "", "with --since, change only the periods before this time, and keep the present tags")
	return d
}

// backdating returns the request for a patch with dates, or nil for a patch without.
func (d *dateFlags) backdating(cmd *cobra.Command, patch json.RawMessage) (*amend.Backdating, error) {
	if !cmd.Flags().Changed("since") && !cmd.Flags().Changed("until") {
		return nil, nil
	}

	if !cmd.Flags().Changed("since") {
		return nil, config.Usagef("twin patch: --until needs --since; for all earlier times, add --since start")
	}

	for _, flag := range [...]struct{ name, text string }{{"since", d.since}, {"until", d.until}} {
		isOptional := flag.name == "until" && !cmd.Flags().Changed("until")
		if _, err := pasttime.Parse(flag.text, time.Now()); err != nil && !isOptional {
			return nil, config.Usagef("twin patch: --%s must be %v", flag.name, err)
		}
	}

	var parts struct{ Tags, Properties json.RawMessage }
	if json.Unmarshal(patch, &parts) != nil || parts.Tags == nil || parts.Properties != nil {
		return nil, config.Usagef("twin patch: only tags can have a date; use --tags, and patch desired properties separately")
	}
	return &amend.Backdating{Tags: parts.Tags, Since: pastsql.TimeText(d.since), Until: pastsql.TimeText(d.until)}, nil
}

func backdate(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, ref device.Ref, header http.Header, q *amend.Backdating) error {
	var out amend.Periods
	if err := c.Call(ctx, http.MethodPatch, twinPath(ref.Device)+"/periods", moduleQuery(ref.Module), header, q, &out); err != nil {
		return err
	}

	if f.JSON {
		return f.PrintJSON(out)
	}
	return printPeriods(f.App, &out)
}

func moduleQuery(module string) url.Values {
	if module == "" {
		return nil
	}
	return url.Values{"module": {module}}
}

func newTwinPeriodsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "periods ID", Short: "List the values that a twin's tags have had, with their dates", Args: cobra.ExactArgs(1),
		Long:    "List the periods of each tag. Queries read them as $tags. To correct a period, run gemello twin patch with --since.",
		Example: "gemello twin periods flat-1", Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	module := addModuleFlag(cmd)

	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var out amend.Periods
		call := cli.Call{Method: http.MethodGet, Path: twinPath(args[0]) + "/periods", Query: moduleQuery(*module), Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error { return printPeriods(a, &out) })
	}
	return cmd
}

func printPeriods(a *cli.App, all *amend.Periods) error {
	err := printPeriodTable(a, all.Periods)
	for _, earlier := range all.Earlier {
		cli.PrintWrapped(a.Stdout, "\nan earlier device had this ID, and the readings that were stored before %s have its tags:\n", earlier.Replaced.Format(time.RFC3339))
		err = cmp.Or(err, printPeriodTable(a, earlier.Periods))
	}

	for _, note := range all.Notes {
		cli.PrintWrapped(a.Stdout, "%s\n", printable.Text(note))
	}
	return err
}

func printPeriodTable(a *cli.App, periods []amend.Period) error {
	date := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return t.Format(time.RFC3339)
	}

	w := cli.NewTable(a.Stdout)
	fmt.Fprintln(w, "TAG\tSINCE\tUNTIL\tVALUE")

	for _, p := range periods {
		value := string(p.Value)
		switch {
		case p.Value == nil:
			value = "unknown, because the tag has changed too often"
		case p.Backdated:
			value += " (backdated)"
		}
		w.Printf("%s\t%s\t%s\t%s\n", p.Tag, date(p.Since), date(p.Until), value)
	}
	return w.Flush()
}
