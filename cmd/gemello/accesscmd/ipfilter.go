package accesscmd

import (
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func NewIPFilterCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("ipfilter", "Control which IP addresses can connect to the hub", newIPFilterListCmd(a), newIPFilterSetCmd(a))
}

func newIPFilterListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the IP filter rules in the order they are checked", Args: cobra.NoArgs,
		Example:     "gemello ipfilter list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		return printRules(f, http.MethodGet, nil, nil)
	}
	return cmd
}

func newIPFilterSetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set [RULE ...]", Short: "Replace the IP filter rules",
		Long: "Replace the hub's IP filter rules. Each rule has the form 'accept|reject CIDR [devices|service]'. The first " +
			"rule that matches an address applies, and an address that matches no rule is accepted.\n\n" +
			"If you specify no rules, the existing rules are removed. Rules in the configuration file are not affected.",
		Example: "gemello ipfilter set 'accept 10.0.0.0/8' 'reject 0.0.0.0/0' 'reject ::/0'",
	}
	f := cli.AddAdminFlags(a, cmd)
	force := cmd.Flags().Bool("force", false, "apply the rules even if they block your own address")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if _, err := ipfilter.Parse(args); err != nil {
			return config.Usagef("ipfilter set: %v", err)
		}
		q := url.Values{}
		if *force {
			q.Set("force", "true")
		}
		return printRules(f, http.MethodPut, q, map[string][]string{"rules": append([]string{}, args...)})
	}
	return cmd
}

// filterRules are the rules from the hub's configuration, and those that were set with this command.
type filterRules struct {
	Configured []string `json:"configured"`
	Rules      []string `json:"rules"`
}

func printRules(f *cli.AdminFlags, method string, q url.Values, body any) error {
	var out filterRules
	call := cli.Call{Method: method, Path: "/ip-filter", Query: q, Body: body, Into: &out, JSON: &out}
	return f.CallAndPrint(call, func() error {
		for _, part := range []struct {
			rules []string
			note  string
		}{{out.Configured, "  (from the configuration)"}, {out.Rules, ""}} {
			for _, r := range part.rules {
				if _, err := fmt.Fprintf(f.App.Stdout, "%s%s\n", printable.Text(r), part.note); err != nil {
					return err
				}
			}
		}

		switch {
		case len(out.Configured)+len(out.Rules) == 0:
			fmt.Fprintln(f.App.Stderr, "there are no IP filter rules, so any address can connect to the hub")
		case len(out.Rules) == 0 && body != nil:
			fmt.Fprintln(f.App.Stderr, "removed the rules set with this command; the rules from the configuration still apply")
		}
		return nil
	})
}
