package servecmd

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/oklog/run"
	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/verify/faults"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/demo"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/nodelist"
	"github.com/gemello/gemello/internal/sockowner"
)

func NewServeCmd(a *cli.App) *cobra.Command {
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
	source := cli.NewConfigSource(a, cmd.Flags())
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
	printConfig := cmd.Flags().Bool("print-config", false, "check the effective configuration and print it with secrets masked, then exit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		cfg, err := source.Load()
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
			window := demo.Window
			if several || bool(s.parent) {
				window = demo.HubWindow
			}
			if err := demo.Configure(cfg, window); err != nil {
				return err
			}
		}
		if err := s.trial.check(cfg.Hub); err != nil {
			return err
		}
		if *printConfig {
			return s.printConfig(cfg)
		}
		s.unknownVars = unknownVariables(a)
		ctx, stop := s.untilDrained(cmd.Context())
		defer stop()
		if several {
			return s.serveNodes(ctx, cfg, source.Args())
		}
		if s.cpuProfile != "" {
			end, err := cli.StartCPUProfile(s.cpuProfile)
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
func unknownVariables(a *cli.App) []string {
	return slices.DeleteFunc(config.UnknownVariables(a.Environ()), func(name string) bool {
		return name == nodelist.DirVariable || name == child.TrustVariable
	})
}

// trustsUnknownOwners reports whether a test or a benchmark has started the process with [child.TrustUnknownOwners].
// Nothing needs that on Linux, where it would admit every local user whenever a lookup fails.
func trustsUnknownOwners(a *cli.App) bool {
	return !sockowner.Supported && slices.Contains(a.Environ(), child.TrustUnknownOwners)
}

// server is one run of gemello serve or gemello edge run.
type server struct {
	app         *cli.App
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
	logger := hub.NewLogger(cfg.Logging, s.app.Stderr)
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
	cuts, err := s.trial.openCuts(ctx)
	if err != nil {
		return err
	}
	if s.trial.retention > 0 {
		cfg.Log.Retention = config.Duration(s.trial.retention)
	}
	cfg.Log.TrustUnknownOwners = trustsUnknownOwners(s.app)
	ready := make(chan *datadir.RunInfo, 1)
	var g run.Group
	o := hub.Options{
		Config: cfg, Logger: logger, Version: s.app.VersionText(), FreePorts: s.demo, Adopt: s.adopt, Clock: clock, Drain: s.drain,
		Ready:     func(info *datadir.RunInfo) { ready <- info },
		SyncDelay: s.syncDelay, FlushRecords: s.trial.flushRecords, FreeFile: s.trial.disk, Cuts: cuts,
	}
	added := features.Options{Demo: s.demo, History: s.trial.adaptHistory}
	faults.Fault(s.trial.fault).Plant(&o, &added)
	g.Add(func() error { return s.run(ctx, o, added) }, stop)
	if s.demo && !bool(s.parent) {
		g.Add(func() error {
			select {
			case <-ctx.Done():
				return nil
			case info := <-ready:
				return demo.Run(ctx, info, s.app.Stdout, logger)
			}
		}, stop)
	} else if w := s.app.Terminal(); w != nil && !bool(s.parent) {
		// Not one of the group: the first to return says how the process ends.
		var telling sync.WaitGroup
		defer telling.Wait()
		telling.Go(func() {
			select {
			case <-ctx.Done():
			case info := <-ready:
				cli.PrintConsoleLink(ctx, w, info, logger)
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
	if s.nodes < demo.MinNodes || s.nodes > demo.MaxNodes {
		return &config.Error{Key: "--nodes", Value: strconv.Itoa(s.nodes), Allowed: fmt.Sprintf("%d to %d", demo.MinNodes, demo.MaxNodes), Remedy: "omit --nodes to run a single node"}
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
	logger := hub.NewLogger(cfg.Logging, s.app.Stderr)
	hub.ConfineProcess(logger)
	binary, err := s.app.Executable()
	if err != nil {
		return err
	}
	remove, err := s.chooseData(cfg)
	if err != nil {
		return err
	}
	defer remove()
	args = slices.DeleteFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--data=") }) // each node has its own
	if cfg.Files.Dir == "" && cfg.Files.Account == "" {                                                // A cluster accepts uploads only into a shared directory.
		args = append(args, "--files.dir", cfg.FilesDir(cfg.Data))
	}
	// The demo ends by killing its nodes. Reading the list deletes their stale entries.
	defer nodelist.List(nodelist.Dir(s.app.LookupEnv))
	return demo.RunHub(ctx, &demo.Hub{Name: cfg.Hub, Binary: binary, Env: s.app.Environ(), Args: args, Metrics: cfg.Listeners.Metrics, Dir: cfg.Data, Restart: demo.RestartDelay, Stdout: s.app.Stdout, Logger: logger}, s.nodes)
}

// list adds this node to the user's list of running nodes until remove is called.
func (s *server) list(cfg *config.Config, logger *slog.Logger) (remove func()) {
	dir := nodelist.Dir(s.app.LookupEnv)
	if dir == "" {
		return func() {}
	}
	n := nodelist.Node{Data: datadir.Absolute(cfg.Data), PID: os.Getpid(), Hub: cfg.Hub}
	if s.demo && bool(s.parent) {
		n.Demo = filepath.Dir(n.Data)
	}
	remove, err := nodelist.Add(datadir.Absolute(dir), n)
	if err != nil {
		logger.Debug("cannot add this node to the list of running nodes; commands need --data to find it", "err", err)
		return func() {}
	}
	return remove
}

// untilDrained ends the context at the first interrupt or termination signal. While the node
// drains after that, a second one has it stop at once; any other signal ends the process.
func (s *server) untilDrained(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.parent {
		return s.parent.interruptible(ctx, s.app)
	}
	ctx, cancel := context.WithCancel(ctx)
	over, stop := context.WithCancel(context.WithoutCancel(ctx))
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		defer signal.Stop(signals)
		select {
		case <-signals:
		case <-over.Done():
			return
		}
		drains := s.drain.HasOthers()
		cancel()
		if !drains {
			return
		}
		select {
		case <-signals:
			s.drain.Hurry()
		case <-over.Done():
		}
	}()
	return ctx, func() {
		stop()
		cancel()
	}
}
