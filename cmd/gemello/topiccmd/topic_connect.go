package topiccmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
)

var connectClients = []string{"kcat", "python", "kafka-python", "java"}

func newTopicConnectCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "connect TOPIC", Short: "Print the settings that Kafka clients need to read a topic", Args: cobra.ExactArgs(1),
		Example: "gemello topic connect temperature\n" +
			"gemello topic connect temperature --user ana --client kcat --save-ca ca.pem",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Print the settings that Kafka clients need to read a topic, with working code for kcat, Python and Java. " +
		"The settings use the Kafka port with TLS if log.listen_tls is set.\n\n" +
		"A program must sign in as a user of the hub, unless it runs on Linux as the hub's operating system user or as root. Name that user of the hub with --user.\n\n" +
		"The code contains no secret. It reads the user's secret from the environment variable KAFKA_PASSWORD."
	f := cli.AddAdminFlags(a, cmd)
	only := cmd.Flags().String("client", "", "print only the code for this client: "+strings.Join(connectClients, ", "))
	user := cmd.Flags().String("user", "", "user who signs in to Kafka (default: the user who runs this command)")
	saveCA := cmd.Flags().String("save-ca", "", "write the CA certificate that clients need to this file, and use the file in the code")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := topicPath(cmd, args[0])
		if err != nil {
			return err
		}
		if *only != "" && !slices.Contains(connectClients, *only) {
			return &config.Error{Key: "--client", Value: *only, Allowed: "one of " + strings.Join(connectClients, ", ")}
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			caFile := datadir.Absolute(*saveCA)
			if caFile == "" && c.Run != nil && c.Run.KafkaTLS != "" {
				caFile = c.Run.CA
			}
			var conn topicapi.Connection
			if err := c.Call(ctx, http.MethodGet, path+"/connection", url.Values{"user": {*user}, "caFile": {caFile}}, nil, nil, &conn); err != nil {
				return err
			}
			switch {
			case conn.CA != "" && *saveCA != "":
				if err := os.WriteFile(*saveCA, []byte(conn.CA), 0o644); err != nil {
					return config.Usagef("topic connect: --save-ca: cannot save the CA certificate: %v", err)
				}
			case conn.CA != "" && caFile == "":
				conn.Notes = append(conn.Notes, "To get the CA certificate, run this command with --save-ca ca.pem.")
			}
			if *only != "" {
				conn.Snippets = slices.DeleteFunc(conn.Snippets, func(s topicapi.Snippet) bool { return s.Client != *only })
			}
			if f.JSON {
				return f.PrintJSON(conn)
			}
			return printConnection(a, &conn, *only != "")
		})
	}
	return cmd
}

// printConnection prints the settings, notes and code. With codeOnly, standard output gets only the
// code, so that it can be saved and run.
func printConnection(a *cli.App, c *topicapi.Connection, codeOnly bool) error {
	var b strings.Builder
	if codeOnly {
		printNotes(a, c.Notes)
	} else {
		for _, s := range [][2]string{
			{"bootstrap.servers", strings.Join(c.Bootstrap, ",")}, {"security.protocol", c.Protocol}, {"ssl.ca.location", c.CAFile},
			{"sasl.mechanism", c.Mechanism}, {"sasl.username", c.User}, {"group.id", c.Group}, {"isolation.level", "read_committed"},
		} {
			if s[1] != "" {
				fmt.Fprintf(&b, "%s=%s\n", s[0], s[1])
			}
		}
		if len(c.Notes) > 0 {
			fmt.Fprintf(&b, "\n%s\n", strings.Join(c.Notes, "\n"))
		}
	}
	for _, s := range c.Snippets {
		if !codeOnly {
			fmt.Fprintf(&b, "\n## %s\n\n", s.Title)
		}
		b.WriteString(s.Code)
	}
	_, err := io.WriteString(a.Stdout, b.String())
	return err
}
