package topiccmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/internal/textfile"
)

func NewRouteCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("route", "Manage message routes, enrichments and webhooks",
		newRouteApplyCmd(a), newRouteListCmd(a), newRouteDeleteCmd(a), newRouteFallbackCmd(a), newRouteSystemEventsCmd(a),
		newRouteTwinActivityCmd(a), newRouteTestCmd(a))
}

func newRouteApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "apply (NAME --endpoint E [--condition C] | -f FILE.yaml)",
		Short: "Create or update routes, enrichments and webhooks",
		Long: "Create or update a single route from flags, or apply a YAML file. The file can contain the sections routes, " +
			"enrichments and webhooks, in the same format as the configuration file. If any entry in the file is invalid, " +
			"nothing is applied.",
		Args: cobra.MaximumNArgs(1),
		Example: "gemello route apply alarms --endpoint topic:alarms \\\n" +
			"  --condition \"level = 'high'\"\n" +
			"gemello route apply -f routes.yaml",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	file := cmd.Flags().StringP("file", "f", "", "YAML file with routes, enrichments and webhooks, or - for standard input")
	r := routeFlags(cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var change api.RoutingChange
		switch {
		case (len(args) == 0) == (*file == ""):
			return config.Usagef("route apply: specify either a route NAME with --endpoint, or a file with -f")
		case *file != "":
			var err error
			if change, err = readRouting(a, *file); err != nil {
				return err
			}
		default:
			route := r.route(args[0])
			if len(route.Endpoints) == 0 {
				return config.Usagef("route apply: --endpoint is required; use 'events', topic:NAME or webhook:NAME")
			}
			change.Routes = []api.Route{*route}
		}
		if err := cli.Typed("route apply: --condition", *r.condition); err != nil {
			return err
		}
		for _, route := range change.Routes {
			kind := conditions.EventRoute
			if route.Source == "" || strings.EqualFold(route.Source, devices.SourceTelemetry) {
				kind = conditions.Route
			}
			f.WarnAbout("route "+route.Name+": ", kind, route.Condition)
		}

		call := cli.Call{Method: http.MethodPatch, Path: "/routing", Body: change, Into: new(api.RoutingStatus)}
		return f.EditAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "applied %s\n", strings.ReplaceAll(routeadmin.ObjectsOf(&change), " ", ", "))
			return err
		})
	}
	return cmd
}

// routeSettings are the flags of one route.
type routeSettings struct {
	source, condition *string
	endpoints         *[]string
	disabled          *bool
}

func routeFlags(cmd *cobra.Command) routeSettings {
	return routeSettings{
		source: cmd.Flags().String("source", devices.SourceTelemetry, "type of message to route: DeviceMessages, TwinChangeEvents, DeviceLifecycleEvents, DeviceJobLifecycleEvents, "+
			"DigitalTwinChangeEvents or DeviceConnectionStateEvents"),
		condition: cmd.Flags().String("condition", "", "routing query that a message must match (default: all messages match)"),
		endpoints: cmd.Flags().StringSlice("endpoint", nil, "where to send matching messages: events (the built-in endpoint), topic:NAME or webhook:NAME; can be repeated"),
		disabled:  cmd.Flags().Bool("disabled", false, "save the route but do not use it"),
	}
}

func (r routeSettings) route(name string) *api.Route {
	enabled := !*r.disabled
	return &api.Route{Name: name, Source: *r.source, Condition: *r.condition, Endpoints: *r.endpoints, Enabled: &enabled}
}

// readRouting reads the sections of a configuration that are about routing.
func readRouting(a *cli.App, file string) (change api.RoutingChange, err error) {
	file, text, err := a.ReadText(file, textfile.HashComments)
	if err != nil {
		return change, config.Usagef("route apply: cannot read the file given with -f: %v", err)
	}
	root, err := config.ParseYAML(file, text)
	if err != nil {
		return change, err
	}
	var document struct {
		Routes      []config.RouteConfig      `yaml:"routes"`
		Enrichments []config.EnrichmentConfig `yaml:"enrichments"`
		Webhooks    []config.WebhookConfig    `yaml:"webhooks"`
	}
	c := &config.Config{Origin: make(map[string]string)}
	if root != nil {
		if err := config.DecodeNode(file, "", inSection(root), reflect.ValueOf(&document).Elem(), c.Origin); err != nil {
			return change, err
		}
	}
	c.Routes, c.Enrichments, c.Webhooks = document.Routes, document.Enrichments, document.Webhooks
	if len(c.Routes)+len(c.Enrichments)+len(c.Webhooks) == 0 {
		return change, config.Usagef("%s contains no routes, enrichments or webhooks", file)
	}
	return hub.ConfiguredRouting(c)
}

