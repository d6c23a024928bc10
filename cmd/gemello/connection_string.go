package main

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
)

// credentialOf says whose key is asked for.
type credentialOf struct {
	policy, device, module string
	hostname               string // the hub's name there, "" for its first
	secondary, files       bool
}

func (o *credentialOf) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&o.policy, "policy", "", "shared access policy, such as iothubowner, service or device")
	fs.StringVar(&o.device, "device", "", "device id")
	fs.StringVar(&o.module, "module", "", "module id of the device")
	fs.StringVar(&o.hostname, "hostname", "", "name by which the client reaches the hub, in place of the first of its own")
	fs.BoolVar(&o.secondary, "secondary", false, "with the secondary key")
}

// check refuses what names nobody or two.
func (o *credentialOf) check(command string) error {
	switch {
	case o.files && (o.policy != "" || o.device != "" || o.module != "" || o.secondary):
		return config.Usagef("%s: --files stands alone, or with --hostname", command)
	case o.files:
	case (o.policy == "") == (o.device == ""):
		return config.Usagef("%s: give one of --policy NAME and --device ID", command)
	case o.module != "" && o.device == "":
		return config.Usagef("%s: --module %q needs --device ID", command, o.module)
	}
	return nil
}

func newConnectionStringCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "connection-string (--policy NAME | --device ID [--module M] | --events | --files)",
		Short: "Print a connection string of a running node",
		Args:  cobra.NoArgs,
	}
	f := addAdminFlags(a, cmd)
	var of credentialOf
	of.add(cmd)
	events := cmd.Flags().Bool("events", false, "for clients of Azure Event Hubs, which read what devices sent; the policy is service unless another is named")
	cmd.Flags().BoolVar(&of.files, "files", false, "for Azure's storage tools: that of the files which devices upload")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *events && of.policy == "" && of.device == "" {
			of.policy = "service"
		}
		if *events && of.device != "" {
			return config.Usagef("connection-string: --events is for services: name a policy, not a device")
		}
		if err := of.check("connection-string"); err != nil {
			return err
		}
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			text, err := c.connectionString(ctx, of)
			if err == nil && *events {
				text, err = c.eventsConnectionString(ctx, text)
			}
			if err != nil {
				return err
			}
			if f.json {
				return f.printJSON(map[string]string{"connectionString": text})
			}
			_, err = fmt.Fprintln(a.stdout, text)
			return err
		})
	}
	return cmd
}

// eventsConnectionString writes that of a policy as clients of Event Hubs read it.
func (c *adminClient) eventsConnectionString(ctx context.Context, text string) (string, error) {
	var status struct{ Hub string }
	if err := c.Call(ctx, "GET", "/status", nil, nil, nil, &status); err != nil {
		return "", err
	}
	host, rest, ok := strings.Cut(strings.TrimPrefix(text, "HostName="), ";")
	if !ok {
		return "", fmt.Errorf("the node's connection string has no key")
	}
	return "Endpoint=sb://" + host + "/;" + rest + ";EntityPath=" + status.Hub, nil
}

// connectionString asks for that of a policy, of a device or its module, or of the files.
func (c *adminClient) connectionString(ctx context.Context, of credentialOf) (string, error) {
	q := make(url.Values)
	for name, value := range map[string]string{"policy": of.policy, "device": of.device, "module": of.module, "hostname": of.hostname} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if of.files {
		q.Set("files", "true")
	}
	if of.secondary {
		q.Set("key", "secondary")
	}
	var out struct{ ConnectionString string }
	if err := c.Call(ctx, "GET", "/connection-string", q, nil, nil, &out); err != nil {
		return "", err
	}
	return out.ConnectionString, nil
}
