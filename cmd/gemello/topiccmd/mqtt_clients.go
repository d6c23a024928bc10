package topiccmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/pubsub/pubsubapi"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

func newMQTTStatusCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show whether the MQTT broker is on, and how much of its limits is used", Args: cobra.NoArgs,
		Example:     "gemello mqtt status",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var status pubsubapi.Status
		call := cli.Call{Method: http.MethodGet, Path: "/mqtt", Into: &status}
		return f.CallAndPrint(call, func() error { return printMQTTStatus(a.Stdout, &status) })
	}
	return cmd
}

func printMQTTStatus(out io.Writer, s *pubsubapi.Status) error {
	w := cli.NewTable(out)
	w.Printf("%s\n", cmp.Or(s.Problem, "the MQTT broker is running"))
	if s.Sessions != nil && s.Retained != nil {
		w.Printf("%s, %s\n", plural.Count(*s.Sessions, "stored session"), plural.Count(*s.Retained, "retained message"))
		w.Printf("\nLIMIT\tUSED\tMAXIMUM\n")
	}
	for _, u := range s.Usage {
		w.Printf("%s\t%d\t%d\n", u.Name, u.Used, u.Limit)
	}
	return w.Flush()
}

func newMQTTClientsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "clients [TEXT]", Short: "List the broker's clients with their subscriptions", Args: cobra.MaximumNArgs(1),
		Long: "List the connected clients of all nodes, and the persistent sessions of offline clients. " +
			"With TEXT, list only the clients whose name, client ID or one of whose filters contains that text.\n\n" +
			"BACKLOG is an upper bound of the number of messages that wait for the client. With --json, the command prints one JSON object per line for each client.",
		Example:     "gemello mqtt clients\ngemello mqtt clients --user node-red --json\ngemello mqtt clients zigbee2mqtt/ --state offline",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	device := cmd.Flags().String("device", "", "list only this device")
	user := cmd.Flags().String("user", "", "list only the clients of this user")
	login := cmd.Flags().String("login", "", "list only the clients of this shared login")
	state := cmd.Flags().String("state", "", "list only the clients that are connected or offline")
	limit := cmd.Flags().Int("limit", 0, "maximum number of clients to list (default: no limit)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case *limit < 0:
			return config.Usagef("invalid value \"%d\" for --limit; use a positive number, or 0 for no limit", *limit)
		case !slices.Contains([]string{"", "connected", "offline"}, *state):
			return config.Usagef("mqtt clients: invalid value %s for --state; use connected or offline", config.QuoteValue(*state))
		case *device != "" && *user != "":
			return config.Usagef("mqtt clients: --device and --user cannot be used together")
		case *login != "" && *device+*user != "":
			return config.Usagef("mqtt clients: --login cannot be used with --device or --user")
		}
		q := url.Values{"search": {strings.Join(args, "")}, "device": {*device}, "user": {*user}, "login": {*login}, "state": {*state}}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			n, err := listMQTTClients(ctx, f, c, q, *limit)
			switch {
			case err != nil || n > 0 || f.JSON:
			case len(args) > 0 || *device+*user+*login+*state != "":
				fmt.Fprintln(a.Stderr, "no clients match")
			default:
				cli.PrintWrapped(a.Stderr, "the broker has no clients; gemello refusals shows the clients that could not sign in\n")
			}
			return err
		})
	}
	return cmd
}

// listMQTTClients prints up to limit clients, or all if limit is 0, and returns their number.
func listMQTTClients(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, q url.Values, limit int) (n int, err error) {
	out := cli.NewBuffer(f.App.Stdout)
	w := cli.NewTable(out)
	var missing []string
	for {
		size := pubsubapi.MaxClients
		if limit > 0 {
			size = min(size, limit-n)
		}
		q.Set("limit", strconv.Itoa(size))
		var page pubsubapi.Clients
		if err = c.Call(ctx, http.MethodGet, "/mqtt/clients", q, nil, nil, &page); err != nil {
			break
		}
		missing = append(missing, page.MissingNodes...)
		for i := range page.Clients {
			if n++; f.JSON {
				fmt.Fprintf(out, "%s\n", printable.JSON(rest.Marshal(&page.Clients[i])))
				continue
			}
			if n == 1 {
				w.Printf("CLIENT\tCLIENT ID\tSTATE\tNODE\tBACKLOG\tWILL\tSUBSCRIPTIONS\n")
			}
			printMQTTClient(w, &page.Clients[i])
		}
		if q.Set("after", page.Next); page.Next == "" || limit > 0 && n >= limit {
			break
		}
	}
	err = errors.Join(err, w.Flush(), out.Flush())
	if slices.Sort(missing); len(missing) > 0 {
		cli.PrintWrapped(f.App.Stderr, "warning: some clients or their details are missing, because these nodes did not answer: %s\n", printable.Text(strings.Join(slices.Compact(missing), ", ")))
	}
	return n, err
}

func printMQTTClient(w cli.Table, c *pubsubapi.Client) {
	const shown = 5
	state, will := "offline", "-"
	if c.Connected {
		state = "connected"
	}
	if c.Will != nil {
		will = c.Will.Topic
	}
	var filters []string
	for _, s := range c.Subscriptions[:min(shown, len(c.Subscriptions))] {
		filters = append(filters, s.Filter)
	}
	list := cmp.Or(strings.Join(filters, ", "), "-")
	if rest := c.SubscriptionCount - len(filters); rest > 0 {
		list += fmt.Sprintf(" and %d more", rest)
	}
	w.Printf("%s %s\t%s\t%s\t%s\t%d\t%s\t%s\n", c.Kind, c.Name, cmp.Or(c.ClientID, "-"), state, cmp.Or(c.Node, "-"), c.Backlog, will, list)
}

func newMQTTDisconnectCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "disconnect", Short: "Disconnect a client of the broker, and delete its session", Args: cobra.NoArgs,
		Long: "Disconnect a client, and delete its session with its subscriptions and queued messages. The will is not published. The command also deletes the session of an offline client.\n\n" +
			"The client may connect again. To keep it out, disable the device or rotate the user's secret.",
		Example: "gemello mqtt disconnect --device plug-1\ngemello mqtt disconnect --user node-red --client-id flow-1",
	}
	f := cli.AddAdminFlags(a, cmd)
	device := cmd.Flags().String("device", "", "ID of the device")
	user := cmd.Flags().String("user", "", "name of the user")
	login := cmd.Flags().String("login", "", "name of the shared login")
	clientID := cmd.Flags().String("client-id", "", "client ID of the session of the user or login")
	cmd.RunE = func(*cobra.Command, []string) error {
		who := rules.Subject{Device: *device, User: *user, Login: *login}
		if !who.IsOne() || (*device == "") == (*clientID == "") {
			return config.Usagef("mqtt disconnect: give either --device, or --user with --client-id, or --login with --client-id; gemello mqtt clients lists them")
		}
		name := "the session of device " + *device
		if *device == "" {
			name = fmt.Sprintf("the session %s of %s", *clientID, who)
		}
		return f.DeleteNamedWith("/mqtt/clients", url.Values{"device": {*device}, "user": {*user}, "login": {*login}, "clientId": {*clientID}}, name)
	}
	return cmd
}
