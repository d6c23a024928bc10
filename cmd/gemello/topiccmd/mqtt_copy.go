package topiccmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/pubsub/pubsubapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest/bridge"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/plural"
)

// parallelCopies is how many messages wait for the hub's disk together.
const parallelCopies = 8

var errNotRetained = errors.New("the hub has no room to retain it; raise mqtt.retained_memory")

func newMQTTCopyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "copy BROKER_URL", Short: "Copy the retained messages of another MQTT broker", Args: cobra.ExactArgs(1),
		Long: "Read the retained messages of a running broker, such as Mosquitto, and retain them in the hub's broker with QoS 1. " +
			"They replace the hub's retained messages on the same topics, and do not become telemetry. " +
			"The user must have the right to read all of those topics. MQTT 5 properties and expiry times are not copied.",
		Example: "gemello mqtt copy mqtt://localhost:1883 --user mqtt-user --password-file -",
	}
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	var from bridge.Source
	fs.StringVar(&from.User, "user", "", "user name at the other broker")
	fs.StringVar(&from.CAFile, "broker-ca", "", "file with the CA certificate of the other broker, for mqtts://")
	passwordFile := fs.String("password-file", "", "read that user's password from this file, or from standard input for -")
	filter := fs.String("filter", "#", "filter of the topics to copy")

	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := mqtttopic.CheckFilter(*filter); err != nil {
			return config.Usagef("mqtt copy: --filter: %v", err)
		}
		if *passwordFile != "" {
			from.Password, err = readPassword(a, cmd, *passwordFile)
			if err != nil {
				return err
			}
		}
		from.Broker = args[0]

		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			all, err := bridge.Retained(ctx, from, *filter)
			if err != nil {
				return fmt.Errorf("cannot read the retained messages: %w", err)
			}
			return retainAll(ctx, f, c, all)
		})
	}
	return cmd
}

// retainAll publishes all messages that the hub takes, so that one refused topic does not hold up the rest.
func retainAll(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, all []bus.Message) error {
	var copying errgroup.Group
	copying.SetLimit(parallelCopies)
	failures := make([]error, len(all))
	for i, m := range all {
		copying.Go(func() error {
			in := pubsubapi.Publication{Topic: m.Topic, Payload: pubsubapi.NewPayload(m.Payload), QoS: 1, Retain: true}
			failures[i] = c.Call(ctx, http.MethodPost, "/mqtt/publish", nil, nil, in, nil)
			return failures[i]
		})
	}

	_ = copying.Wait() // each error is in failures

	// The broker passes a message on even if it has no room to retain it.
	retained, err := retainedTopics(ctx, c)
	if err != nil {
		return fmt.Errorf("cannot check the copied messages: %w", err)
	}

	const shown = 10
	failed := 0
	for i, err := range failures {
		if err == nil && retained[all[i].Topic] {
			continue
		}

		failed++
		if failed <= shown {
			f.App.Warn(fmt.Sprintf("cannot copy the topic %.200q: %v", all[i].Topic, cmp.Or(err, errNotRetained)))
		}
	}
	if failed > 0 {
		return fmt.Errorf("copied only %d of %s; remove the cause, and run the command again", len(all)-failed, plural.Count(len(all), "retained message"))
	}

	if f.JSON {
		return f.PrintJSON(map[string]int{"copied": len(all)})
	}
	_, err = fmt.Fprintln(f.App.Stdout, "copied", plural.Count(len(all), "retained message"))
	return err
}

// retainedTopics returns the topics on which the hub has a retained message.
func retainedTopics(ctx context.Context, c *cli.AdminClient) (map[string]bool, error) {
	topics := map[string]bool{}
	q := url.Values{"retained": {"true"}, "limit": {strconv.Itoa(pubsubapi.MaxMessages)}}

	for {
		var page pubsubapi.Topics
		if err := c.Call(ctx, http.MethodGet, "/mqtt/topics", q, nil, nil, &page); err != nil {
			return nil, err
		}

		for i := range page.Topics {
			topics[page.Topics[i].Topic] = true
		}
		if page.Next == "" {
			return topics, nil
		}
		q.Set("after", page.Next)
	}
}
