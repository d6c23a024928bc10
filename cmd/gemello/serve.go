package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/oklog/run"
	"github.com/spf13/cobra"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/nodelist"
)

func newServeCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Start a node (the gemello server)",
		Long: "Start a node and run it until you press Ctrl-C. One node is a complete hub, and several nodes can form a " +
			"cluster.\n\n" +
			"You can set each configuration key in the configuration file, in an environment variable (such as " +
			"GEMELLO_LOG_LISTEN) or with a flag (such as --log.listen). Flags override environment variables, and " +
			"environment variables override the file.",
		Example: "gemello serve --demo\n" +
			"gemello serve --data ./data\n" +
			"gemello serve --data ./data --hostname hub.example.com\n" +
			"gemello serve --config gemello.yaml",
		Args: cobra.NoArgs,
	}
	cmd.Flags().SortFlags = false
	source := newConfigSource(a, cmd.Flags())
	s := &server{app: a, drain: hub.NewDrain(), run: serveHub}
	cmd.Flags().BoolVar(&s.demo, "demo", false, "run a demo with simulated devices and sample pipelines; it uses a temporary data directory and free loopback ports")
	cmd.Flags().IntVar(&s.nodes, "nodes", 0, "with --demo, run a cluster of this many nodes (2 to 5), each in a separate process that you can kill")
	cmd.Flags().BoolVar(&s.adopt, "adopt", false, "use the hub's existing topics in Kafka, even though they were created by a node with a different data directory")
	cmd.Flags().StringVar(&s.cpuProfile, "cpuprofile", "", "write a CPU profile of the whole run to this file")
	cmd.Flags().DurationVar(&s.syncDelay, "sync-delay", 0, "minimum duration of each disk sync of the embedded log")
	for _, name := range []string{"cpuprofile", "sync-delay"} {
		cobra.CheckErr(cmd.Flags().MarkHidden(name)) // for gemello bench
	}
	s.trial.add(cmd.Flags())
	s.parent.add(cmd.Flags())
	printConfig := cmd.Flags().Bool("print-config", false, "print the effective configuration with secrets masked, then exit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		cfg, err := source.load()
		if err != nil {
			return err
		}
		several := cmd.Flags().Changed("nodes")
		if several {
			if err := s.checkNodes(cfg); err != nil {
				return err
			}
		}
		if s.demo {
			window := demoWindow
			if several || bool(s.parent) {
				window = demoHubWindow
			}
			if err := demoConfig(cfg, window); err != nil {
				return err
			}
		}
		if err := s.trial.check(cfg.Hub); err != nil {
			return err
		}
		if *printConfig {
			return cfg.Print(a.stdout)
		}
		s.unknownVars = a.unknownVariables()
		ctx, stop := s.untilDrained(cmd.Context())
		defer stop()
		if several {
			return s.serveNodes(ctx, cfg, source.args())
		}
		if s.cpuProfile != "" {
			end, err := startCPUProfile(s.cpuProfile)
			if err != nil {
				return config.Usagef("--cpuprofile: %v", err)
			}
			defer end()
		}
		return s.serve(ctx, cfg)
	}
	return cmd
}

// unknownVariables returns the environment variables that look like configuration keys but are none.
func (a *app) unknownVariables() []string {
	return slices.DeleteFunc(config.UnknownVariables(a.environ()), func(name string) bool { return name == nodelist.DirVariable })
}

// server is one run of gemello serve or gemello edge run.
type server struct {
	app         *app
	demo, adopt bool
	nodes       int // of a demo with several
	cpuProfile  string
	syncDelay   time.Duration
	trial       trial
	parent      parentFlag
	unknownVars []string
	drain       *hub.Drain
	run         func(context.Context, hub.Options, features.Options) error // runs the node as a hub or as a gateway
}

// serveHub runs a node of a hub with all features.
func serveHub(ctx context.Context, o hub.Options, f features.Options) error {
	o.Features = features.All(f)
	return hub.Serve(ctx, o)
}

