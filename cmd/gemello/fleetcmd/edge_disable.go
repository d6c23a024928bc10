package fleetcmd

import (
	"context"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
	"github.com/gemello/gemello/hub/config"
)

func newEdgeDisableCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "disable ID", Short: "Disable an edge gateway together with its children", Args: cobra.ExactArgs(1),
		Example: "gemello edge disable gw1 --status-reason stolen",
	}
	cmd.Long = "Disable an edge gateway and all its children, for example because the gateway was stolen. Run this command on " +
		"the hub. A gateway holds the keys of its children, so disabling only the gateway would not lock out a thief.\n\n" +
		"Give the gateway and the children new keys before you enable them again."
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	reason := cmd.Flags().String("status-reason", "", "note that explains why the devices are disabled")
	cmd.ValidArgsFunction = a.Complete(cli.ListedDevices)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var d edgeadmin.Disabled
			err := c.Call(ctx, "POST", cli.DevicePath(args[0])+"/disable-gateway", nil, nil, map[string]string{"statusReason": *reason}, &d)
			switch {
			case client.StatusOf(err) == http.StatusNotImplemented:
				return config.Usagef("edge disable: this node is an edge gateway; run the command on the gateway's hub")
			case err != nil:
				return err
			case f.JSON:
				return f.PrintJSON(d)
			}
			children := fmt.Sprintf("%d children", d.Children)
			if d.Children == 1 {
				children = "1 child"
			}
			_, err = fmt.Fprintf(a.Stdout, "disabled %s and %s; if the gateway was stolen, replace their keys before you enable them again\n", d.DeviceID, children)
			return err
		})
	}
	return cmd
}
