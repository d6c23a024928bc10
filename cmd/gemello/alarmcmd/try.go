package alarmcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tryout"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/plural"
)

func newAlarmTryCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "try [RULE]", Short: "Show when a rule would have been raised and cleared in the past", Args: cobra.MaximumNArgs(1),
		Long: "Run an alarm rule over the history as if it had been applied at --from, and print when its alarms would have been raised and cleared. " +
			"The command stores nothing and notifies nobody.\n\n" +
			"Describe the rule with the flags of gemello alarm apply. Without --when and --silent, the command tries the stored RULE, " +
			"and the other flags replace single options of that rule.\n\n" +
			"$twin and --devices use the twins as they are now, so a rule that reads only $twin raises its alarms at --from. If the history does not cover the whole range, the command prints a warning to standard error.",
		Example: "gemello alarm try --when 'temperature > 30' --for 5m --from 7d\n" +
			"gemello alarm try --silent 10m --devices \"tags.site = 'milan'\"\n" +
			"gemello alarm try too-hot --for 10m --from 2026-01-02 --to 2026-01-03",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	given := addRuleFlags(cmd)
	past := cli.AddRangeFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := past.CheckRange(time.Now()); err != nil {
			return err
		}
		if given.Name = "rule"; len(args) == 1 {
			given.Name = args[0]
		}
		request := tryout.Request{From: pastsql.TimeText(past.From), To: pastsql.TimeText(past.To)}
		stored := len(args) == 1 && !cmd.Flags().Changed("when") && !cmd.Flags().Changed("silent")
		if !stored {
			if request.Rule, err = checkRule(cmd, *given); err != nil {
				return err
			}
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) (err error) {
			if stored {
				if request.Rule, err = storedRuleWith(ctx, c, cmd, given); err != nil {
					return err
				}
			}
			out, err := tryRule(ctx, c, &request)
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(out)
			}
			return printTriedRule(a, out)
		})
	}
	return cmd
}

// storedRuleWith returns the stored rule that has the name of given, with the options of the command line.
func storedRuleWith(ctx context.Context, c *cli.AdminClient, cmd *cobra.Command, given *alarm.Rule) (rule alarm.Rule, err error) {
	path, err := alarmRulePath(cmd, given.Name)
	if err == nil {
		err = c.Call(ctx, http.MethodGet, path, nil, nil, nil, &rule)
	}
	if err != nil {
		return rule, err
	}
	for field, value := range reflect.ValueOf(given).Elem().Fields() {
		if cmd.Flags().Changed(strings.ReplaceAll(field.Tag.Get("yaml"), "_", "-")) {
			reflect.ValueOf(&rule).Elem().FieldByIndex(field.Index).Set(value)
		}
	}
	return checkRule(cmd, rule)
}

// tryRule waits for the node's answer however long the history takes to read.
func tryRule(ctx context.Context, c *cli.AdminClient, request *tryout.Request) (*tryout.Response, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	c = c.Patient()
	defer c.Close()
	resp, err := c.Request(ctx, http.MethodPost, "/alarms/try", nil, nil, body)
	if ctx.Err() != nil && err != nil {
		return nil, errors.New("alarm try: interrupted before the result was complete")
	} else if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var out tryout.Response
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return nil, fmt.Errorf("alarm try: cannot read the node's answer: %w", err)
	}
	return &out, nil
}

func printTriedRule(a *cli.App, out *tryout.Response) error {
	for _, warning := range out.Warnings {
		cli.PrintWrapped(a.Stderr, "warning: %s\n", config.OneLine(warning))
	}
	w := cli.NewTable(a.Stdout)
	for i := range out.Events {
		if i == 0 {
			w.Printf("TIME\tKEY\tSTATE\tVALUES\n")
		}
		e := &out.Events[i]
		w.Printf("%s\t%s\t%s\t%s\n", alarmTime(e.Time), e.Key, describeState(e.State, e.Muted, e.Flapping), strings.TrimSpace(fmt.Sprintf("%s  %s", e.Values, e.Reason)))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	var b strings.Builder
	if out.Truncated {
		fmt.Fprintf(&b, "and %d more\n", out.Raised+out.Cleared-len(out.Events))
	}
	if len(out.Events) > 0 {
		b.WriteByte('\n')
	}
	fmt.Fprintf(&b, "%d raised, %d cleared, %d still active (%s from %s to %s)\n",
		out.Raised, out.Cleared, out.Active, plural.Count(out.Records, "record"), alarmTime(out.From), alarmTime(out.To))
	_, err := fmt.Fprint(a.Stdout, b.String())
	return err
}
