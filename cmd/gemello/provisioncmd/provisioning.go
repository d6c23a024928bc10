package provisioncmd

import (
	"fmt"
	"net/http"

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
	cmd.RunE = func(*cobra.Command, []string) error {
		var p struct{ IDScope, HostName string }
		call := cli.Call{Method: http.MethodGet, Path: "/provisioning", Into: &p, Subject: "the node's response"}
		return f.CallAndPrint(call, func() error {
			return cli.PrintPairs(a.Stdout, [][2]string{{"ID scope", p.IDScope}, {"host name", p.HostName}})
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
	cmd.RunE = func(*cobra.Command, []string) error {
		if *scope == "" {
			return config.Usagef("provisioning set: --id-scope is required, for example --id-scope 0ne00A1B2C3")
		}

		call := cli.Call{Method: http.MethodPut, Path: "/provisioning", Body: map[string]string{"idScope": *scope}}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "set the ID scope to %s\n", *scope)
			return err
		})
	}
	return cmd
}
