package alarms

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/features/alarms/tryout"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql/pipeline"
)

// logClock returns the clock that stamps messages, which is the clock of a rule's times.
func logClock(p *hub.Parts) func() time.Time {
	return func() time.Time {
		_, now := p.Log.Now()
		return now
	}
}

func newRegistry(p *hub.Parts, needs Needs) *rules.Registry {
	shared := p.Actors.SharedSettings()
	var registry *rules.Registry
	registry = rules.New(rules.Options{
		Settings: shared, Hub: p.Config.Hub, Now: logClock(p), Sinks: shared.AlarmSinks, Closed: p.Log.Closed,
		Ends: func(ctx context.Context, topic string) (map[int32]int64, error) {
			if err := p.Log.CheckRead(ctx, topic); err != nil {
				return nil, err
			}
			ends, err := p.Log.Stable(ctx, topic)
			if err != nil { // Stable does not tell a missing topic from other failures
				if _, missing := p.Log.Topic(ctx, topic); errors.Is(missing, eventlog.ErrNoTopic) {
					return nil, missing
				}
			}
			return ends, err
		},
		EventsTopic: func() string {
			name, _ := shared.AlarmTopic()
			return name
		},
		Ready: func(ctx context.Context) error {
			_, err := p.Topics.CheckAlarmTopic(ctx)
			return err
		},
		Prepare: func(ctx context.Context, rule alarm.Rule) (func(), error) {
			if _, err := p.Topics.EnsureAlarmTopic(ctx); err != nil {
				return nil, err
			}
			return p.Actors.Catalog.StartTwinsFor(ctx, rule)
		},
		Advise: func(ctx context.Context, rule alarm.Rule) []string {
			return slices.Concat(advise(ctx, p, needs, rule), adviseOnRepairs(p, rule.Topic), adviseOnLatest(ctx, p, rule), adviseOnMemory(ctx, p, rule, registry.List()))
		},
	})
	return registry
}

// adviseOnRepairs warns if repairs write to a rule's topic. All rows of a device that always uploads late are repaired rows.
func adviseOnRepairs(p *hub.Parts, topic string) []string {
	if topic == "" || p.Actors.Catalog.RepairedQueryInto(topic) == nil {
		return nil
	}
	return []string{fmt.Sprintf("the rule skips the repaired rows of topic %s, so it never sees readings that arrive later than the pipeline's delay; "+
		"raise that delay, or let the rule read the devices with --timestamp-by", topic)}
}

