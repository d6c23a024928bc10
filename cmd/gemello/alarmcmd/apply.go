package alarmcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

func newAlarmApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply (RULE | -f RULES.yaml)", Short: "Create or replace alarm rules", Args: cobra.MaximumNArgs(1),
		Long: "Create or replace an alarm rule. A rule has one alarm for each device, or for each value of --key. " +
			"The alarm is raised when --when has held for --for, or when a device has sent nothing for --silent. " +
			"It is cleared when --clear has held for --clear-for, when --when has not been seen for --clear-after, or by the next message of a silent device.\n\n" +
			"If a device sends the fields of a condition in separate messages, add --remember. With --no-data, a broken probe or a lost field raises the alarm too. " +
			"A rule with --remember, or a rule that reads only $twin, is also evaluated when the twin changes.\n\n" +
			"A rule starts at the present. Applying it again replaces all of its options, so repeat those that you want to keep. " +
			"The rule's active alarms stay, unless --topic or --key changes. With --mute as the only option, " +
			"the command mutes the existing rule and changes nothing else.\n\n" +
			"With -f, the command applies the rules of a YAML file one by one. The file has the same format as the alarms section of the configuration file.",
		Example: "gemello alarm apply too-hot --when 'temperature > 30' \\\n" +
			"  --clear 'temperature < 28' --for 5m --severity major --notify pager\n" +
			"gemello alarm apply open-and-warm --remember 1h \\\n" +
			"  --when \"temperature > 8 AND door = 'open'\" \\\n" +
			"  --notify pager --remind 1h --escalate 30m=manager\n" +
			"gemello alarm apply silent --silent 10m --devices \"tags.site = 'milan'\"\n" +
			"gemello alarm apply warm-site --topic temperature-by-site --key site \\\n" +
			"  --when 'avgTemperature > 25'\n" +
			"gemello alarm apply -f rules.yaml --dry-run",
	}
	f := cli.AddAdminFlags(a, cmd)
	rule := addRuleFlags(cmd)
	file := cmd.Flags().StringP("file", "f", "", "YAML file with rules; - reads standard input")
	dryRun := cmd.Flags().Bool("dry-run", false, "check the rules and print what would change, but store nothing")
	mute := addMuteFlag(cmd, "also mute the rule for this long, such as 2h")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := mute.check(); err != nil {
			return err
		}
		if mute.given() && len(args) == 1 && *file == "" && givenRuleFlag(cmd) == "" && !*dryRun {
			return muteAlarm(f, args[0], "", mute.text)
		}
		list, err := readRules(a, cmd, args, *file, *rule)
		if err != nil {
			return err
		}
		q := url.Values{}
		if *dryRun {
			q.Set("dryRun", "true")
		}
		if mute.given() {
			q.Set("mute", mute.text)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			applied, err := applyRules(ctx, f, c, list, q)
			switch {
			case err != nil || !f.JSON:
				return err
			case *file == "":
				return f.PrintJSON(applied[0])
			}
			return f.PrintJSON(applied)
		})
	}
	return cmd
}

// addRuleFlags declares a flag for each option of a rule, and returns the rule that the flags fill.
func addRuleFlags(cmd *cobra.Command) *alarm.Rule {
	rule := &alarm.Rule{}
	for field, value := range reflect.ValueOf(rule).Elem().Fields() {
		name, usage := strings.ReplaceAll(field.Tag.Get("yaml"), "_", "-"), field.Tag.Get("usage")
		if usage == "" {
			continue
		}
		switch v := value.Addr().Interface().(type) {
		case *string:
			cmd.Flags().Var(&ruleFlag{value: v}, name, usage)
		case *alarm.Severity:
			cmd.Flags().Var(&ruleFlag{value: (*string)(v)}, name, usage)
		case *[]string:
			cmd.Flags().StringSliceVar(v, name, nil, usage)
		}
	}
	return rule
}

// ruleFlag is a flag with one value, which keeps the values that a repetition of the flag has replaced.
type ruleFlag struct {
	value    *string
	replaced []string
}

func (f *ruleFlag) String() string { return *f.value }
func (f *ruleFlag) Type() string   { return "string" }

