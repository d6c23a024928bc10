package alarmcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pasttime"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
)

// alarmFilter holds the flags that "alarm list" and "alarm events" share.
type alarmFilter struct {
	rule, key string
	devices   []string
}

func addAlarmFilter(cmd *cobra.Command, noun string) *alarmFilter {
	f := &alarmFilter{}
	cmd.Flags().StringVar(&f.rule, "rule", "", "list only the "+noun+" of this rule")
	cmd.Flags().StringVar(&f.key, "key", "", "list only the "+noun+" with this key")
	cmd.Flags().StringArrayVar(&f.devices, "device", nil, "list only the "+noun+" of this device; can be repeated")
	return f
}

// checkRuleExists returns an error if the filter names a rule that does not exist, so that a
// misspelled name does not look like a rule without alarms.
func (f *alarmFilter) checkRuleExists(ctx context.Context, c *cli.AdminClient) error {
	if f.rule == "" {
		return nil
	}
	err := c.Call(ctx, http.MethodGet, "/alarm-rules/"+url.PathEscape(f.rule), nil, nil, nil, nil)
	if client.StatusOf(err) != http.StatusNotFound {
		return nil // a viewer with --topics may list alarms, but not rules
	}
	return err
}

// noteHiddenAlarms keeps a limited user from taking hidden alarms or rules for absent ones.
func noteHiddenAlarms(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient) {
	var session struct{ Devices string }
	if !f.JSON && c.Call(ctx, http.MethodGet, "/session", nil, nil, nil, &session) == nil && session.Devices != "" {
		cli.PrintWrapped(f.App.Stderr, "note: you see only the alarms and rules that belong to your devices\n")
	}
}

func newAlarmListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the active alarms", Args: cobra.NoArgs,
		Long: "List the active alarms, the most urgent first. With --json, the command prints one JSON object per line for each alarm.",
		Example: "gemello alarm list\n" +
			"gemello alarm list --severity critical --unacknowledged\n" +
			"gemello alarm list --all --device sensor-1 --json",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	filter := addAlarmFilter(cmd, "alarms")
	all := cmd.Flags().Bool("all", false, "also list the alarms that were cleared in the last 7 days")
	severity := cmd.Flags().String("severity", "", "list only the alarms with this severity: critical, major, minor, warning or info")
	unacknowledged := cmd.Flags().Bool("unacknowledged", false, "list only the alarms that nobody has acknowledged")
	limit := cmd.Flags().Int("limit", 0, "maximum number of alarms to list (default: no limit)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *severity != "" && alarm.Severity(strings.ToLower(*severity)).Rank() < 0 {
			return config.Usagef("alarm list: invalid value %s for --severity; use critical, major, minor, warning or info", config.QuoteValue(*severity))
		}
		if *limit < 0 {
			return config.Usagef("invalid value \"%d\" for --limit; use a positive number, or 0 for no limit", *limit)
		}
		q := url.Values{"rule": {filter.rule}, "exactKey": {filter.key}, "device": filter.devices, "severity": {*severity}, "all": {strconv.FormatBool(*all)}}
		if *unacknowledged {
			q.Set("acknowledged", "false")
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			n, err := listAlarms(ctx, f, c, client.Pages{Path: "/alarms", Member: "alarms", Query: q, Limit: *limit})
			if err != nil || n > 0 {
				return err
			}
			noteHiddenAlarms(ctx, f, c)
			if err := filter.checkRuleExists(ctx, c); err != nil || f.JSON {
				return err
			}
			switch {
			case filter.rule+filter.key+*severity != "" || len(filter.devices) > 0 || *unacknowledged:
				fmt.Fprintln(a.Stderr, "no alarms match")
			case *all:
				fmt.Fprintln(a.Stderr, "there are no active or recently cleared alarms")
			default:
				fmt.Fprintln(a.Stderr, "there are no active alarms")
			}
			return nil
		})
	}
	return cmd
}

// listAlarms prints the alarms of all pages, and returns their number.
func listAlarms(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, pages client.Pages) (n int, err error) {
	out := cli.NewBuffer(f.App.Stdout) // a table is written cell by cell
	w := cli.NewTable(out)
	err = c.Each(ctx, pages, func(raw json.RawMessage) error {
		if n++; f.JSON {
			_, err := fmt.Fprintf(out, "%s\n", printable.JSON(raw))
			return err
		}
		var a alarm.Alarm
		if err := json.Unmarshal(raw, &a); err != nil {
			return fmt.Errorf("cannot decode the list of alarms: %w", err)
		}
		if n == 1 {
			w.Printf("RULE\tKEY\tSEVERITY\tSTATE\tSINCE\tVALUES\n")
		}
		printAlarmRow(w, &a)
		return nil
	})
	return n, errors.Join(err, w.Flush(), out.Flush())
}

func newAlarmEventsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "events", Short: "List when alarms were raised, acknowledged and cleared", Args: cobra.NoArgs,
		Long: "List the newest changes of alarms, oldest first. With --json, the command prints one JSON object per line for each change.\n\n" +
			"The changes are the rows of the topic " + alarm.DefaultEventsTopic + ". To follow them as they happen, run " + shellword.Gemello("tail", alarm.DefaultEventsTopic).String() + ".",
		Example: "gemello alarm events\n" +
			"gemello alarm events --rule too-hot --device sensor-1 --from 7d",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	filter := addAlarmFilter(cmd, "events")
	var span cli.PastFlags
	cmd.Flags().StringVar(&span.From, "from", "", "start at this time"+cli.TimeUsage+" (default: one day before --to)")
	cmd.Flags().StringVar(&span.To, "to", "", "end before this time, in the same forms as --from (default: now)")
	limit := cmd.Flags().Int("limit", 200, "maximum number of events to list, at most 5000")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := span.CheckRange(time.Now()); err != nil {
			return err
		}
		if *limit < 1 || *limit > alarmapi.MaxEvents {
			return config.Usagef("alarm events: invalid value \"%d\" for --limit; use 1 to %d, or read all events with %s",
				*limit, alarmapi.MaxEvents, f.OnSameNode(shellword.Gemello("tail", alarm.DefaultEventsTopic, "--from", pasttime.Start)))
		}
		q := url.Values{"rule": {filter.rule}, "key": {filter.key}, "device": filter.devices, "from": {span.From}, "to": {span.To}, "limit": {strconv.Itoa(*limit)}}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out alarmapi.Events
			if err := c.Call(ctx, http.MethodGet, "/alarms/events", q, nil, nil, &out); err != nil {
				return err
			}
			if out.Truncated {
				cli.PrintWrapped(a.Stderr, "note: older events are left out; raise --limit, or narrow the search with --rule, --device or --to\n")
			} else if out.Expired {
				cli.PrintWrapped(a.Stderr, "warning: older events have expired, so this time range may be incomplete; to keep events longer, raise their topic's retention with gemello topic set\n")
			}
			if len(out.Events) == 0 {
				noteHiddenAlarms(ctx, f, c)
			}
			slices.Reverse(out.Events)
			return printEvents(f, out.Events)
		})
	}
	return cmd
}

func printEvents(f *cli.AdminFlags, events []alarm.Event) error {
	out := cli.NewBuffer(f.App.Stdout)
	var err error
	switch {
	case f.JSON:
		for i := range events {
			fmt.Fprintf(out, "%s\n", printable.JSON(rest.Marshal(&events[i])))
		}
	case len(events) == 0:
		fmt.Fprintln(f.App.Stderr, "there are no alarm events in this time range")
	default:
		err = printAlarmEvents(out, events)
	}
	return errors.Join(err, out.Flush())
}
