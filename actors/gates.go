package actors

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
)

// gate keeps a feature off during a rolling upgrade, until all nodes announce that they have it.
type gate struct {
	feature   string
	has       func(peers.Member) bool
	setting   string // the key that exists once the gate is open
	pipelines bool   // the status of pipelines shows the gate's notices
	closed    string // what the hub lacks while the gate is closed
	opened    string
	tooOld    string // what a node that joins later without the feature is too old for; empty: it does no harm
}

// gates returns the gates, the oldest first.
func gates() []gate {
	return []gate{{
		feature: "consecutive sequence numbers for events", has: func(m peers.Member) bool { return m.Numbers },
		setting: settings.EventNumbers, pipelines: true,
		closed: "the sequence numbers of events have gaps",
		opened: "new events now have consecutive sequence numbers",
	}, {
		feature: "action sinks", has: hasSinks,
		setting: settings.SinksReady, pipelines: true,
		closed: "action sinks cannot be used",
		opened: "sinks can now apply actions to devices",
		tooOld: "sinks and may repeat actions",
	}, {
		feature: "the new features of pipelines", has: func(m peers.Member) bool { return m.Graphs },
		setting: settings.GraphsReady, pipelines: true,
		closed: "pipelines cannot use joins, functions, reference data, twins or backfills",
		opened: "pipelines can now use joins, functions, reference data, twins and backfills",
		tooOld: "this hub's pipelines",
	}, {
		feature: "provisioning", has: func(m peers.Member) bool { return m.Provisions },
		setting: settings.IDScope,
		closed:  "provisioning cannot be used",
		opened:  "devices can now register",
		tooOld:  "provisioning and cannot read registered devices",
	}, {
		feature: "edge gateways", has: func(m peers.Member) bool { return m.Edge },
		setting: settings.EdgeReady,
		closed:  "edge gateways cannot forward messages",
		opened:  "edge gateways can now forward messages",
		tooOld:  "edge gateways and may store their messages twice",
	}, {
		feature: "update campaigns", has: func(m peers.Member) bool { return m.Updates },
		setting: settings.UpdatesReady,
		closed:  "update campaigns and message jobs cannot be created",
		opened:  "update campaigns and message jobs can now be created",
		tooOld:  "update campaigns and loses the answers of devices",
	}, {
		feature: "activity records", has: func(m peers.Member) bool { return m.Activity },
		setting: settings.ActivityReady,
		closed:  "telemetry rewrites each device's stored state once a minute",
		opened:  "the last activity of devices is now saved once an hour",
		tooOld:  "this hub's device state and cannot take over partitions",
	}, {
		feature: "latest values", has: func(m peers.Member) bool { return m.Latest },
		setting: settings.LatestReady,
		closed:  "the hub keeps no latest values, and device queries cannot use ORDER BY",
		opened:  "the hub can now keep the latest values of devices",
		tooOld:  "this hub's device state and cannot take over partitions",
	}, {
		feature: "alarms", has: hasAlarms,
		setting: settings.AlarmsReady,
		closed:  "alarm rules, alarm sinks and e-mail sinks cannot be created",
		opened:  "alarm rules, alarm sinks and e-mail sinks can now be created",
		tooOld:  "alarms and e-mail sinks, and may stop them",
	}, {
		feature: "standard MQTT", has: hasMQTT,
		setting: settings.MQTTReady,
		closed:  "the MQTT broker, MQTT sinks and commands with a topic cannot be used",
		opened:  "the MQTT broker, MQTT sinks and commands with a topic can now be used",
		tooOld:  "commands with a topic and MQTT sinks, and shows the MQTT broker's topics to users",
	}, {
		feature: "issued certificates and device groups", has: hasIdentity,
		setting: settings.IdentityReady,
		closed:  "the hub cannot issue certificates, and limited users cannot run jobs or campaigns",
		opened:  "the hub can now issue certificates, and limited users can run jobs and campaigns",
		tooOld:  "issued certificates and the jobs of limited users, and cannot read their records",
	}}
}

// UpdatesReady reports whether all nodes of the hub understand the records of update campaigns.
func (n *Node) UpdatesReady() bool { return n.settings.Has(settings.UpdatesReady) }

func hasSinks(m peers.Member) bool { return m.Sinks }

func hasMQTT(m peers.Member) bool { return m.MQTT }

// MQTTReady returns an error that wraps device.ErrUnavailable while a node of the hub may run a build
// without standard MQTT. what names the refused feature, such as "MQTT sinks".
func (n *Node) MQTTReady(what string) error { return n.checkGate(what, settings.MQTTReady, hasMQTT) }

func hasIdentity(m peers.Member) bool { return m.Identity }

// IdentityReady is like [Node.MQTTReady] for issued certificates, device groups and single sign-on.
func (n *Node) IdentityReady(what string) error {
	return n.checkGate(what, settings.IdentityReady, hasIdentity)
}

// checkGate returns an error that wraps device.ErrUnavailable if a gate is closed, or if a node without
// the gate's feature has joined since.
func (n *Node) checkGate(what, setting string, has func(peers.Member) bool) error {
	refusal := what + " cannot be used until all nodes are upgraded"
	if n.owners != nil {
		if old := n.fleetView().without(has); len(old) > 0 {
			return fmt.Errorf("%s; upgrade or stop these nodes: %s%.0w", refusal, strings.Join(old, ", "), device.ErrUnavailable)
		}
	}
	if !n.settings.Has(setting) {
		return fmt.Errorf("%s; the log names the nodes that the hub waits for%.0w", refusal, device.ErrUnavailable)
	}
	return nil
}

// open stores the gate's setting.
func (g gate) open(ctx context.Context, s *settings.Settings) error {
	if g.setting != settings.IDScope {
		return s.Put(ctx, settings.GateEntry(g.setting))
	}
	// The ID scope is random, so a scope that another node has just stored must stay.
	return s.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[settings.IDScope] != nil {
			return nil, nil
		}
		return []settings.Entry{settings.NewIDScopeEntry()}, nil
	})
}
