package provisioncmd

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func NewProvisioningCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("provisioning", "Show and set the ID scope that devices register with", newProvisioningShowCmd(a), newProvisioningSetCmd(a))
}

func newProvisioningShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show", Short: "Show the ID scope and host name that devices register with", Args: cobra.NoArgs,
		Example:     "gemello provisioning show",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			if err := c.Call(ctx, "GET", "/provisioning", nil, nil, nil, &raw); err != nil {
				return err
			}
			return cli.PrintDetails(f, raw, func(p *struct{ IDScope, HostName string }) [][2]string {
				return [][2]string{{"ID scope", p.IDScope}, {"host name", p.HostName}}
			})
		})
	}
	return cmd
}

func newProvisioningSetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set", Short: "Change the ID scope", Args: cobra.NoArgs,
		Example: "gemello provisioning set --id-scope 0ne00A1B2C3",
	}
	cmd.Long = "Change the ID scope, for example to the scope from Azure that is built into your firmware. Devices that use " +
		"the previous scope can no longer register, but they can still connect to their hub."
	f := cli.AddAdminFlags(a, cmd)
	scope := cmd.Flags().String("id-scope", "", "the new ID scope, such as 0ne00A1B2C3")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *scope == "" {
			return config.Usagef("provisioning set: --id-scope is required, for example --id-scope 0ne00A1B2C3")
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			if err := c.Call(ctx, "PUT", "/provisioning", nil, nil, map[string]string{"idScope": *scope}, &raw); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintRaw(raw)
			}
			_, err := fmt.Fprintf(a.Stdout, "set the ID scope to %s\n", *scope)
			return err
		})
	}
	return cmd
}
