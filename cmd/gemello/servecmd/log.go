package servecmd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/logusers"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/logserver"
)

func NewLogCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "log --data DIR [--listen ADDR] [--auth FILE]",
		Short: "Run or inspect the embedded Kafka-compatible log",
		Long: "Run the embedded Kafka-compatible log as a separate process, so that several nodes can share it. Start each " +
			"node with --kafka ADDR to connect it to the log.\n\n" +
			"On Linux, programs that run as the same operating system user as the log, or as root, connect without a password. " +
			"Other nodes, and all nodes on macOS and Windows, sign in with the secret that the log writes into its directory: " +
			logserver.NodeFlags("DIR").String() + "\n\n" +
			"An address other than loopback requires --auth with " +
			"a users file, which replaces both ways to connect. Each line of that file has the form USER:PASSWORD [GRANT …], and lines that start with # are " +
			"comments.\n\n" +
			"A grant is read:PREFIX, write:PREFIX or admin:PREFIX, and applies to the topics whose names start with " +
			"PREFIX. If a line in the users file lists no grants, that user can read and write every topic.\n\n" +
			"The users that you create with 'gemello user create' can sign in too, with the rights of their role.",
		Args:    cobra.NoArgs,
		Example: "gemello log --data ./log --listen 127.0.0.1:9092",
	}
	f := &logFlags{app: a}
	fs := cmd.Flags()
	fs.StringVar(&f.data, "data", "", "directory where the log is stored; only one process can use it at a time")
	fs.StringVar(&f.listen, "listen", "127.0.0.1:9092", "address to listen on, or several addresses separated by commas")
	fs.StringVar(&f.advertise, "advertise", "", "address (host:port) to advertise to clients, one per listen address (default: the listen address)")
	fs.StringVar(&f.auth, "auth", "", "users file; clients must then authenticate with SASL/SCRAM")
	fs.StringVar(&f.hub, "hub", "", "name of the hub whose users can sign in (default: the only hub that the log stores)")
	fs.StringVar(&f.cert, "tls-cert", "", "PEM file with the TLS certificate (default: no TLS)")
	fs.StringVar(&f.key, "tls-key", "", "PEM file with the private key of the TLS certificate")
	f.retention, f.retentionBytes = config.Default().Log.Retention, config.Default().Log.RetentionBytes
	retention := &cli.KeyFlag{Kind: "duration", Shown: f.retention.String()}
	f.maxTransaction = config.Default().Log.MaxTransaction
	maxTransaction := &cli.KeyFlag{Kind: "duration", Shown: f.maxTransaction.String()}
	retentionBytes := &cli.KeyFlag{Kind: "size", Shown: f.retentionBytes.String()}
	fs.Var(retention, "retention", "how long to keep records in topics that have no retention setting of their own")
	fs.Var(retentionBytes, "retention-bytes", "maximum total size of all topics")
	fs.Var(maxTransaction, "max-transaction", "maximum transaction timeout that a client can request")
	fs.StringVar(&f.metrics, "metrics", "", "address on which to serve /metrics, without authentication (default: off)")
	fs.StringVar(&f.logging.Level, "log-level", "info", "logging level: debug, info, warn or error")
	fs.DurationVar(&f.housekeeping, "housekeeping", 0, "interval between runs of retention and compaction")
	fs.DurationVar(&f.syncDelay, "sync-delay", 0, "minimum duration of each disk sync")
	f.clock.add(fs)
	f.parent.add(fs)
	fs.StringVar(&f.cpuProfile, "cpuprofile", "", "write a CPU profile of the whole run to this file")
	for _, name := range []string{"housekeeping", "sync-delay", "cpuprofile"} {
		_ = fs.MarkHidden(name) // for gemello verify and gemello bench
	}
	cmd.AddCommand(newLogToolCmds(a)...)
	f.logging.Format = "text"
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for _, s := range []struct {
			name string
			flag *cli.KeyFlag
			set  func([]byte) error
		}{{"--retention", retention, f.retention.UnmarshalText}, {"--retention-bytes", retentionBytes, f.retentionBytes.UnmarshalText}, {"--max-transaction", maxTransaction, f.maxTransaction.UnmarshalText}} {
			if n := len(s.flag.Texts); n > 0 {
				if err := s.set([]byte(s.flag.Texts[n-1])); err != nil {
					return &config.Error{Key: s.name, Value: s.flag.Texts[n-1], Allowed: err.Error()}
				}
			}
		}
		return f.run(cmd)
	}
	return cmd
}

// logMemory is the soft limit of a log that runs alone: memtables and cache are
// about 75 MB of it, whatever the log's size.
const logMemory = 96 << 20

