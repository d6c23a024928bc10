package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench/devices"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/shellword"
)

const (
	// Dashboard and the following are names in examples/demo.
	Dashboard         = "fleet"
	demoType          = "thermostat"
	demoPipeline      = "temperature"
	demoSitePipeline  = "temperature-by-site"
	demoActorPipeline = "thermostat"
	// demoConnections stays within the limit of open files that every user has.
	demoConnections = 1000
	// demoRows is how many rows of each window are printed.
	demoRows = 5

	// Window closes every five seconds, which is soon enough to wait for.
	Window = "HoppingWindow(second, 60, 5)"
)

// Configure adapts a configuration to the demo: it must be loopback only, and by default it logs only
// warnings, serves SQL tools, and allows webhooks on this machine. Ports that are in use are replaced later,
// when the listeners open.
func Configure(c *config.Config, window string) error {
	if !c.LoopbackOnly() {
		return c.Bad("hostnames", c.Hostnames[0], "localhost and loopback addresses with --demo", "run gemello serve without --demo")
	}
	for _, e := range c.Listeners.Entries() {
		if host, _, err := net.SplitHostPort(e.Addr); err == nil && host != "" && !config.IsLoopbackName(host) {
			return c.Bad(e.Key, e.Addr, "a loopback address with --demo", "")
		}
	}
	if _, given := c.Origin["logging.level"]; !given {
		c.Logging.Level = "warn" // results share the terminal
	}
	if _, given := c.Origin["listeners.postgres"]; !given {
		c.Listeners.Postgres = ":5432"
	}
	if _, given := c.Origin["limits.connections"]; !given {
		c.Limits.Connections = demoConnections
	}
	if _, given := c.Origin["routing.private_webhooks"]; !given {
		c.Routing.PrivateWebhooks = true
	}
	return addResources(c, window)
}

// Run installs the resources, prints what to type next, sends telemetry and shows results until ctx
// ends. It is a client of the node like any other.
func Run(ctx context.Context, info *datadir.RunInfo, stdout io.Writer, logger *slog.Logger) error {
	if info.Admin == "" {
		return config.Usagef("listeners.admin: the demo needs the admin listener; remove the empty setting or set an address")
	}
	if err := Install(ctx, info); ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	c, err := clientOf(info)
	if err != nil {
		return err
	}
	defer c.Close()
	c.Run = info
	cli.PrintConsoleLink(ctx, stdout, info, logger)
	printDemo(stdout, info, cli.SelfCommand())

	outer := ctx
	g, ctx := errgroup.WithContext(outer)
	g.Go(func() error { return simulateDemo(ctx, c, info, nil, logger) })
	g.Go(func() error { return followDemo(ctx, c, stdout) })
	if err := g.Wait(); err != nil && outer.Err() == nil {
		return fmt.Errorf("demo: %w", err)
	}
	return nil // interrupted, which is how a demo ends
}

// printDemo prints what the user can try next.
func printDemo(w io.Writer, info *datadir.RunInfo, self string) {
	fmt.Fprintf(w, `gemello is running with %d simulated devices at %d sites. Try these commands in another terminal:
%sMetrics are at %s, and Kafka clients read results at %s (see "topic connect").
MQTT is on port %s and HTTPS on port %s. Press Ctrl-C to stop the demo.
`, demoDevices, len(demoSites()), demoSuggestions(self, filepath.Dir(info.TokenFile))+psqlSuggestion(self, filepath.Dir(info.TokenFile), info),
		metricsURL(info), first(info.Kafka), info.Port("mqtts"), info.Port("https"))
}

// metricsURL returns where a demo node serves its metrics: on the metrics listener if that is on,
// and otherwise on the admin listener.
func metricsURL(info *datadir.RunInfo) string {
	if addrs := info.Listen["metrics"]; len(addrs) > 0 {
		return "http://" + addrs[0] + "/metrics"
	}
	return info.Admin + "/metrics"
}

// demoSuggestions lists commands that work against the demo node with the given data directory.
func demoSuggestions(self, data string) string {
	var b strings.Builder
	for _, s := range [][2]string{
		{"results per device", "tail " + demoPipeline + " --values"},
		{"results per site", "tail " + demoSitePipeline + " --values"},
		{"explain a pipeline", "pipeline explain " + demoPipeline},
		{"an actor's state", "pipeline state " + demoActorPipeline + " demo-0001"},
		{"two firmwares", "type show " + demoType},
		{"one device's history", "history demo-0001 --from 1m"},
		{"a new alarm a minute", "alarm list --all"},
		{"heat up a device", `twin patch demo-0001 '{"properties":{"desired":{"` + devices.TargetTemperature + `":30}}}'`},
		{"create your device", "device create mine"},
		{"get its credentials", "connection-string --device mine"},
		{"trust the hub's CA", "trust"},
	} {
		fmt.Fprintf(&b, "  %-21s%s %s --data %s\n", s[0], self, s[1], shellword.Quote(data))
	}
	return b.String()
}

// psqlSuggestion continues the list of demoSuggestions with the way to connect a SQL tool to a node. It returns
// "" if the node has no such listener.
func psqlSuggestion(self, data string, info *datadir.RunInfo) string {
	host, port, err := net.SplitHostPort(first(info.Listen[listen.Postgres]))
	if err != nil {
		return ""
	}
	return fmt.Sprintf("  %-21s%s user create analyst --role viewer --data %s\n  %-21spsql -h %s -p %s -U analyst -c 'SELECT * FROM devices LIMIT 5'\n",
		"get a SQL password", self, shellword.Quote(data), "use it in a SQL tool", host, port)
}

// followDemo prints result rows as windows close.
func followDemo(ctx context.Context, c *cli.AdminClient, stdout io.Writer) error {
	rows := &demoTable{out: stdout}
	for {
		err := c.Tail(ctx, demoPipeline, cli.TailOptions{From: "start", Follow: true}, rows.add)
		// Until the first window closes the topic may not be there.
		if client.StatusOf(err) != http.StatusNotFound {
			return err
		}
		if !pause.For(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// demoTable prints the first rows of each window.
type demoTable struct {
	out   io.Writer
	end   string
	shown int
}

func (t *demoTable) add(line []byte) error {
	var record struct{ Value json.RawMessage }
	if err := json.Unmarshal(line, &record); err != nil {
		return fmt.Errorf("cannot read a result row: %w", err)
	}
	var row struct{ WindowEnd string }
	if err := json.Unmarshal(record.Value, &row); err != nil {
		return nil // a pipeline of the user's may write what it likes
	}
	if row.WindowEnd != t.end {
		t.end, t.shown = row.WindowEnd, 0
	}
	t.shown++
	var err error
	switch {
	case t.shown <= demoRows:
		_, err = fmt.Fprintf(t.out, "%s\n", record.Value)
	case t.shown == demoRows+1:
		_, err = fmt.Fprintf(t.out, "… and the other devices of this window\n")
	}
	return err
}

func first(s []string) string {
	if len(s) == 0 {
		return "-"
	}
	return s[0]
}
