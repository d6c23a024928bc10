package alarms

import (
	"context"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Needs is what the feature uses of other features. All fields are required.
type Needs struct {
	// SinkProblems returns why some of the named alarm sinks do not deliver.
	SinkProblems func(ctx context.Context, names []string) map[string]string
	// RuleWarnings returns how device types could keep a rule from seeing its values.
	RuleWarnings func(alarm.Rule) []string
	// Units returns [alarm.Device.Units] for a device.
	Units func(deviceID string, twin *device.Twin) map[string]string
}

// Feature returns the feature that runs alarm rules. If adapt is not nil, it changes the options of the
// engine, for a fault test.
func Feature(exports *Exports, needs Needs, adapt func(*engine.Options)) hub.Feature {
	return hub.Feature{Name: "alarms", Topics: topics, Open: func(p *hub.Parts) (*hub.Hooks, error) {
		registry := newRegistry(p, needs)
		var role *lead.Role
		o := engineOptions(p, registry, func() bool { return role != nil && role.Leads() })
		if adapt != nil {
			adapt(&o)
		}
		e := engine.New(o)
		exports.announcer = e.Announce

		hooks := &hub.Hooks{TagReaders: []groups.Source{
			groups.FromSettings(p.Actors.SharedSettings(), settings.AlarmRule, "alarm-rules", "the alarm rule", conditions.Tags),
		}}
		if !p.IsGateway() {
			// The nodes of every release send their requests about alarms to the owner of partition 0.
			role = p.Lead(lead.Job{Name: "alarms", Run: e.Run, OnPartitionZero: true})
			hooks.Calls = e.Calls()
			hooks.Health = func() []api.Component { return health(e) }
			hooks.BeforeBackup = func(ctx context.Context) {
				if err := e.Save(ctx); err != nil { // broken rules must not keep anybody from backing up the devices
					p.Logger.Warn("the backup may lack the newest timers of alarm rules", "err", err)
				}
			}
		}
		addAdmin(p, needs, e, registry, hooks)
		return hooks, nil
	}}
}

// topics declares the topic of the alarms' state, which the claim of the topic of alarm events covers.
func topics(hubName string) []backup.OwnedTopic {
	return []backup.OwnedTopic{{
		TopicSpec: eventlog.AlarmStateTopic(hubName), Owner: "the alarms", Backup: backupfile.KindAlarm,
		// The records whose keys begin with a capital letter have offsets, which mean nothing in another log.
		Omit: func(key string) bool { return key != "" && key[0] >= 'A' && key[0] <= 'Z' },
		Erase: func(key string, value []byte, erased backup.Erasures) ([]byte, error) {
			return tracker.WithoutErased(key, value, erased)
		},
		OwnClaim: func(values map[string][]byte) (bool, []eventlog.TopicSpec) {
			if events, claimed := settings.ParseAlarmTopic(values[settings.AlarmTopic]); claimed {
				return true, []eventlog.TopicSpec{eventlog.AlarmEventsTopic(events)}
			}
			return false, nil
		},
	}}
}

// maxBytes returns the memory for alarms. A node with 512 MiB gets 64 MiB, in which one rule can have
// 100,000 alarms.
func maxBytes(p *hub.Parts) int64 { return min(p.Memory.Shares.Total/8, 1<<30) }

func engineOptions(p *hub.Parts, registry *rules.Registry, leads func() bool) engine.Options {
	total := p.Memory.Shares.Total
	o := engine.Options{
		Log: p.Log, Hub: p.Config.Hub, Partitions: p.Actors.Partitions(), Rules: registry, RulesChanged: p.Actors.SettingsMoved,
		Registry: p.Actors.Registry, Twins: p.Actors.TwinKeeper(), EnsureTopics: p.Topics.EnsureAlarmTopic, Trouble: p.Trouble, Groups: p.Groups,
		MaxBytes: maxBytes(p), BufferBytes: int(min(max(total/128, 1<<20), 16<<20)),
		Disabled: func(ctx context.Context, ids []string) (map[string]tracker.Enablement, error) {
			return findDisabled(ctx, p, ids)
		},
		GatewayOf: gatewayOf(p), Latest: p.Actors.Registry.ListLatest, Logger: p.Logger, Registerer: p.Registerer,
	}
	if p.OtherNodes != nil || p.Log.Remote() { // another process may own the partition
		o.Owns = leads
		o.AskOwner = p.Actors.AskPartitionZero
	}
	return o
}

// findDisabled implements [engine.Options.Disabled].
func findDisabled(ctx context.Context, p *hub.Parts, ids []string) (map[string]tracker.Enablement, error) {
	answers := make(map[string]tracker.Enablement, len(ids))
	var refs []device.Ref
	for _, id := range ids {
		if ref := (device.Ref{Device: id}); ref.Valid() == nil {
			refs = append(refs, ref)
		} else { // the column deviceId of a topic can hold any text
			answers[id] = tracker.Enablement{}
		}
	}
	senders, err := p.Actors.Registry.Senders(ctx, refs)
	behind := p.Actors.Sensors().CountByGateway()
	for ref, s := range senders {
		answer := tracker.Enablement{Disabled: s.Disabled, Changed: s.StatusUpdated, Sensors: behind[ref.Device]}
		if s.IoTEdge && !s.Disabled {
			children, _ := childrenOf(ctx, p, s.Scope) // an alarm without the number is better than a late alarm
			answer.Sensors += children
		}
		answers[ref.Device] = answer
	}
	return answers, err
}

// health returns the engine's problem, which does not affect the node's readiness.
func health(e *engine.Engine) []api.Component {
	p := e.Problem()
	if p == nil {
		return nil
	}
	return []api.Component{{Name: "alarms", State: api.Degraded, Since: p.Since, Cause: p.Cause, Detail: p.Detail, Impact: p.Impact, Next: p.Next}}
}
