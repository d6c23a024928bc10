package topiccmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/rightsapi"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/hub/config"
)

const mqttRulesPath = "/mqtt/rules"

// addMQTTClientFlags adds the flags that name one device, user or shared login.
func addMQTTClientFlags(cmd *cobra.Command, s *rules.Subject) {
	cmd.Flags().StringVar(&s.Device, "device", "", "ID of a device, or ID/MODULE for a module")
	cmd.Flags().StringVar(&s.User, "user", "", "name of a user")
	cmd.Flags().StringVar(&s.Login, "login", "", "name of a shared login")
}

// addMQTTSubjectFlags adds the flags that say whom a rule applies to.
func addMQTTSubjectFlags(cmd *cobra.Command, s *rules.Subject) {
	addMQTTClientFlags(cmd, s)
	cmd.Flags().StringVar(&s.Devices, "devices", "", "condition on tags and deviceId that selects devices, or * for all devices")
}

func newMQTTAllowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "allow", Short: "Let devices, a user or a shared login publish or subscribe to MQTT topics", Args: cobra.NoArgs,
		Long: "Add a rule that gives MQTT topics to one device, to the devices that match a condition, to one user, or to a shared login. " +
			"In a topic filter, the level {id} stands for the ID of the device. The rule reaches open connections within 5 seconds.\n\n" +
			"Without a rule, a device may use " + strings.Join(rules.Defaults(), ", ") + ". Admins and operators may use all topics. " +
			"A viewer needs a rule to publish, and a viewer who is limited to topics also needs a rule to subscribe. " +
			"A shared login has only the topics of its rules and sensor rules, and its first rule ends the setting \"all topics\". " +
			"In a login's rule, {clientId} stands for the MQTT client ID.\n\n" +
			"The device, user or login must exist. If you delete it and create it again, run this command again.",
		Example: "gemello mqtt allow --device z2m --publish 'zigbee2mqtt/#' \\\n  --subscribe 'zigbee2mqtt/#'\n" +
			"gemello mqtt allow --devices \"tags.kind = 'lamp'\" --subscribe 'lights/{id}/#'\n" +
			"gemello mqtt allow --user node-red --publish 'cmnd/#'",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	var r rules.Rule
	addMQTTSubjectFlags(cmd, &r.Subject)
	cmd.Flags().StringArrayVar(&r.Publish, "publish", nil, "filter of the topics to publish to; repeat the flag for several filters")
	cmd.Flags().StringArrayVar(&r.Subscribe, "subscribe", nil, "filter of the topics to receive; repeat the flag for several filters")
	cmd.Flags().StringArrayVar(&r.Except, "except", nil, "filter of the topics that this rule of a shared login leaves out; repeat the flag for several filters")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if r.Subject == (rules.Subject{}) || len(r.Publish)+len(r.Subscribe) == 0 {
			return config.Usagef("%s: specify one of --device, --devices, --user and --login, and at least one of --publish and --subscribe", cli.CommandName(cmd))
		}
		if err := r.Normalize(); err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}

		var out rightsapi.Rule
		call := cli.Call{Method: http.MethodPost, Path: mqttRulesPath, Body: r, Into: &out}
		return f.EditAndPrint(call, func() error {
			a.Warn(out.Warnings...)
			_, err := fmt.Fprintf(a.Stdout, "rule %s: %s\n", config.OneLine(out.ID), describeMQTTRule(&r))
			return err
		})
	}
	return cmd
}

func describeMQTTRule(r *rules.Rule) string {
	var may []string
	for _, action := range []rules.Action{rules.Publish, rules.Subscribe} {
		if filters := r.Filters(action); len(filters) > 0 {
			may = append(may, fmt.Sprintf("%s to %s", action, strings.Join(filters, ", ")))
		}
	}
	return config.OneLine(fmt.Sprintf("%s may %s", r.Subject, strings.Join(may, " and ")) + exceptionsOf(r, ", "))
}

// exceptionsOf returns the text that follows the filters of a rule with exceptions.
func exceptionsOf(r *rules.Rule, separator string) string {
	if len(r.Except) == 0 {
		return ""
	}
	return " (except " + strings.Join(r.Except, separator) + ")"
}

func newMQTTRulesCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rules", Short: "List the rules that give MQTT topics to devices and users", Args: cobra.NoArgs,
		Example:     "gemello mqtt rules",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var list rightsapi.List
		call := cli.Call{Method: http.MethodGet, Path: mqttRulesPath, Into: &list, JSON: &list}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "ID\tFOR\tPUBLISH\tSUBSCRIBE")
			for _, r := range list.Rules {
				who := r.Subject.String()
				if r.Subject == (rules.Subject{}) {
					who = "-" // the node cannot read the rule
				}
				cell := func(filters []string) string {
					if len(filters) == 0 {
						return "-"
					}
					return strings.Join(filters, " ") + exceptionsOf(&r.Rule, " ")
				}
				w.Printf("%s\t%s\t%s\t%s\n", r.ID, who, cell(r.Publish), cell(r.Subscribe))
			}
			if err := w.Flush(); err != nil {
				return err
			}
			for _, r := range list.Rules {
				if r.Problem != "" {
					a.Warn(config.OneLine("the rule " + r.ID + " has no effect: " + r.Problem))
				}
			}
			cli.PrintWrapped(a.Stderr, "without a rule, a device may use %s\n", config.OneLine(strings.Join(list.Defaults, " ")))
			return nil
		})
	}
	return cmd
}

func newMQTTRevokeCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "revoke [ID...]", Short: "Delete rules for MQTT topics", Args: cobra.ArbitraryArgs,
		Long: "Delete the rules with the given IDs, or all rules that were added with the same --device, --devices, --user or --login. " +
			"Open connections lose the rights within 5 seconds. The default topics of a device cannot be revoked. " +
			"A shared login that loses its last rule keeps only the topics of its sensor rules.",
		Example: "gemello mqtt revoke 5c1f0e7a92\ngemello mqtt revoke --user node-red",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	var subject rules.Subject
	addMQTTSubjectFlags(cmd, &subject)
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		subject.Devices = strings.TrimSpace(subject.Devices)
		bySubject := subject != rules.Subject{}
		if bySubject == (len(ids) > 0) || slices.Contains(ids, "") {
			return config.Usagef("%s: specify either IDs from 'gemello mqtt rules', or one of --device, --devices, --user and --login", cli.CommandName(cmd))
		}
		if err := subject.Check(); bySubject && err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) (err error) {
			if bySubject {
				if ids, err = mqttRulesOf(ctx, c, subject); err != nil {
					return err
				}
			}
			var all []*resource.Effect
			for _, id := range ids {
				effects, err := f.Edit(ctx, c, http.MethodDelete, mqttRulesPath+"/"+url.PathEscape(id), nil, nil, nil)
				if err != nil {
					return err
				}
				all = append(all, effects...)
				if !f.JSON && !f.DryRun {
					fmt.Fprintln(a.Stdout, "revoked", config.OneLine(id))
				}
			}

			alreadyPrinted := func() error { return nil }
			return f.PrintEdit(all, map[string]any{"revoked": ids}, alreadyPrinted)
		})
	}
	return cmd
}

// mqttRulesOf returns the IDs of a subject's rules, or an error if it has none.
func mqttRulesOf(ctx context.Context, c *cli.AdminClient, s rules.Subject) (ids []string, _ error) {
	var list rightsapi.List
	if err := c.Call(ctx, http.MethodGet, mqttRulesPath, nil, nil, nil, &list); err != nil {
		return nil, err
	}
	for _, r := range list.Rules {
		if r.Subject == s {
			ids = append(ids, r.ID)
		}
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("there is no rule for %s; to see the rules, run 'gemello mqtt rules'", s)
	}
	return ids, nil
}

func newMQTTCheckCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check TOPIC", Short: "Explain whether a device or a user may use an MQTT topic", Args: cobra.ExactArgs(1),
		Long:        "Show whether a device or a user may publish and subscribe to a topic, and why. The client need not be connected.",
		Example:     "gemello mqtt check zigbee2mqtt/lamp/set --device z2m",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	var s rules.Subject
	addMQTTClientFlags(cmd, &s)
	clientID := cmd.Flags().String("client-id", "", "MQTT client ID, for a shared login's rules with {clientId}")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !s.IsOne() {
			return config.Usagef("%s: specify either --device or --user or --login", cli.CommandName(cmd))
		}
		q := url.Values{"topic": args, "device": {s.Device}, "user": {s.User}, "login": {s.Login}, "clientId": {*clientID}}

		var out rightsapi.Rights
		call := cli.Call{Method: http.MethodGet, Path: "/mqtt/rights", Query: q, Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "publish:   %s\nsubscribe: %s\n", describeMQTTDecision(out.Publish), describeMQTTDecision(out.Subscribe))
			return err
		})
	}
	return cmd
}

func describeMQTTDecision(d rules.Decision) string {
	text := "no, because " + d.Reason
	if d.Allowed {
		text = "yes, because " + d.Reason
	}
	if d.Command != "" {
		text += "; to allow it, run: " + d.Command
	}
	return config.OneLine(text)
}