// serve runs the node and what accompanies it; the first to return ends all.
func (s *server) serve(ctx context.Context, cfg *config.Config) error {
	logger := hub.NewLogger(cfg.Logging, s.app.stderr)
	hub.ConfineProcess(logger)
	for _, name := range s.unknownVars {
		logger.Warn("ignoring an environment variable that does not match any configuration key; check the variable's spelling", "name", name)
	}
	remove, err := s.chooseData(cfg)
	if err != nil {
		return err
	}
	defer remove()
	defer s.list(cfg, logger)()
	clock, err := s.trial.clock.open(ctx, logger)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := func(error) { cancel() }
	network, err := s.trial.network(ctx)
	if err != nil {
		return err
	}
	if s.trial.retention > 0 {
		cfg.Log.Retention = config.Duration(s.trial.retention)
	}
	ready := make(chan *datadir.RunInfo, 1)
	var g run.Group
	o := hub.Options{
		Config: cfg, Logger: logger, Version: s.app.versionText(), FreePorts: s.demo, Adopt: s.adopt, Clock: clock, Drain: s.drain,
		Ready:     func(info *datadir.RunInfo) { ready <- info },
		SyncDelay: s.syncDelay, FlushRecords: s.trial.flushRecords, FreeFile: s.trial.disk, Net: network,
	}
	added := features.Options{History: s.trial.adaptHistory}
	fault(s.trial.fault).plant(&o, &added)
	g.Add(func() error { return s.run(ctx, o, added) }, stop)
	if s.demo && !bool(s.parent) {
		g.Add(func() error {
			select {
			case <-ctx.Done():
				return nil
			case info := <-ready:
				return runDemo(ctx, info, s.app.stdout, logger)
			}
		}, stop)
	} else if w := s.app.terminal(); w != nil && !bool(s.parent) {
		// Not one of the group: the first to return says how the process ends.
		var telling sync.WaitGroup
		defer telling.Wait()
		telling.Go(func() {
			select {
			case <-ctx.Done():
			case info := <-ready:
				printConsoleLink(ctx, w, info, logger)
			}
		})
	}
	return g.Run()
}

// chooseData gives a demo without --data a directory that goes with it.
func (s *server) chooseData(cfg *config.Config) (remove func(), err error) {
	if _, given := cfg.Origin["data"]; !s.demo || given {
		return func() {}, nil
	}
	dir, err := os.MkdirTemp("", "gemello-demo-")
	if err != nil {
		return nil, config.Usagef("cannot create a temporary data directory: %v; specify a directory with --data", err)
	}
	cfg.Data = dir
	return func() { os.RemoveAll(dir) }, nil
}

// checkNodes refuses what a demo with several nodes can't be given: their addresses, and
// where the log is, are its own choice. The exception is listeners.metrics, because a scraper
// needs ports that are known in advance.
func (s *server) checkNodes(c *config.Config) error {
	if !s.demo {
		return config.Usagef("--nodes requires --demo; to run a real cluster, start each node separately with --cluster.listen")
	}
	if s.nodes < minDemoNodes || s.nodes > maxDemoNodes {
		return &config.Error{Key: "--nodes", Value: strconv.Itoa(s.nodes), Allowed: fmt.Sprintf("%d to %d", minDemoNodes, maxDemoNodes), Remedy: "omit --nodes to run a single node"}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Origin)) {
		for _, own := range []string{"cluster.", "listeners.", "log.advertise", "log.auth_file", "log.kafka", "log.listen", "log.sasl", "log.tls", "node.", "secrets."} {
			if strings.HasPrefix(key, own) && key != "listeners.metrics" {
				return config.Usagef("%s: %s cannot be used with --nodes, because the demo sets it automatically; remove the setting", c.Origin[key], key)
			}
		}
	}
	return nil
}

// serveNodes runs a demo with several nodes.
func (s *server) serveNodes(ctx context.Context, cfg *config.Config, args []string) error {
	logger := hub.NewLogger(cfg.Logging, s.app.stderr)
	hub.ConfineProcess(logger)
	binary, err := s.app.executable()
	if err != nil {
		return err
	}
	remove, err := s.chooseData(cfg)
	if err != nil {
		return err
	}
	defer remove()
	if cfg.Files.Dir == "" && cfg.Files.Account == "" { // A cluster accepts uploads only into a shared directory.
		args = append(args, "--files.dir", cfg.FilesDir(cfg.Data))
	}
	// The demo ends by killing its nodes. Reading the list deletes their stale entries.
	defer nodelist.List(nodelist.Dir(s.app.lookupEnv))
	return runDemoHub(ctx, &demoHub{hub: cfg.Hub, binary: binary, env: s.app.environ(), args: args, metrics: cfg.Listeners.Metrics, dir: cfg.Data, restart: demoRestart, stdout: s.app.stdout, logger: logger}, s.nodes)
}
