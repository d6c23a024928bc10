package topiccmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/pubsub/pubsubapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

func newMQTTPublishCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "publish TOPIC", Short: "Publish an MQTT message to all subscribers of a topic", Args: cobra.ExactArgs(1),
		Long: "Publish a message, and wait until it is on disk. With --retain, later subscribers get the message too. " +
			"An empty message with --retain clears the topic's retained message.\n\n" +
			"To queue a message for one device until it connects, use gemello command send --topic.",
		Example: "gemello mqtt publish cmnd/plug-1/POWER --body ON\n" +
			"gemello mqtt publish site/config --file config.json --retain",
	}
	f := cli.AddAdminFlags(a, cmd)
	body := cmd.Flags().String("body", "", "message body")
	file := cmd.Flags().String("file", "", "read the message body from this file, or from standard input for -")
	qos := cmd.Flags().Int("qos", 1, "quality of service: 0, 1 or 2")
	retain := cmd.Flags().Bool("retain", false, "keep the message for later subscribers")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		switch err := bus.CheckTopic(args[0]); {
		case err != nil:
			return config.Usagef("mqtt publish: %v", err)
		case *qos < 0 || *qos > 2:
			return config.Usagef("mqtt publish: invalid value \"%d\" for --qos; use 0, 1 or 2", *qos)
		case cmd.Flags().Changed("body") == cmd.Flags().Changed("file"):
			return config.Usagef("mqtt publish: give either --body or --file; use --body \"\" for an empty message")
		}
		content := []byte(*body)
		if cmd.Flags().Changed("file") {
			if content, err = readPayload(a, *file); err != nil {
				return config.Usagef("mqtt publish: cannot read the file given with --file: %v", err)
			}
		}
		in := pubsubapi.Publication{Topic: args[0], Payload: pubsubapi.NewPayload(content), QoS: *qos, Retain: *retain}

		call := cli.Call{
			Method: http.MethodPost,
			Path:   "/mqtt/publish",
			Body:   in,
			JSON:   map[string]any{"topic": in.Topic, "size": len(content), "qos": in.QoS, "retain": in.Retain},
		}
		return f.CallAndPrint(call, func() error {
			text := "published " + plural.Count(len(content), "byte") + " to "
			if in.Retain && len(content) == 0 {
				text = "cleared the retained message of "
			}
			_, err := fmt.Fprintln(a.Stdout, text+printable.Text(in.Topic))
			return err
		})
	}
	return cmd
}

// readPayload returns the unchanged bytes of a file, or of standard input for -.
func readPayload(a *cli.App, file string) ([]byte, error) {
	source := a.Stdin
	if file != "-" {
		opened, err := os.Open(file)
		if err != nil {
			return nil, err
		}
		defer opened.Close()
		source = opened
	}
	content, err := io.ReadAll(io.LimitReader(source, bus.MaxMessage+1))
	if len(content) > bus.MaxMessage {
		return nil, fmt.Errorf("a message can have at most %d bytes", bus.MaxMessage)
	}
	return content, err
}

func newMQTTClearCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "clear FILTER", Short: "Clear the retained messages that match a topic filter", Args: cobra.ExactArgs(1),
		Long: "Clear retained messages by publishing an empty retained message to each matching topic. Subscribers receive those empty messages.\n\n" +
			"To see what the command would clear, run gemello mqtt topics FILTER --retained.",
		Example: "gemello mqtt clear tele/plug-1/LWT\ngemello mqtt clear 'homeassistant/#'",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := mqtttopic.CheckFilter(args[0]); err != nil {
			return config.Usagef("mqtt clear: %v", err)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var all pubsubapi.Cleared
			for {
				var step pubsubapi.Cleared
				if err := c.Call(ctx, http.MethodDelete, "/mqtt/retained", url.Values{"filter": args, "after": {all.Next}}, nil, nil, &step); err != nil {
					return err
				}
				if all.Cleared, all.Next = all.Cleared+step.Cleared, step.Next; all.Next == "" {
					break
				}
			}
			if f.JSON {
				return f.PrintJSON(all)
			}
			_, err := fmt.Fprintln(a.Stdout, "cleared", plural.Count(all.Cleared, "retained message"))
			return err
		})
	}
	return cmd
}
