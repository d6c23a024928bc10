package alarmcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func NewAlarmCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("alarm", "Define alarm rules, and list, acknowledge and clear alarms",
		newAlarmApplyCmd(a), newAlarmTryCmd(a), newAlarmRulesCmd(a), newAlarmShowCmd(a), newAlarmDeleteCmd(a),
		newAlarmListCmd(a), newAlarmAckCmd(a), newAlarmClearCmd(a), newAlarmMuteCmd(a), newAlarmUnmuteCmd(a), newAlarmEventsCmd(a), newAlarmTopicCmd(a))
}

// alarmRulePath returns the path of an alarm rule in the admin API.
func alarmRulePath(cmd *cobra.Command, name string) (string, error) {
	if err := alarm.CheckName(name); err != nil {
		return "", config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	return "/alarm-rules/" + name, nil
}

func newAlarmRulesCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rules", Short: "List the alarm rules with the number of their active alarms", Args: cobra.NoArgs,
		Example:     "gemello alarm rules",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out alarmapi.RuleList
			if err := c.Call(ctx, http.MethodGet, "/alarm-rules", nil, nil, nil, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(out.Rules)
			}
			noteHiddenAlarms(ctx, f, c)
			return printAlarmRules(a, out.Rules)
		})
	}
	return cmd
}

func newAlarmShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show RULE [KEY]", Short: "Show an alarm rule, or one alarm and who was told when", Args: cobra.RangeArgs(1, 2),
		Long:        "Show an alarm rule's options and counts. With KEY, show the rule's newest alarm for that key instead, with the notifications that sinks have delivered.",
		Example:     "gemello alarm show too-hot\ngemello alarm show too-hot sensor-1",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		rule, key, err := alarmTarget(cmd, args)
		switch {
		case err != nil:
			return err
		case key == "":
			return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return showRule(ctx, f, c, rule) })
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return showAlarm(ctx, f, c, rule, key) })
	}
	return cmd
}

func showRule(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, name string) error {
	var rule alarmapi.RuleStatus
	if err := c.Call(ctx, http.MethodGet, "/alarm-rules/"+name, nil, nil, nil, &rule); err != nil {
		return err
	}
	if f.JSON {
		return f.PrintJSON(rule)
	}
	return printAlarmRule(f.App.Stdout, &rule, c.Links(ctx, resource.Alarm.Named(name)))
}

func showAlarm(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, rule, key string) error {
	var page alarmapi.Page
	switch err := c.Call(ctx, http.MethodGet, "/alarms", url.Values{"rule": {rule}, "exactKey": {key}, "all": {"true"}}, nil, nil, &page); {
	case err != nil:
		return err
	case len(page.Alarms) == 0:
		return cmp.Or((&alarmFilter{rule: rule}).checkRuleExists(ctx, c),
			fmt.Errorf("the rule %s has no active or recent alarm for %q; run gemello alarm list --all to list the alarms", rule, key))
	case f.JSON:
		return f.PrintJSON(page.Alarms[0])
	}
	return printAlarm(f.App.Stdout, &page.Alarms[0])
}

func newAlarmDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete RULE", Short: "Delete an alarm rule, which clears its alarms", Args: cobra.ExactArgs(1),
		Example: "gemello alarm delete too-hot",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := alarmRulePath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.DeleteResource(path, nil, args[0])
	}
	return cmd
}

func newAlarmTopicCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "topic [NAME]", Short: "Print or choose the topic of alarm events", Args: cobra.MaximumNArgs(1),
		Long: "Print the name of the topic to which the hub writes each change of an alarm. The default is " + alarm.DefaultEventsTopic + ".\n\n" +
			"If one of your topics already has that name, choose another NAME before you apply the first rule or alarm sink. " +
			"The name cannot be changed after that.",
		Example: "gemello alarm topic\ngemello alarm topic hub-alarm-events",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		method, prefix, body := http.MethodGet, "", any(nil)
		if len(args) == 1 {
			method, prefix, body = http.MethodPut, "the hub writes alarm events to the topic ", alarmapi.Topic{Topic: args[0]}
		}

		var t alarmapi.Topic
		call := cli.Call{Method: method, Path: "/alarms/topic", Body: body, Into: &t}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintln(a.Stdout, prefix+printable.Text(t.Topic))
			return err
		})
	}
	return cmd
}

// CompleteAlarmNames completes the names of rules, and the flags of the alarm commands.
func CompleteAlarmNames(a *cli.App, root *cobra.Command) {
	group, _, err := root.Find([]string{"alarm"})
	cobra.CheckErr(err)
	rules := a.Complete(cli.Listing{Path: "/alarm-rules", List: "rules", Name: "name"})
	var severities []string
	for _, s := range alarm.Severities() {
		severities = append(severities, string(s))
	}
	flags := map[string]cobra.CompletionFunc{
		"rule": rules, "notify": a.Complete(cli.ListedSinks), "topic": a.Complete(cli.Listing{Path: "/topics", List: "topics", Name: "topic"}),
		"severity": cobra.FixedCompletions(severities, cobra.ShellCompDirectiveNoFileComp),
	}
	for _, cmd := range group.Commands() {
		if strings.Contains(cmd.Use, "RULE") {
			cmd.ValidArgsFunction = rules
		}
		for flag, complete := range flags {
			if cmd.Flags().Lookup(flag) != nil {
				cobra.CheckErr(cmd.RegisterFlagCompletionFunc(flag, func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
					return complete(cmd, nil, begun)
				}))
			}
		}
	}
}
