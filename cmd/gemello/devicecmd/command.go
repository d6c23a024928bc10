package devicecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

func NewCommandCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("command", "Send, list and purge cloud-to-device messages",
		newCommandSendCmd(a), newCommandListCmd(a), newCommandPurgeCmd(a))
}

func commandsPath(id, module string) string {
	return cli.DevicePath(id) + cli.ModulePath(module) + "/commands"
}

func newCommandSendCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "send ID",
		Short: "Queue a cloud-to-device message for a device",
		Args:  cobra.ExactArgs(1),
		Example: "gemello command send sensor-1 --body '{\"led\":\"on\"}' --ack full --expiry 10m\n" +
			"gemello command send plug-1 --topic cmnd/plug-1/POWER --body ON",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	m, module := addMessageFlags(cmd), addModuleFlag(cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		in, err := m.message("command send")
		if err != nil {
			return err
		}
		if m.expiry > 0 {
			in.Expiry = new(time.Now().Add(m.expiry))
		}
		request, err := json.Marshal(in)
		if err != nil {
			return err
		}

		var sent struct {
			Sequence int64 `json:"sequenceNumber"`
		}
		call := cli.Call{
			Method: http.MethodPost,
			Path:   commandsPath(args[0], *module),
			Body:   json.RawMessage(request),
			Into:   &sent,
			JSON:   &sent,
		}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "queued the message for %s with sequence number %d\n", args[0], sent.Sequence)
			return err
		})
	}
	return cmd
}

func newCommandListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list ID", Short: "Print a device's queued cloud-to-device messages as JSON", Args: cobra.ExactArgs(1),
		Example:     "gemello command list sensor-1",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	f.AddPositionFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var list json.RawMessage
			if err := c.Call(ctx, "GET", commandsPath(args[0], *module), nil, nil, nil, &list); err != nil {
				return err
			}
			return f.PrintRaw(list)
		})
	}
	return cmd
}

func newCommandPurgeCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "purge ID", Short: "Delete all queued cloud-to-device messages of a device", Args: cobra.ExactArgs(1),
		Example: "gemello command purge sensor-1",
	}
	f := cli.AddAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	f.AddPositionFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var answer json.RawMessage
			if err := c.Call(ctx, "DELETE", commandsPath(args[0], *module), nil, nil, nil, &answer); err != nil {
				return err
			}
			return f.PrintRaw(answer)
		})
	}
	return cmd
}
