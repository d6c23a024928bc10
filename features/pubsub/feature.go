package pubsub

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/loginapi"
	"github.com/gemello/gemello/features/pubsub/logins"
	"github.com/gemello/gemello/features/pubsub/pubsubapi"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/rightsapi"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/features/pubsub/supervisor"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// startWait is how long a starting node keeps its ports closed for a broker that is still loading. A device
// that signs in like an Azure device resumes its subscriptions only if the broker is loaded by then.
const startWait = time.Second

// Feature returns the feature that passes messages between MQTT clients. If wrap is not nil, it replaces
// the broker that the MQTT server uses, for a fault test.
func Feature(exports *Exports, wrap func(bus.Broker) bus.Broker) hub.Feature {
	return hub.Feature{Name: "pubsub", Topics: topics, Open: func(p *hub.Parts) (*hub.Hooks, error) {
		shared := newLogins(p)
		exports.logins = shared
		keeper := rights.New(rights.Options{
			Logins: shared, Hub: p.Config.Hub, Groups: p.Groups, AlarmTopic: p.Actors.SharedSettings().AlarmTopic,
			SharedGateways: func(m group.Members) []string { return p.Actors.Sensors().Shared(m) },
			Settings:       p.Actors.SharedSettings(), Users: p.Users, Devices: p.Actors, Refused: p.Refused, Now: p.Clock.Now, Logger: p.Logger,
		})
		hooks := &hub.Hooks{}
		var admin pubsubapi.Options
		if p.Config.MQTT.Broker {
			var s *supervisor.Supervisor
			role := p.Lead(lead.Job{Name: "mqtt broker", Run: func(ctx context.Context) { s.Sweep(ctx) }})
			s = supervisor.Start(supervisorOptions(p, keeper, role))
			exports.publisher = s
			hooks = brokerHooks(p, s, keeper, shared)
			if wrap != nil {
				hooks.Broker = wrap(s)
			}
			admin = pubsubapi.Options{
				Router: s.Router, NotReady: s.NotReady, Rights: keeper, Groups: p.Groups, MaxMessage: hub.MQTTLimit(p.Config),
				Node: p.Node, Peers: p.Actors, Audit: p.Actors.SharedSettings().Audit, Now: p.Clock.Now,
			}
			hooks.Calls = pubsubapi.Calls(admin)
		}
		hooks.Resources = []resource.Source{keeper.Source()}
		hooks.TagReaders = []groups.Source{groups.FromFunc("mqtt", protect.Reader{What: "an MQTT rule", Rights: true}, keeper.ProtectedTags)}
		hooks.AdminRoutes = func(a *api.Admin) (routes []rest.Route) {
			routes = append(routes, rightsapi.Routes(rightsapi.Options{Rights: keeper, Broker: p.Config.MQTT.Broker})...)
			routes = append(routes, loginapi.Routes(loginapi.Options{Logins: shared, Topics: keeper.LoginTopics, Config: p.Config})...)
			routes = append(routes, pubsubapi.Routes(admin, a.AdmitSearch)...)
			return routes
		}
		return hooks, nil
	}}
}

func newLogins(p *hub.Parts) *logins.Store {
	return logins.New(logins.Options{
		Settings: p.Actors.SharedSettings(), Sealer: p.Sealer, Now: p.Clock.Now, Logger: p.Logger, Registerer: p.Registerer,
		Users: p.Users, Identity: p.Actors.SealedIdentity,
		Ready:   func() error { return p.Actors.CheckLevel(actors.LevelChanges, "changes of shared logins") },
		Gateway: func(name, generation string) bus.Gateway { return p.Access.LoginGateway(name, generation) },
	})
}

func supervisorOptions(p *hub.Parts, r router.Rights, role *lead.Role) supervisor.Options {
	shares, logBytes := &p.Memory.Shares, p.Config.MQTT.RetentionBytes
	if total := p.Config.Log.RetentionBytes; total > 0 && !p.Log.Remote() {
		logBytes = min(logBytes, total)
	}
	return supervisor.Options{
		Hub: p.Config.Hub, LogTopic: logTopic(p.Config),
		Claim:   func(ctx context.Context) error { return p.Topics.Claim(ctx, topics(p.Config.Hub)...) },
		Process: p.Actors.Process(), Runs: p.Actors.ProcessRuns, Alone: p.OtherNodes == nil,
		// A single node that still recovers cannot admit devices, so their wills must not become due.
		Leads:  func() bool { return role.Leads() && (p.OtherNodes != nil || p.Actors.Runs(0)) },
		Limits: state.Limits{RetainedBytes: shares.MQTTRetained, SessionBytes: shares.MQTTSessions},
		Router: router.Options{
			Log: p.Log, Rights: r, Refused: p.Refused, OrphanedWill: orphanedWills(p), LoginWill: loginWills(p), LogBytes: int64(logBytes),
			// The router's appends take half as much again as its cache.
			CacheBytes: shares.MQTTRouter / 3, SubscriptionBytes: shares.MQTTRouter / 2,
			Pools: p.Pools, Logger: p.Logger, Registerer: p.Registerer, Now: p.Clock.Now,
		},
	}
}