// adviseOnLatest warns if a rule cannot start from the latest values, or if those show that the rule would
// miss data from devices of another kind.
func adviseOnLatest(ctx context.Context, p *hub.Parts, rule alarm.Rule) []string {
	const most, timeout = 5000, 2 * time.Second
	period, _ := p.Actors.SharedSettings().LatestPeriod() // an unreadable setting counts as off
	warnings := conditions.StartWarnings(rule, !period.On())
	if rule.NoData == "" || rule.Devices != "" || !rule.WatchesDevices() {
		return warnings
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var rows []latest.Row
	for page, err := range tryout.Latest(p.Actors.Registry.ListLatest).Pages(ctx, p.Actors.Partitions()) {
		if rows = append(rows, page...); err != nil || len(rows) >= most {
			break // a warning is not worth failing the request
		}
	}
	if ids := conditions.Strangers(rule, rows); len(ids) > 0 {
		warnings = append(warnings, fmt.Sprintf("no-data: the rule is for all devices, but some have never sent its fields, such as %s; "+
			"each of those gets an alarm after %s, so give the rule a condition for its devices", strings.Join(ids[:min(len(ids), 3)], ", "), rule.NoData))
	}
	return warnings
}

// adviseOnMemory warns if the last values or the reminders of all devices would not fit into memory.
func adviseOnMemory(ctx context.Context, p *hub.Parts, rule alarm.Rule, others []alarm.Stored) []string {
	needsMemory := cmp.Or(rule.Remember, rule.NoData, rule.ClearFor, rule.ClearAfter, rule.Remind, rule.Escalate) != ""
	if !needsMemory {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	devices, _ := p.Actors.Registry.Statistics(ctx) // a warning is not worth failing the request
	return conditions.MemoryWarnings(rule, others, devices.Total, maxBytes(p))
}

// advise returns the probable mistakes in a rule, judging by the recent records of its source and by
// the twins. For a query's topic that has no rows yet, it looks at the query's columns.
func advise(ctx context.Context, p *hub.Parts, needs Needs, rule alarm.Rule) []string {
	sample, _ := p.Actors.Fields(ctx, conditions.Source(rule), pipeline.Payload{}) // a warning is not worth failing the request
	warnings := append(conditions.Warnings(rule, sample), conditions.TwinWarnings(rule, someDevices(ctx, p.Actors.Registry))...)
	warnings = append(warnings, conditions.SeriesWarnings(rule, sample, selector(ctx, p, rule))...)
	warnings = append(warnings, needs.RuleWarnings(rule)...)
	if rule.ReadsDevices() || !rule.PerDevice() || sample != nil && sample.Records() > 0 {
		return warnings
	}
	columns := p.DeclaredColumns(rule.Topic)
	if len(columns) > 0 && !slices.ContainsFunc(columns, func(c rows.Column) bool { return strings.EqualFold(c.Name, alarm.DeviceKey) }) {
		warnings = append(warnings, "key: the query that writes "+rule.Topic+" names no column deviceId, and the rule skips rows without one; set key to the column that tells the alarms apart")
	}
	return warnings
}

// someDevices returns the first devices of the hub, as many as it can read in a short time.
func someDevices(ctx context.Context, devices tryout.Devices) iter.Seq[*device.Document] {
	const most, page, timeout = 2000, 100, 2 * time.Second
	return func(yield func(*device.Document) bool) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		var after device.Ref
		for partition, read := int32(0), 0; partition < devices.Partitions() && read < most; {
			docs, err := devices.Documents(ctx, partition, after, page)
			if err != nil {
				return
			}
			if read += len(docs); len(docs) == 0 {
				partition, after = partition+1, device.Ref{}
			}
			for i := range docs {
				if after = docs[i].Identity.Ref(); !yield(&docs[i]) {
					return
				}
			}
		}
	}
}

// selector returns a function that reports whether a rule selects a device. It reads only a few twins, and counts
// the other devices as not selected.
func selector(ctx context.Context, p *hub.Parts, rule alarm.Rule) func(deviceID string) bool {
	const most = 20
	compiled, err := conditions.Compile(rule)
	selected := map[string]bool{}

	return func(id string) bool {
		if err != nil || compiled.Devices == nil {
			return true
		}

		if _, known := selected[id]; !known && len(selected) < most {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			doc, err := p.Actors.Registry.Twin(ctx, device.Ref{Device: id})
			selected[id] = err == nil && compiled.Devices.Match(&query.Twin{Document: &doc})
		}
		return selected[id]
	}
}

// addAdmin adds the hooks through which people manage alarms: the routes and the configuration.
func addAdmin(p *hub.Parts, needs Needs, e *engine.Engine, registry *rules.Registry, hooks *hub.Hooks) {
	shared := p.Actors.SharedSettings()
	hooks.AdminRoutes = func(a *api.Admin) []rest.Route {
		return append(alarmapi.Routes(alarmapi.Options{
			Rules: registry, Engine: e, Log: p.Log, Topic: shared.AlarmTopic, SetTopic: p.Topics.SetAlarmTopic,
			Audit: shared.Audit, AdmitSearch: a.AdmitSearch, Now: logClock(p), SinkProblems: needs.SinkProblems,
			WhySkipped: func(topic string) []string { return adviseOnRepairs(p, topic) },
			Describe:   hub.Describer{Actors: p.Actors, Units: needs.Units}.Describe,
			Groups:     p.Groups, InGroup: func(g *group.Group) alarmapi.View { return e.In(g) },
		}), tryout.Routes(tryout.Options{Past: p.Past, Devices: p.Actors.Registry, Latest: p.Actors.Registry.ListLatest, GatewayOf: gatewayOf(p), Endless: a.Endless})...)
	}
	hooks.TopicReaders = func(_ context.Context, topic string) (readers []topicapi.Reader) {
		for _, r := range registry.List() {
			if r.Topic == topic {
				readers = append(readers, topicapi.Reader{Kind: topicapi.RuleReader, Name: r.Name, State: "running"})
			}
		}
		return readers
	}
	if p.IsGateway() { // an edge gateway runs no rules
		return
	}
	source := registry.Source()
	for _, rule := range p.Config.Alarms {
		source.Configured = append(source.Configured, rule.Name)
	}
	hooks.Resources = append(hooks.Resources, source)
	configured := &configuredRules{Parts: p, registry: registry, postponed: make(chan struct{}, 1)}
	hooks.Configure, hooks.Run = configured.configure, configured.run
}
