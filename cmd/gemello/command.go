package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

func newCommandCmd(a *app) *cobra.Command {
	return commandGroup("command", "Send, list and purge cloud-to-device messages",
		newCommandSendCmd(a), newCommandListCmd(a), newCommandPurgeCmd(a))
}

func commandsPath(id, module string) string { return devicePath(id) + modulePath(module) + "/commands" }

// newCommand is the request that sends a command.
type newCommand struct {
	Body       string            `json:"body,omitempty"`
	BodyBase64 string            `json:"bodyBase64,omitempty"`
	MessageID  string            `json:"messageId,omitempty"`
	Ack        string            `json:"ack,omitempty"`
	Expiry     *time.Time        `json:"expiry,omitempty"`
	Properties map[string]string `json:"properties,omitempty"`
}

func newCommandSendCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "send ID",
		Short: "Queue a cloud-to-device message for a device",
		Args:  cobra.ExactArgs(1),
	}
	f := addAdminFlags(a, cmd)
	f.addPositionFlags(cmd)
	body := cmd.Flags().String("body", "", "message body")
	file := cmd.Flags().String("file", "", "read the message body from this file")
	props := cmd.Flags().StringArray("property", nil, "application property as NAME=VALUE; can be repeated")
	ack := cmd.Flags().String("ack", "", "delivery feedback to request: none, positive, negative or full")
	expiry := cmd.Flags().Duration("expiry", 0, "how long the message stays in the queue before it expires (default: the hub's commands.ttl setting)")
	module := addModuleFlag(cmd)
	messageID := cmd.Flags().String("message-id", "", "message ID, which also appears in the delivery feedback")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		content := []byte(*body)
		if *file != "" {
			if *body != "" {
				return config.Usagef("command send: --body and --file cannot be used together")
			}
			var err error
			if content, err = textfile.Read(*file); err != nil {
				return config.Usagef("command send: cannot read the file given with --file: %v", err)
			}
		}
		in := newCommand{MessageID: *messageID, Ack: *ack}
		if utf8.Valid(content) {
			in.Body = string(content)
		} else {
			in.BodyBase64 = base64.StdEncoding.EncodeToString(content)
		}
		if *expiry < 0 {
			return config.Usagef("invalid value %s for --expiry; use a positive duration such as 10m", *expiry)
		} else if *expiry > 0 {
			at := time.Now().Add(*expiry)
			in.Expiry = &at
		}
		for _, p := range *props {
			name, value, ok := strings.Cut(p, "=")
			if !ok || name == "" {
				return config.Usagef("invalid value %s for --property; use NAME=VALUE", config.QuoteValue(p))
			}
			if in.Properties == nil {
				in.Properties = map[string]string{}
			}
			in.Properties[name] = value
		}
		request, err := json.Marshal(in)
		if err != nil {
			return err
		}
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var sent struct {
				Sequence int64 `json:"sequenceNumber"`
			}
			if err := c.Call(ctx, "POST", commandsPath(args[0], *module), nil, nil, json.RawMessage(request), &sent); err != nil {
				return err
			}
			if f.json {
				return f.printJSON(sent)
			}
			_, err := fmt.Fprintf(a.stdout, "queued the message for %s with sequence number %d\n", args[0], sent.Sequence)
			return err
		})
	}
	return cmd
}

func newCommandListCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "list ID", Short: "Print a device's queued cloud-to-device messages as JSON", Args: cobra.ExactArgs(1)}
	f := addAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	f.addPositionFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var list json.RawMessage
			if err := c.Call(ctx, "GET", commandsPath(args[0], *module), nil, nil, nil, &list); err != nil {
				return err
			}
			return f.printRaw(list)
		})
	}
	return cmd
}

func newCommandPurgeCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{Use: "purge ID", Short: "Delete all queued cloud-to-device messages of a device", Args: cobra.ExactArgs(1)}
	f := addAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	f.addPositionFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var answer json.RawMessage
			if err := c.Call(ctx, "DELETE", commandsPath(args[0], *module), nil, nil, nil, &answer); err != nil {
				return err
			}
			return f.printRaw(answer)
		})
	}
	return cmd
}
