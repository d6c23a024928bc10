package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
)

// HubWindow closes every second, so that a gap in the results is visible.
const HubWindow = "HoppingWindow(second, 10, 1)"

const (
	MinNodes, MaxNodes = 2, 5
	// RestartDelay is when a node that ended is started again: late enough to see that
	// the hub does without it.
	RestartDelay = 10 * time.Second
)

// Hub is a hub of several nodes on this machine, to see what happens when some are
// killed. The log and each node are processes of this binary, with a directory each. This
// process is a client of theirs: it simulates devices, prints results, and tells who has
// which partitions.
type Hub struct {
	Name    string   // its name
	Binary  string   // of gemello
	Env     []string // of the processes
	Args    []string // configuration of the nodes
	Metrics string   // listeners.metrics of the first node; "": off
	Dir     string
	Restart time.Duration // after which a node that ended is started again
	Stdout  io.Writer
	Logger  *slog.Logger

	seed    string // address of the log
	nodes   []*demoNode
	silence demoSilence

	mu sync.Mutex // guards stdout, and of the nodes what changes
}

// RunHub runs until ctx ends, which is no error.
func RunHub(ctx context.Context, d *Hub, nodes int) error {
	if err := d.prepare(nodes); err != nil {
		return err
	}
	log, seed, err := child.StartLog(ctx, d.childOptions("log"), d.Binary,
		"--data", d.logDir(), "--listen", "127.0.0.1:0", "--log-level", "warn", "--"+cli.ParentFlagName)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return fmt.Errorf("demo: %w", err)
	}
	defer log.Kill()
	d.seed = seed
	outer := ctx
	g, ctx := errgroup.WithContext(outer)
	g.Go(func() error {
		select {
		case <-ctx.Done():
			return nil
		case <-log.Exited():
			return log.Failure()
		}
	})
	for _, n := range d.nodes {
		g.Go(func() error { return d.keepRunning(ctx, n) })
	}
	g.Go(func() error { return d.show(ctx) })
	if err := g.Wait(); err != nil && outer.Err() == nil {
		return fmt.Errorf("demo: %w", err)
	}
	return nil
}

func (d *Hub) logDir() string { return filepath.Join(d.Dir, "log") }

// prepare gives each node a directory and a name, and all the hub's key.
func (d *Hub) prepare(nodes int) error {
	entries, err := os.ReadDir(d.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return config.Usagef("cannot use the data directory: %v; choose another directory with --data", err)
	}
	key := filepath.Join(d.Dir, datadir.HubKeyFile)
	known := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == datadir.HubKeyFile }) &&
		!slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == datadir.FormatFile })
	if len(entries) > 0 && !known {
		return config.Usagef("the data directory %q contains files that do not belong to a multi-node demo (--nodes); choose an empty or new directory with --data", d.Dir)
	}
	for i := range nodes {
		name := string(rune('a' + i))
		n := &demoNode{name: name, data: filepath.Join(d.Dir, name), ready: make(chan struct{})}
		d.nodes = append(d.nodes, n)
		if err := os.MkdirAll(n.data, 0o700); err != nil {
			return config.Usagef("cannot use the data directory: %v; choose another directory with --data", err)
		}
		for file, text := range map[string]string{datadir.FormatFile: strconv.Itoa(datadir.Format), datadir.NodeNameFile: name} {
			if err := wholefile.Write(filepath.Join(n.data, file), []byte(text+"\n"), 0o600); err != nil {
				return err
			}
		}
	}
	if known {
		return nil
	}
	return child.WriteHubKey(key)
}

// childOptions are those of the log and of each node. With --end-with-stdin, they make the child
// exit when this process exits.
func (d *Hub) childOptions(name string) child.Options {
	return child.Options{Name: "node " + name, Log: filepath.Join(d.Dir, name+".log"), Env: d.Env, HoldStdin: true}
}

// say prints a line for people.
func (d *Hub) say(format string, args ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	fmt.Fprintf(d.Stdout, format+"\n", args...)
}

// show waits for all nodes, says what can be done, and shows what happens.
func (d *Hub) show(ctx context.Context) error {
	for _, n := range d.nodes {
		select {
		case <-n.ready:
		case <-ctx.Done():
			return nil
		}
	}
	login, err := logserver.NodeCredentials(d.logDir())
	if err != nil {
		return err
	}
	sasl := signin.SASL{Mechanism: login.Mechanism, User: login.User, Password: login.Password}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: []string{d.seed}, SASL: sasl, ClientID: "gemello-demo", Logger: d.Logger})
	if err != nil {
		return err
	}
	defer log.Close()
	if infos := d.Infos(); len(infos) > 0 {
		if err := Install(ctx, infos[0]); err != nil {
			return err
		}
		var text strings.Builder
		if cli.PrintConsoleLink(ctx, &text, infos[0], d.Logger); text.Len() > 0 {
			d.say("%s", strings.TrimSuffix(text.String(), "\n"))
		}
	}
	d.print(cli.SelfCommand())
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return d.followOwners(ctx, log) })
	g.Go(func() error { return d.followRows(ctx, log) })
	g.Go(func() error { return d.simulate(ctx) })
	return g.Wait()
}

// print says which process is which node, and what can be typed.
func (d *Hub) print(self string) {
	var b strings.Builder
	fmt.Fprintf(&b, "gemello is running a hub on %d nodes with %d simulated devices. Kill any node in another terminal:\n", len(d.nodes), demoDevices)
	var data, mqtt, metrics, psql []string
	for _, n := range d.nodes {
		info := d.infoOf(n)
		if info == nil {
			continue // it was killed already
		}
		fmt.Fprintf(&b, "  node %s               %s\n", n.name, killCommand(info.PID))
		data, mqtt = append(data, n.data), append(mqtt, info.Port("mqtts"))
		metrics, psql = append(metrics, metricsURL(info)), append(psql, psqlSuggestion(self, n.data, info))
	}
	fmt.Fprintf(&b, "Metrics are at %s.\n", strings.Join(metrics, ", "))
	fmt.Fprintf(&b, "A killed node restarts after %v. You can also try these commands, with the data directory of any node:\n", d.Restart)
	fmt.Fprintf(&b, "%sKafka clients read results at %s (see \"topic connect\"). MQTT is on the ports %s. Press Ctrl-C to stop the demo.\n",
		demoSuggestions(self, first(data))+first(psql), d.seed, strings.Join(mqtt, ", "))
	d.say("%s", strings.TrimSuffix(b.String(), "\n"))
}

// simulateFor bounds how long devices are made and first connected: nodes may be killed
// meanwhile.
const simulateFor = time.Minute

// simulate runs the devices. Each connects to any node that is there.
func (d *Hub) simulate(ctx context.Context) error {
	through := func() (all []string) {
		for _, info := range d.Infos() {
			all = append(all, cli.Reachable(first(info.Listen["mqtts"])))
		}
		return all
	}
	for start := time.Now(); ; {
		err := errors.New("no node is running in the demo cluster")
		if infos := d.Infos(); len(infos) > 0 {
			err = SimulateAt(ctx, infos[0], through, d.Logger)
		}
		if err == nil || time.Since(start) > simulateFor {
			return err
		}
		d.Logger.Debug("simulate devices", "err", err)
		if !pause.For(ctx, time.Second) {
			return nil
		}
	}
}
