package provisioncmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/provisioning/enrollments"
	"github.com/gemello/gemello/hub/config"
)

var listedHubs = cli.Listing{Path: "/linked-hubs", List: "linkedHubs", Name: "hostName"}

func NewLinkedHubCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("linked-hub", "Manage the hubs that devices can be assigned to",
		newLinkedHubAddCmd(a), newLinkedHubListCmd(a), newLinkedHubUpdateCmd(a), newLinkedHubDeleteCmd(a))
}

func linkedHubPath(host string) string { return "/linked-hubs/" + url.PathEscape(host) }

// linkedHubFlags are the flags with which a hub is linked or updated.
type linkedHubFlags struct {
	*cli.AdminFlags
	connectionString, caFile string
	weight                   int
	networks                 []string
}

func addLinkedHubFlags(a *cli.App, cmd *cobra.Command, weight int) *linkedHubFlags {
	f := &linkedHubFlags{AdminFlags: cli.AddAdminFlags(a, cmd)}
	fs := cmd.Flags()
	fs.IntVar(&f.weight, "weight", weight, "the hub's share of new devices, relative to the other hubs; 0 means no new devices")
	fs.StringVar(&f.caFile, "hub-ca", "", "file with the CA certificate of the linked hub; an empty value means the system's CAs")
	fs.StringSliceVar(&f.networks, "networks", nil, "networks of the devices that are near this hub, such as 10.1.0.0/16, for geoLatency allocation")
	return f
}

// send sends the settings that are on the command line, and prints the result.
func (f *linkedHubFlags) send(method, path, done string) error {
	body, fs := map[string]any{}, f.Cmd.Flags()
	if f.connectionString != "" {
		body["connectionString"] = f.connectionString
	}
	if fs.Changed("weight") {
		if f.weight < 0 {
			return config.Usagef("invalid value \"%d\" for --weight; use 0 or more", f.weight)
		}
		body["weight"] = f.weight
	}
	if fs.Changed("networks") {
		body["networks"] = trimmed(f.networks)
	}
	if fs.Changed("hub-ca") {
		ca, err := cli.ReadCA(f.caFile)
		if err != nil {
			return config.Usagef("%s: --hub-ca: %v", cli.CommandName(f.Cmd), err)
		}
		body["ca"] = ca
	}
	if len(body) == 0 {
		return config.Usagef("%s: there is nothing to change; specify --weight, --networks, --hub-ca or --connection-string", cli.CommandName(f.Cmd))
	}
	return f.WithClient(f.Cmd, func(ctx context.Context, c *cli.AdminClient) error {
		var raw json.RawMessage
		if err := c.Call(ctx, method, path, nil, nil, body, &raw); err != nil {
			return err
		}
		var h enrollments.LinkedHub
		if err := json.Unmarshal(raw, &h); err != nil {
			return fmt.Errorf("cannot decode the node's response: %w", err)
		}
		if h.Warning != "" {
			fmt.Fprintf(f.App.Stderr, "warning: %s\n", config.OneLine(h.Warning))
		}
		if f.JSON {
			return f.PrintRaw(raw)
		}
		_, err := fmt.Fprintf(f.App.Stdout, "%s hub %s with weight %d\n", done, h.HostName, h.Weight)
		return err
	})
}

func newLinkedHubAddCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add CONNECTION-STRING", Short: "Link another gemello hub or an Azure IoT Hub", Args: cobra.ExactArgs(1),
		Example: "gemello linked-hub add @eu.txt --weight 2 --hub-ca eu-ca.pem",
	}
	cmd.Long = "Link another gemello hub or an Azure IoT Hub, so that devices that register here can be assigned to it. " +
		"Specify the connection string of one of that hub's shared access policies, such as iothubowner" + cli.SecretUsage + "."
	f := addLinkedHubFlags(a, cmd, 1)
	cmd.RunE = func(_ *cobra.Command, args []string) (err error) {
		if f.connectionString, err = a.ReadSecret(args[0]); err != nil {
			return config.Usagef("linked-hub add: %v", err)
		}
		if f.connectionString == "" {
			return config.Usagef("linked-hub add: the connection string is empty")
		}
		return f.send("POST", listedHubs.Path, "linked")
	}
	return cmd
}

func newLinkedHubUpdateCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "update HOST", Short: "Change the weight or other settings of a linked hub", Args: cobra.ExactArgs(1),
		Example: "gemello linked-hub update eu.example.com --weight 0\n" +
			"gemello linked-hub update eu.example.com --networks 10.1.0.0/16,10.2.0.0/16",
	}
	cmd.ValidArgsFunction = a.Complete(listedHubs)
	f := addLinkedHubFlags(a, cmd, 0)
	secrets := a.SecretFlags("linked-hub update")
	secrets.Add(cmd.Flags(), &f.connectionString, "connection-string", "new connection string for the same host, for example after a key was rotated")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if err := secrets.Read(); err != nil {
			return err
		}
		return f.send("PATCH", linkedHubPath(args[0]), "updated")
	}
	return cmd
}

func newLinkedHubListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List this hub and the hubs that are linked to it", Args: cobra.NoArgs,
		Example:     "gemello linked-hub list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out struct{ LinkedHubs json.RawMessage }
			if err := c.Call(ctx, "GET", listedHubs.Path, nil, nil, nil, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintRaw(out.LinkedHubs)
			}
			var hubs []enrollments.LinkedHub
			if err := json.Unmarshal(out.LinkedHubs, &hubs); err != nil {
				return fmt.Errorf("cannot decode the list of linked hubs: %w", err)
			}
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "HUB\tWEIGHT\tNETWORKS\tPOLICY")
			for _, h := range hubs {
				if h.Own {
					h.Policy = "(this hub)"
				}
				w.Printf("%s\t%d\t%s\t%s\n", h.HostName, h.Weight, cmp.Or(strings.Join(h.Networks, ","), "-"), h.Policy)
			}
			return w.Flush()
		})
	}
	return cmd
}

func newLinkedHubDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete HOST", Short: "Unlink a hub; its devices stay there", Args: cobra.ExactArgs(1),
		Example: "gemello linked-hub delete eu.example.com",
	}
	cmd.ValidArgsFunction = a.Complete(listedHubs)
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return f.DeleteNamed(linkedHubPath(args[0]), args[0])
	}
	return cmd
}