// inSection puts the single route, enrichment or webhook of a folder's file into its section.
func inSection(root *yaml.Node) *yaml.Node {
	var keys map[string]any
	_ = root.Decode(&keys) // the caller's decoder reports mistakes
	for _, kind := range [][2]string{{"url", "webhooks"}, {"key", "enrichments"}, {"endpoints", "routes"}} {
		if keys[kind[0]] != nil {
			return &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{{Value: kind[1]}, {Kind: yaml.SequenceNode, Content: []*yaml.Node{root}}}}
		}
	}
	return root
}

func newRouteListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List routes, enrichments and endpoints with their message counts", Args: cobra.NoArgs,
		Example:     "gemello route list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var s api.RoutingStatus
		call := cli.Call{Method: http.MethodGet, Path: "/routing", Into: &s, Subject: "the routing status"}
		return f.CallAndPrint(call, func() error {
			return printRouting(a.Stdout, &s)
		})
	}
	return cmd
}

func printRouting(out io.Writer, s *api.RoutingStatus) error {
	w := cli.NewTable(out)
	fmt.Fprintln(w, "ROUTE\tENABLED\tSOURCE\tENDPOINTS\tMATCHED\tCONDITION")
	for _, r := range s.Routes {
		condition := r.Condition
		if condition == "" {
			condition = "true"
		}
		w.Printf("%s\t%v\t%s\t%s\t%d\t%s\n", r.Name, r.Enabled == nil || *r.Enabled, r.Source, strings.Join(r.Endpoints, ","), r.Matched, config.OneLine(condition))
	}
	w.Printf("$fallback\t%v\t%s\tevents\t%d\t\n", s.Fallback, devices.SourceTelemetry, s.Messages["fallback"])
	state := "off; Event Hubs consumers receive twin, lifecycle, connection and job events only through a route"
	if s.SystemEvents {
		state = "on; Event Hubs consumers receive twin, lifecycle, connection and job events without a route"
	}
	w.Printf("\nSystem events are %s.\n", state)
	state, period := "off", "hour"
	if s.TwinActivity {
		state, period = "on", "minute"
	}
	w.Printf("Twin activity is %s; telemetry updates lastActivityTime in the twins topic every %s.\n", state, period)
	if len(s.Enrichments) > 0 {
		fmt.Fprintln(w, "\nENRICHMENT\tVALUE\tENDPOINTS")
		for _, e := range s.Enrichments {
			w.Printf("%s\t%s\t%s\n", e.Key, config.OneLine(e.Value), strings.Join(e.Endpoints, ","))
		}
	}
	if len(s.Webhooks) > 0 {
		fmt.Fprintln(w, "\nWEBHOOK\tSTATE\tPENDING\tDELIVERED\tDEAD LETTERS\tURL\tCAUSE")
		for _, h := range s.Webhooks {
			state := h.State
			if state == "" {
				state = "unused"
			}
			w.Printf("%s\t%s\t%d\t%d\t%d\t%s\t%s\n", h.Name, state, h.Lag, h.Delivered, h.DeadLetters, h.URL, config.OneLine(h.Cause))
		}
	}
	fmt.Fprintln(w, "\nENDPOINT\tMESSAGES\tPENDING\tOLDEST PENDING\tSUSPENDED")
	for _, e := range s.Endpoints {
		oldest := ""
		if !e.Oldest.IsZero() {
			oldest = e.Oldest.Format(time.RFC3339)
		}
		w.Printf("%s\t%d\t%d\t%s\t%s\n", e.Name, e.Copies, e.Waiting, oldest, config.OneLine(e.Cause))
	}
	return w.Flush()
}

func newRouteDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a route, enrichment or webhook (topics are kept)", Args: cobra.ExactArgs(1),
		Example: "gemello route delete alarms",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	enrichment := cmd.Flags().Bool("enrichment", false, "delete the enrichment whose key is NAME, not a route")
	hook := cmd.Flags().Bool("webhook", false, "delete the webhook called NAME, not a route")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		kind := "routes"
		switch {
		case *enrichment && *hook:
			return config.Usagef("route delete: --enrichment and --webhook cannot be used together")
		case *enrichment:
			kind = "enrichments"
		case *hook:
			kind = "webhooks"
		}
		return f.DeleteResource("/routing/"+kind+"/"+url.PathEscape(args[0]), nil, args[0])
	}
	return cmd
}

func newRouteFallbackCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "fallback on|off", Short: "Keep (on) or drop (off) messages that match no route",
		Example: "gemello route fallback off",
	}
	return routingSwitch(a, cmd, "the fallback route is", func(on *bool) api.RoutingChange { return api.RoutingChange{Fallback: on} })
}

func newRouteSystemEventsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "system-events on|off", Short: "Send twin, lifecycle and connection events to Event Hubs consumers",
		Long: "Set whether Event Hubs consumers receive twin, lifecycle, connection and job events without a route. " +
			"When system events are off, these consumers receive such an event only if a route sends it to the endpoint events, " +
			"as in Azure IoT Hub. The setting applies to later events, and does not affect Kafka clients.",
		Example: "gemello route system-events on",
	}
	return routingSwitch(a, cmd, "system events are", func(on *bool) api.RoutingChange { return api.RoutingChange{SystemEvents: on} })
}

func newRouteTwinActivityCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "twin-activity on|off", Short: "Update lastActivityTime in the twins topic every minute",
		Long: "Set how often telemetry makes the hub write a device's twin, with a new lastActivityTime, to the twins topic: " +
			"every minute (on) or every hour (off). The APIs, queries and the console are accurate to a minute in both cases. " +
			"Turn twin activity off for a large fleet, unless a reader of that topic needs the time.",
		Example: "gemello route twin-activity off",
	}
	return routingSwitch(a, cmd, "twin activity is", func(on *bool) api.RoutingChange { return api.RoutingChange{TwinActivity: on} })
}

// routingSwitch completes a command that turns a routing setting on or off. The command prints the
// subject, followed by the new state.
func routingSwitch(a *cli.App, cmd *cobra.Command, subject string, change func(on *bool) api.RoutingChange) *cobra.Command {
	cmd.Args, cmd.ValidArgs = cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs), []string{"on", "off"}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		call := cli.Call{
			Method: http.MethodPatch,
			Path:   "/routing",
			Body:   change(new(args[0] == "on")),
			Into:   new(api.RoutingStatus),
		}
		return f.EditAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "%s %s\n", subject, args[0])
			return err
		})
	}
	return cmd
}

func newRouteTestCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test --device ID [--body TEXT] [--property K=V] [--system K=V]",
		Short: "Test which routes match a message, without sending it",
		Long: "Show which routes would match a message, and why. The test uses the device's current twin and sends nothing. " +
			"To test a new route before you apply it, specify --endpoint and --condition.\n\n" +
			"Unless you use --system, the test message has the content type application/json and the encoding utf-8. " +
			"Conditions on $body work only if a message has such a content type and encoding. The command warns you when a result depends on these two properties.",
		Args:        cobra.NoArgs,
		Example:     "gemello route test --device sensor-1 --property level=high",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	r := routeFlags(cmd)
	id := cmd.Flags().String("device", "", "ID of the device that sends the test message")
	module := cmd.Flags().String("module", "", "ID of the module that sends the test message")
	body := cmd.Flags().String("body", "", "message body, or - to read it from standard input")
	properties := cmd.Flags().StringToString("property", nil, "application property of the message; can be repeated")
	system := cmd.Flags().StringToString("system", map[string]string{"contentType": "application/json", "contentEncoding": "utf-8"}, "system property of the message; can be repeated, and replaces the defaults")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *id == "" {
			return config.Usagef("route test: --device is required, because routes and enrichments can refer to the device twin")
		}
		t := api.RoutingTest{DeviceID: *id, ModuleID: *module, Source: *r.source, Properties: *properties, SystemProperties: *system, Body: *body}
		if *body == "-" {
			_, b, err := a.ReadText("-", nil)
			if err != nil {
				return config.Usagef("route test: cannot read the message body for --body: %v", err)
			}
			if len(b) > devices.MaxMessage {
				return config.Usagef("route test: the body on standard input is larger than the message size limit of %s", config.Size(devices.MaxMessage))
			}
			t.Body = string(b)
		} else if err := cli.Typed("route test: --body", *body); err != nil {
			return err
		}
		if len(*r.endpoints) > 0 {
			t.Route = r.route("new")
		} else if *r.condition != "" {
			return config.Usagef("route test: --condition requires --endpoint; together they define a new route to test")
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			if err := c.Call(ctx, "POST", "/routing/test", nil, nil, t, &raw); err != nil {
				return err
			}
			var v api.RoutingVerdict
			err := json.Unmarshal(raw, &v)
			if err != nil {
				return fmt.Errorf("cannot decode the result of the route test: %w", err)
			}
			if f.JSON {
				err = f.PrintRaw(raw)
			} else {
				err = printVerdict(a.Stdout, &v)
			}
			// The hub's own events always have a content type.
			if err != nil || cmd.Flags().Changed("system") || !strings.EqualFold(t.Source, devices.SourceTelemetry) {
				return err
			}
			return warnAboutContentType(ctx, f, c, t, &v)
		})
	}
	return cmd
}

func printVerdict(out io.Writer, v *api.RoutingVerdict) error {
	w := cli.NewTable(out)
	fmt.Fprintln(w, "ROUTE\tMATCHED\tENDPOINTS\tREASON")
	for _, r := range v.Routes {
		w.Printf("%s\t%v\t%s\t%s\n", r.Name, r.Matched, strings.Join(r.Endpoints, ","), config.OneLine(r.Reason))
	}
	w.Printf("\n%s\n", v.Result)
	for _, c := range v.Copies {
		w.Printf("\nwould be written to the topic %s with these headers:\n", c.Topic)
		for _, name := range slices.Sorted(maps.Keys(c.Headers)) {
			w.Printf("  %s\t%s\n", name, config.OneLine(c.Headers[name]))
		}
	}
	return w.Flush()
}