// topics declares the broker's topics. Only the supervisor creates the log, with the retention of logTopic.
func topics(hubName string) []backup.OwnedTopic {
	const owner = "the MQTT broker"
	return []backup.OwnedTopic{
		{TopicSpec: eventlog.MQTTLogTopic(hubName, 0, 0), Owner: owner},
		{TopicSpec: eventlog.MQTTStateTopic(hubName), Owner: owner, Backup: backupfile.KindMQTT},
	}
}

func logTopic(c *config.Config) eventlog.TopicSpec {
	return eventlog.MQTTLogTopic(c.Hub, time.Duration(c.MQTT.Retention), int64(c.MQTT.RetentionBytes))
}

func brokerHooks(p *hub.Parts, s *supervisor.Supervisor, keeper *rights.Keeper, shared *logins.Store) *hub.Hooks {
	return &hub.Hooks{
		Broker: s, Logins: shared, Close: s.Close,
		Run: func(ctx context.Context) {
			var rehashing sync.WaitGroup
			defer rehashing.Wait()

			rehashing.Go(func() { shared.Run(ctx) })
			keeper.Run(ctx)
		},
		Health:    func() []api.Component { return []api.Component{health(s.Problem(), s.Loss(), s.Filler())} },
		Configure: func(ctx context.Context) error { return configure(ctx, p, s) },
		Floors:    map[string]hub.Floor{logTopic(p.Config).Name: {Oldest: s.Needed, Raise: s.HeldBack}},
		BeforeBackup: func(ctx context.Context) {
			// A broken broker must not keep anybody from backing up the devices.
			if err := s.AwaitSaved(ctx); err != nil && p.Actors.SharedSettings().Has(settings.BrokerTopics) {
				p.Logger.Warn("the backup may lack the newest retained messages and subscriptions of the MQTT broker", "err", err)
			}
		},
	}
}

// configure stops a node whose broker cannot have its topics, and applies the retention keys.
func configure(ctx context.Context, p *hub.Parts, s *supervisor.Supervisor) error {
	if !p.Actors.SharedSettings().Has(settings.BrokerTopics) {
		if err := p.Topics.Check(ctx, topics(p.Config.Hub)...); errors.Is(err, device.ErrArgument) {
			return config.Usagef("mqtt.broker: %v; until then, start the node without mqtt.broker", err)
		}
		return nil // the supervisor creates the topics, and reports any other error
	}
	if err := applyRetention(ctx, p); err != nil {
		return fmt.Errorf("cannot apply the retention of the MQTT broker: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	_, _ = s.Await(ctx) // the node starts either way
	return nil
}

// health describes the broker, which does not affect the node's readiness.
func health(p *supervisor.Problem, loss *supervisor.Loss, filler string) api.Component {
	c := api.Component{Name: "mqtt broker", State: api.Available}
	switch {
	case p == nil && loss == nil:
		c.Detail = filler
		return c
	case p == nil:
		c.State, c.Since, c.Cause = api.Degraded, loss.At, "retention has deleted queued messages"
		if c.Detail = c.Cause + " of " + loss.Session; filler != "" {
			c.Detail += "; " + filler
		}
		c.Impact = "those messages are lost; this notice ends an hour after the last loss"
		c.Next = `raise mqtt.retention and mqtt.retention_bytes, let the client connect more often, or delete unused sessions that "gemello mqtt clients" lists`
		return c
	case p.Running:
		c.Cause, c.Impact = "the broker cannot save its sessions and retained messages", "no message passes while the log is unreachable or full; otherwise, only the next start takes longer"
		c.Next = "check that the log is running, has free disk space and accepts transactions"
	default:
		c.Cause, c.Impact = "the broker is not running yet", "standard MQTT clients cannot connect to this node, and MQTT sinks wait; devices that use only Azure's topics are not affected"
		c.Next = "see the node's log for the reason"
	}
	c.State, c.Since, c.Detail = api.Degraded, p.Since, c.Cause+": "+p.Err.Error()
	return c
}