// logFlags are the settings of gemello log.
type logFlags struct {
	app                     *cli.App
	data, listen, advertise string
	addresses               config.LogAddresses // what the last two say
	auth, hub, cert, key    string
	metrics                 string
	cpuProfile              string
	retention               config.Duration
	maxTransaction          config.Duration
	retentionBytes          config.Size
	housekeeping, syncDelay time.Duration
	clock                   trialClock
	parent                  parentFlag
	logging                 config.LoggingConfig
}

func (f *logFlags) run(cmd *cobra.Command) error {
	logger := hub.NewLogger(f.logging, f.app.Stderr)
	o, err := f.options(logger)
	if err != nil {
		return err
	}
	hub.ConfineProcess(logger)
	ctx, stop := f.parent.interruptible(cmd.Context(), f.app)
	defer stop()
	if o.Clock, err = f.clock.open(ctx, logger); err != nil {
		return err
	}
	memory.Limit(ctx, logMemory)
	if f.cpuProfile != "" {
		end, err := cli.StartCPUProfile(f.cpuProfile)
		if err != nil {
			return config.Usagef("--cpuprofile: %v", err)
		}
		defer end()
	}
	stopMetrics, err := f.serveMetrics(&o)
	if err != nil {
		return err
	}
	defer stopMetrics()
	// The log itself would say that a port is taken, this says by whom.
	sockets, err := listen.NewBinder(false).BindLog(&config.Config{}, "--listen", f.addresses.Listen)
	if err != nil {
		return err
	}
	hub.ServeOn(&o, hub.Endpoints(&f.addresses, sockets))
	server, err := logusers.Start(ctx, o, f.hub)
	if err != nil {
		return config.Usagef("%v", err)
	}
	for _, addr := range server.Addrs() {
		if _, err := fmt.Fprintf(f.app.Stdout, "listening on %s\n", addr); err != nil {
			return errors.Join(err, server.Close())
		}
	}
	<-ctx.Done()
	return server.Close()
}

// serveMetrics gives the log a registry and shows what is in it.
func (f *logFlags) serveMetrics(o *logserver.Options) (stop func(), err error) {
	if f.metrics == "" {
		return func() {}, nil
	}
	socket, err := net.Listen("tcp", f.metrics)
	if err != nil {
		return nil, config.Usagef("cannot listen on the address given with --metrics: %v; choose another address", err)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	o.Registerer, o.Pools = registry, &share.Registry{}
	registry.MustRegister(o.Pools)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	return listen.NewBinder(false).ServeMetricsOn([]net.Listener{socket}, mux), nil
}

// options checks the flags.
func (f *logFlags) options(logger *slog.Logger) (logserver.Options, error) {
	o := logserver.Options{
		Dir: f.data, SyncWrites: true, MaxTransactionTimeout: time.Duration(f.maxTransaction),
		Retention: time.Duration(f.retention), RetentionBytes: int64(f.retentionBytes), Logger: logger,
		Housekeeping: f.housekeeping, ShareSecret: true, TrustUnknownOwners: trustsUnknownOwners(f.app),
	}
	if f.syncDelay > 0 {
		o.FS = logserver.SlowDisk(f.syncDelay)
	}
	if f.data == "" {
		return o, config.Usagef("log: --data is required; specify the directory where the log is stored")
	}
	if d := time.Duration(f.maxTransaction); d < time.Second || d > config.MaxTransaction {
		return o, &config.Error{Key: "--max-transaction", Value: f.maxTransaction.String(), Allowed: "1s to " + config.Duration(config.MaxTransaction).String()}
	}
	f.addresses = config.LogAddresses{ListenKey: "--listen", AdvertiseKey: "--advertise", Users: f.auth != "", Remedy: "listen on 127.0.0.1, or specify a users file with --auth"}
	// They take any text.
	_ = f.addresses.Listen.UnmarshalText([]byte(f.listen))
	_ = f.addresses.Advertise.UnmarshalText([]byte(f.advertise))
	if err := f.addresses.Check(); err != nil {
		return o, err
	}
	if f.auth != "" {
		var err error
		if o.Users, o.Grants, err = hub.ReadUsers("--auth", f.auth); err != nil {
			return o, err
		}
	}
	switch {
	case (f.cert == "") != (f.key == ""):
		return o, config.Usagef("--tls-cert and --tls-key must be used together")
	case f.cert != "":
		pair, err := textfile.LoadKeyPair(f.cert, f.key)
		if err != nil {
			return o, config.Usagef("cannot load the TLS certificate: %v; check --tls-cert and --tls-key", err)
		}
		o.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}}
	}
	return o, nil
}
