package hub

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/logusers"
	"github.com/gemello/gemello/hub/memory"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// openLog starts the embedded log when no Kafka is configured and returns how
// to reach the log.
func openLog(ctx context.Context, cfg *config.Config, env *Env, disk *nodeDisk, shares memory.Shares, registry prometheus.Registerer, floor *retentionFloor) (eventlog.Options, func() error, error) {
	if len(cfg.Log.Kafka) > 0 {
		o, err := remoteLog(cfg, env)
		o.Registerer, o.ReadBytes = registry, shares.Readers
		return o, func() error { return nil }, err
	}
	o := logOptions(cfg, env)
	o.Registerer, o.ReadBytes = registry, shares.Readers
	bo := logserver.Options{
		Dir: env.Data.Join("log"), SyncWrites: true, Pools: env.Pools,
		Reserved: EmbeddedAccess(cfg.Hub), TrustUnknownOwners: cfg.Log.TrustUnknownOwners,
		Retention: time.Duration(cfg.Log.Retention), RetentionBytes: int64(cfg.Log.RetentionBytes),
		MaxTransactionTimeout: time.Duration(cfg.Log.MaxTransaction),
		Floor:                 floor.get, HeldBack: floor.raise, Clock: env.Clock, Logger: env.Logger, Registerer: registry,
	}
	ServeOn(&bo, Endpoints(cfg.LogAddresses(), env.Listeners.Log))
	bo.More = append(bo.More, kafkaTLSEndpoints(cfg, env)...)
	shares.BoundLog(&bo)
	var err error
	if bo.Users, bo.Grants, err = logUsersOf(cfg); err != nil {
		return o, nil, err
	}
	if env.SyncDelay > 0 {
		bo.FS = logserver.SlowDisk(env.SyncDelay)
	}
	if disk.quota != nil {
		bo.FS = disk.quota
	}
	server, err := logusers.Start(ctx, bo, cfg.Hub)
	if err != nil {
		return o, nil, config.Usagef("%w", err)
	}
	o.Server = server.Server
	return o, server.Close, nil
}

func logUsersOf(cfg *config.Config) (users []logserver.User, grants map[string][]access.Grant, err error) {
	if cfg.Log.AuthFile != "" {
		users, grants, err = ReadUsers("log.auth_file", cfg.Log.AuthFile)
	}
	for _, u := range users {
		// One without grants could write what is the node's alone.
		if len(grants[u.Name]) == 0 {
			return nil, nil, config.Usagef("log.auth_file: %s: user %q has no grant (permission on topics); add read:PREFIX, write:PREFIX or admin:PREFIX", cfg.Log.AuthFile, u.Name)
		}
	}
	return users, grants, err
}

func logOptions(cfg *config.Config, env *Env) eventlog.Options {
	return eventlog.Options{
		Seeds: cfg.Log.Kafka, ClientID: "gemello", Logger: env.Logger,
		Replication: int16(cfg.Log.Replication), MinInsync: int16(cfg.Log.MinInsync), Clock: env.Clock,
		SyncWait: syncWait(cfg),
	}
}

// syncWait returns log.sync_wait, whose default is longer for many partitions on Kafka. A node's messages
// spread over all partitions, and Kafka's CPU time grows with the number of batches. The embedded log
// writes all partitions together.
func syncWait(cfg *config.Config) time.Duration {
	const manyPartitions, longerWait = 64, 160 * time.Millisecond
	if cfg.Origin["log.sync_wait"] == "" && len(cfg.Log.Kafka) > 0 && cfg.Log.Partitions >= manyPartitions {
		return longerWait
	}
	return time.Duration(cfg.Log.SyncWait)
}

// remoteLog returns how to reach the log of another process.
func remoteLog(cfg *config.Config, env *Env) (eventlog.Options, error) {
	o := logOptions(cfg, env)
	o.SASL = cfg.Log.SASL.Credentials()
	var err error
	o.TLS, err = kafkaTLS(&cfg.Log.TLS)

	switch {
	case env.Cuts != nil && o.TLS != nil:
		return o, config.Usagef("--net-cut-by cannot be used together with log.tls")
	case env.Cuts != nil:
		o.DialContext = env.Cuts.Named("log")
	case env.Network != nil:
		const timeout = 10 * time.Second // as the log's client has on the machine's network
		o.DialContext = sockets.TLSDialer(env.Network, &net.Dialer{Timeout: timeout}, o.TLS)
		o.SASL.TokenClient = &http.Client{Timeout: timeout, Transport: &http.Transport{DialContext: env.Network.DialContext, DisableKeepAlives: true}}
	}
	return o, err
}

// RemoteLog returns client options for the log, for commands that run outside a node. A nil network is
// the machine's.
func RemoteLog(cfg *config.Config, network sockets.Network, logger *slog.Logger) (eventlog.Options, error) {
	return remoteLog(cfg, &Env{Logger: logger, Network: network})
}

// EmbeddedAccess is what the hub keeps for itself in a log that others use as
// well (design 6).
func EmbeddedAccess(hub string) access.Reserved {
	r := access.Reserved{PrivatePrefixes: []string{eventlog.WebhookPrefix(hub), eventlog.ActorStatePrefix(hub)}, Owner: hub}
	for _, t := range eventlog.AllHubTopics(hub, 1, eventlog.HubTopicOptions{}) {
		if t.Internal {
			r.Private = append(r.Private, t.Name)
		} else {
			r.ReadOnly = append(r.ReadOnly, t.Name)
		}
	}
	return r
}

func kafkaTLS(c *config.KafkaTLS) (*tls.Config, error) {
	if !c.Enabled {
		return nil, nil
	}
	t := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CA != "" {
		pool, err := textfile.LoadPool(c.CA)
		if err != nil {
			return nil, config.Usagef("log.tls.ca: %w", err)
		}
		t.RootCAs = pool
	}
	if c.Cert != "" {
		pair, err := textfile.LoadKeyPair(c.Cert, c.Key)
		if err != nil {
			return nil, config.Usagef("log.tls.cert: %w", err)
		}
		t.Certificates = []tls.Certificate{pair}
	}
	return t, nil
}

// Endpoints gives each socket the address that its clients are told.
func Endpoints(l *config.LogAddresses, sockets []net.Listener) []logserver.Endpoint {
	all := make([]logserver.Endpoint, len(sockets))
	for i, s := range sockets {
		all[i].Listener = s
		if len(l.Advertise) > 0 {
			all[i].Advertise = l.Advertise[i]
		}
	}
	return all
}

// ServeOn has the log serve all endpoints. Without an endpoint, only this process can reach the log.
func ServeOn(o *logserver.Options, all []logserver.Endpoint) {
	if len(all) == 0 {
		o.Listener = logserver.NoSocket()
		return
	}
	o.Listener, o.Advertise, o.More = all[0].Listener, all[0].Advertise, all[1:]
}
