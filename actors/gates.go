package actors

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
)

// The level of a build is a number that rises with each feature that older builds must not meet. A node
// announces the highest level of its gates, and a gate opens when all nodes have reached its level.
//
// The levels up to levelIdentity also have a flag each, which is all that older builds read and write.
// The node shares the levels above BaseLevel with features; see [Gate].
const (
	levelNumbers = iota + 1
	levelSinks
	levelGraphs
	levelProvisions
	levelEdge
	levelUpdates
	levelActivity
	levelLatest
	LevelAlarms
	LevelMQTT
	levelIdentity
	levelLeases // package lead reads the members' levels, and does not wait for this level's gate

	BaseLevel = levelLeases

	// LevelSnapshots follows the levels of four features.
	LevelSnapshots   = BaseLevel + 5
	LevelCorrections = LevelSnapshots + 1
	LevelChanges     = LevelCorrections + 1
)

// levelOf returns the level of a member's build.
func levelOf(m peers.Member) int { return m.Level }

// Gate keeps a feature off during a rolling upgrade; see [Node.CheckLevel].
type Gate struct {
	// Level must be above BaseLevel, and above the level of every gate of an earlier release.
	Level int
	// What names the feature in the log, such as "device notes".
	What string
}

// gate describes a [Gate], or a gate of the node itself.
type gate struct {
	feature   string
	level     int
	setting   string // the key that exists once the gate is open
	pipelines bool   // the status of pipelines shows the gate's notices
	closed    string // what the hub lacks while the gate is closed
	opened    string
	tooOld    string // what a node that joins later without the feature is too old for; empty: it does no harm
}

// gates returns the node's own gates, the oldest first, and then those that features add.
func gates(added []Gate) []gate {
	all := []gate{{
		feature: "consecutive sequence numbers for events", level: levelNumbers,
		setting: settings.EventNumbers, pipelines: true,
		closed: "the sequence numbers of events have gaps",
		opened: "new events now have consecutive sequence numbers",
	}, {
		feature: "action sinks", level: levelSinks,
		setting: settings.SinksReady, pipelines: true,
		closed: "action sinks cannot be used",
		opened: "sinks can now apply actions to devices",
		tooOld: "sinks and may repeat actions",
	}, {
		feature: "the new features of pipelines", level: levelGraphs,
		setting: settings.GraphsReady, pipelines: true,
		closed: "pipelines cannot use joins, functions, reference data, twins or backfills",
		opened: "pipelines can now use joins, functions, reference data, twins and backfills",
		tooOld: "this hub's pipelines",
	}, {
		feature: "provisioning", level: levelProvisions,
		setting: settings.IDScope,
		closed:  "provisioning cannot be used",
		opened:  "devices can now register",
		tooOld:  "provisioning and cannot read registered devices",
	}, {
		feature: "edge gateways", level: levelEdge,
		setting: settings.EdgeReady,
		closed:  "edge gateways cannot forward messages",
		opened:  "edge gateways can now forward messages",
		tooOld:  "edge gateways and may store their messages twice",
	}, {
		feature: "update campaigns", level: levelUpdates,
		setting: settings.UpdatesReady,
		closed:  "update campaigns and message jobs cannot be created",
		opened:  "update campaigns and message jobs can now be created",
		tooOld:  "update campaigns and loses the answers of devices",
	}, {
		feature: "activity records", level: levelActivity,
		setting: settings.ActivityReady,
		closed:  "telemetry rewrites each device's stored state once a minute",
		opened:  "the last activity of devices is now saved once an hour",
		tooOld:  "this hub's device state and cannot take over partitions",
	}, {
		feature: "latest values", level: levelLatest,
		setting: settings.LatestReady,
		closed:  "the hub keeps no latest values, and device queries cannot use ORDER BY",
		opened:  "the hub can now keep the latest values of devices",
		tooOld:  "this hub's device state and cannot take over partitions",
	}, {
		feature: "alarms", level: LevelAlarms,
		setting: settings.AlarmsReady,
		closed:  "alarm rules, alarm sinks and e-mail sinks cannot be created",
		opened:  "alarm rules, alarm sinks and e-mail sinks can now be created",
		tooOld:  "alarms and e-mail sinks, and may stop them",
	}, {
		feature: "standard MQTT", level: LevelMQTT,
		setting: settings.MQTTReady,
		closed:  "the MQTT broker, MQTT sinks and commands with a topic cannot be used",
		opened:  "the MQTT broker, MQTT sinks and commands with a topic can now be used",
		tooOld:  "commands with a topic and MQTT sinks, and shows the MQTT broker's topics to users",
	}, {
		feature: "issued certificates and device groups", level: levelIdentity,
		setting: settings.IdentityReady,
		closed:  "the hub cannot issue certificates, and limited users cannot run jobs or campaigns",
		opened:  "the hub can now issue certificates, and limited users can run jobs and campaigns",
		tooOld:  "issued certificates and the jobs of limited users, and cannot read their records",
	}, {
		feature: "writable tags and the protection of passwords and queues", level: levelLeases,
		setting: settings.ProtectionsReady,
		closed:  "writable tags and mqtt.max_message cannot be used, and registry passwords, MQTT queues and webhook IDs work as in the previous release",
		opened:  "writable tags and mqtt.max_message can now be used, and new registry passwords work only for their registries",
		tooOld:  "writable tags and this hub's registry passwords, and may lose queued MQTT messages",
	}, {
		feature: "snapshots of pipeline state", level: LevelSnapshots,
		setting: settings.SnapshotsReady,
		closed:  "pipelines write no snapshots, so open windows still need all of their input",
		opened:  "pipelines can now write snapshots of their state",
		tooOld:  "the snapshots of this hub's pipelines, and cannot take over partitions",
	}, {
		feature: "corrections of the past", level: LevelCorrections,
		setting: settings.CorrectionsReady,
		closed:  "readings cannot be corrected, and tags have no periods",
		opened:  "readings can now be corrected, and tags have periods",
		tooOld:  "this hub's twins and readings, and cannot take over partitions",
	}, {
		feature: "durable erasures and imports, and the topics of shared logins", level: LevelChanges,
		setting: settings.ChangesReady,
		closed:  "readings cannot be erased or imported, and shared logins cannot be changed",
		opened:  "readings can now be erased and imported, and shared logins can be changed",
		tooOld:  "this hub's erasures and imports, and gives shared logins more topics than they have",
	}}
	for _, g := range added {
		all = append(all, gate{
			feature: g.What, level: g.Level, setting: settings.LevelReady(g.Level),
			closed: g.What + " cannot be used", opened: g.What + " can now be used", tooOld: g.What,
		})
	}
	return all
}

// level returns the level of this build.
func (n *Node) level() int {
	level := BaseLevel
	for _, g := range gates(n.options.Gates) {
		level = max(level, g.level)
	}
	return level
}

func (n *Node) schemasReady(string) error { return nil }

// CheckLevel returns an error that wraps device.ErrUnavailable if the gate of a level is closed, or if a
// node of a lower level has joined since. what names the refused feature.
func (n *Node) CheckLevel(level int, what string) error {
	refusal := what + " cannot be used until all nodes are upgraded"
	if n.owners != nil {
		if old := n.fleetView().below(level); len(old) > 0 {
			return fmt.Errorf("%s; upgrade or stop these nodes: %s%.0w", refusal, strings.Join(old, ", "), device.ErrUnavailable)
		}
	}
	if !slices.ContainsFunc(gates(n.options.Gates), func(g gate) bool { return g.level == level && n.settings.Has(g.setting) }) {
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