func (f *ruleFlag) Set(value string) error {
	if *f.value != "" && *f.value != value {
		f.replaced = append(f.replaced, *f.value)
	}
	*f.value = value
	return nil
}

// Repeated ends the warning about a repeated flag. A rule has no secrets, so the warning can show the values.
func (f *ruleFlag) Repeated() string {
	return fmt.Sprintf("the rule has only %q, and not %q", *f.value, strings.Join(f.replaced, ", "))
}

// givenRuleFlag returns the name of a flag of addRuleFlags that is on the command line, or "".
func givenRuleFlag(cmd *cobra.Command) string {
	for _, o := range rules.OptionsOf(&alarm.Rule{}) {
		if cmd.Flags().Changed(o.Flag) {
			return o.Flag
		}
	}
	return ""
}

// checkRule returns the normal form of a rule from the command line, or a usage error.
func checkRule(cmd *cobra.Command, rule alarm.Rule) (alarm.Rule, error) {
	for i := range rule.Notify {
		rule.Notify[i] = strings.TrimSpace(rule.Notify[i])
	}
	rule, err := conditions.Check(rule)
	if wrong, ok := errors.AsType[*alarm.RuleError](err); ok && wrong.Flag != "name" {
		return rule, config.Usagef("%s: --%v", cli.CommandName(cmd), wrong)
	} else if err != nil {
		return rule, config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	return rule, nil
}

// readRules returns the rule that the flags describe, or the rules of the file.
func readRules(a *cli.App, cmd *cobra.Command, args []string, file string, rule alarm.Rule) ([]alarm.Rule, error) {
	switch {
	case (len(args) == 0) == (file == ""):
		return nil, config.Usagef("alarm apply: give either the name of a rule with its options, or -f and a YAML file")
	case file == "":
		rule.Name = args[0]
		if rule.When == "" && rule.Silent == "" && givenRuleFlag(cmd) != "" {
			return nil, config.Usagef("alarm apply: --when: the rule needs a condition, or --silent; to change a rule, repeat all of its options, which gemello alarm show lists")
		}
		rule, err := checkRule(cmd, rule)
		return []alarm.Rule{rule}, err
	case givenRuleFlag(cmd) != "":
		return nil, config.Usagef("alarm apply: --%s cannot be combined with -f; put the option in the file", givenRuleFlag(cmd))
	}
	name, text, err := a.ReadText(file, textfile.HashComments)
	if err != nil {
		return nil, config.Usagef("alarm apply: cannot read the file given with -f: %v", err)
	}
	return config.ParseAlarms(name, text, conditions.Check)
}

// appliedRule is the whole response to a rule.
type appliedRule struct {
	alarmapi.AppliedRule
	Effects []*resource.Effect `json:"effects,omitempty"`
}

// applyRules applies rules in order, and prints each result unless the output is JSON. The node first
// checks all rules of a file, so that a wrong rule does not leave the file half applied.
func applyRules(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, list []alarm.Rule, q url.Values) ([]appliedRule, error) {
	applied := make([]appliedRule, len(list))
	put := func(i int, q url.Values, out any) error {
		if err := c.Call(ctx, http.MethodPut, "/alarm-rules/"+list[i].Name, q, nil, &list[i], out); err != nil {
			return fmt.Errorf("cannot apply the alarm rule %s: %w", list[i].Name, err)
		}
		return nil
	}
	dryRun := q.Has("dryRun")
	for i := 0; len(list) > 1 && !dryRun && i < len(list); i++ {
		if err := put(i, url.Values{"dryRun": {"true"}}, nil); err != nil {
			return nil, fmt.Errorf("no rule was changed: %w", err)
		}
	}
	for i := range list {
		if err := put(i, q, &applied[i]); err != nil {
			return nil, err
		}
		if !f.JSON {
			if err := printAppliedRule(f.App.Stdout, &applied[i].AppliedRule, dryRun); err != nil {
				return nil, err
			}
		}
		for _, warning := range applied[i].Warnings {
			fmt.Fprintf(f.App.Stderr, "%s: warning: %s\n", list[i].Name, config.OneLine(warning))
		}
		for _, e := range applied[i].Effects {
			f.App.Warn(e.Warnings...)
		}
	}
	return applied, nil
}
