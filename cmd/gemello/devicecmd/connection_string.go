package devicecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func addCredentialFlags(o *cli.CredentialOf, cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&o.Policy, "policy", "", "name of a shared access policy, such as iothubowner, service or device")
	fs.StringVar(&o.Device, "device", "", "device ID")
	fs.StringVar(&o.Module, "module", "", "module ID; requires --device")
	fs.StringVar(&o.Hostname, "hostname", "", "host name that the client uses to reach the hub (default: the hub's first host name)")
	fs.BoolVar(&o.Secondary, "secondary", false, "use the secondary key instead of the primary key")
}

// checkCredential refuses what names nobody or two.
func checkCredential(o *cli.CredentialOf, command string) error {
	switch {
	case o.Files && (o.Policy != "" || o.Device != "" || o.Module != "" || o.Secondary):
		return config.Usagef("%s: --files cannot be combined with --policy, --device, --module or --secondary", command)
	case o.Files:
	case (o.Policy == "") == (o.Device == ""):
		return config.Usagef("%s: specify either --policy NAME or --device ID", command)
	case o.Module != "" && o.Device == "":
		return config.Usagef("%s: --module %q requires --device ID", command, o.Module)
	}
	return nil
}

func NewConnectionStringCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "connection-string (--policy NAME | --device ID [--module M] [--gateway HOST] | --events | --files)",
		Short: "Print a connection string for a device or a service",
		Args:  cobra.NoArgs,
		Example: "gemello connection-string --device sensor-1\n" +
			"gemello connection-string --device sensor-2 --gateway gw1.site\n" +
			"gemello connection-string --policy service --hostname hub.example.com\n" +
			"gemello connection-string --files",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	var of cli.CredentialOf
	addCredentialFlags(&of, cmd)
	events := cmd.Flags().Bool("events", false, "print a connection string for Azure Event Hubs clients, which read device messages; uses the policy \"service\" unless you set --policy")
	cmd.Flags().BoolVar(&of.Files, "files", false, "print a connection string that Azure Storage tools can use to access uploaded files")
	gateway := cmd.Flags().String("gateway", "", "host name of the edge gateway that the device connects through, which becomes GatewayHostName; requires --device")
	keyOnly := cmd.Flags().Bool("key-only", false, "print only the key, which is the password of a plain MQTT device; requires --device")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *events && of.Policy == "" && of.Device == "" {
			of.Policy = "service"
		}
		if *events && of.Device != "" {
			return config.Usagef("connection-string: --events cannot be used with --device; use --policy, or omit both")
		}
		if err := checkCredential(&of, "connection-string"); err != nil {
			return err
		}
		if *keyOnly && (of.Device == "" || *gateway != "") {
			return config.Usagef("connection-string: --key-only requires --device ID, and cannot be combined with --gateway")
		}
		if *gateway != "" && of.Device == "" {
			return config.Usagef("connection-string: --gateway %q requires --device ID", *gateway)
		}
		if strings.ContainsAny(*gateway, ";=/ \t\r\n") {
			return config.Usagef("connection-string: --gateway %q is not a host name; use the name that the gateway has as --hostname, such as gw1.site", *gateway)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			text, err := c.ConnectionString(ctx, of)
			if err == nil && *events {
				text, err = eventsConnectionString(ctx, c, text)
			}
			if err != nil {
				return err
			}
			if *gateway != "" {
				text += ";GatewayHostName=" + *gateway
			}
			member := "connectionString"
			if *keyOnly {
				_, key, ok := strings.Cut(text, ";SharedAccessKey=")
				if !ok {
					return fmt.Errorf("device %q has no key, because it signs in with a certificate", of.Device)
				}
				member, text = "key", key
			}
			if f.JSON {
				return f.PrintJSON(map[string]string{member: text})
			}
			_, err = fmt.Fprintln(a.Stdout, text)
			return err
		})
	}
	return cmd
}

// eventsConnectionString writes that of a policy as clients of Event Hubs read it.
func eventsConnectionString(ctx context.Context, c *cli.AdminClient, text string) (string, error) {
	var status struct{ Hub string }
	if err := c.Call(ctx, "GET", "/status", nil, nil, nil, &status); err != nil {
		return "", err
	}
	host, rest, ok := strings.Cut(strings.TrimPrefix(text, "HostName="), ";")
	if !ok {
		return "", fmt.Errorf("the node returned a connection string without a key")
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]" // the endpoint is a URL, and the host is an IPv6 address
	}
	return "Endpoint=sb://" + host + "/;" + rest + ";EntityPath=" + status.Hub, nil
}
