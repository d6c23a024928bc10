package alarms

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/alarms/conditions"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/features/alarms/tryout"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows/pipeline"
)

// logClock returns the clock that stamps messages, which is the clock of a rule's times.
func logClock(p *hub.Parts) func() time.Time {
	return func() time.Time {
		_, now := p.Log.Now()
		return now
	}
}

func newRegistry(p *hub.Parts) *rules.Registry {
	shared := p.Actors.SharedSettings()
	return rules.New(rules.Options{
		Settings: shared, Hub: p.Config.Hub, Now: logClock(p), Ends: p.Log.Stable, Sinks: shared.AlarmSinks,
		EventsTopic: func() string {
			name, _ := shared.AlarmTopic()
			return name
		},
		Ready: func(ctx context.Context) error {
			_, err := p.Actors.CheckAlarmTopic(ctx)
			return err
		},
		Prepare: func(ctx context.Context, rule alarm.Rule) (func(), error) {
			if _, err := p.Actors.EnsureAlarmTopic(ctx); err != nil {
				return nil, err
			}
			return p.Actors.StartTwinsFor(ctx, rule)
		},
		Advise: func(ctx context.Context, rule alarm.Rule) []string { return advise(ctx, p, rule) },
	})
}

// advise returns the probable mistakes in a rule, judging by the recent records of its source. For a
// query's topic that has no rows yet, it looks at the query's columns.
func advise(ctx context.Context, p *hub.Parts, rule alarm.Rule) []string {
	sample, _ := p.Actors.Fields(ctx, conditions.Source(rule), pipeline.Payload{}) // a warning is not worth failing the request
	warnings := conditions.Warnings(rule, sample)
	if rule.ReadsDevices() || !rule.PerDevice() || sample != nil && sample.Records() > 0 {
		return warnings
	}
	columns := p.DeclaredColumns(rule.Topic)
	if len(columns) > 0 && !slices.ContainsFunc(columns, func(c rows.Column) bool { return strings.EqualFold(c.Name, alarm.DeviceKey) }) {
		warnings = append(warnings, "key: the query that writes "+rule.Topic+" names no column deviceId, and the rule skips rows without one; set key to the column that tells the alarms apart")
	}
	return warnings
}

// addAdmin adds the hooks through which people manage alarms: the routes and the configuration.
func addAdmin(p *hub.Parts, e *engine.Engine, registry *rules.Registry, hooks *hub.Hooks) {
	shared := p.Actors.SharedSettings()
	hooks.AdminRoutes = func(a *api.Admin) []rest.Route {
		return append(alarmapi.Routes(alarmapi.Options{
			Rules: registry, Engine: e, Log: p.Log, Topic: shared.AlarmTopic, SetTopic: p.Actors.SetAlarmTopic,
			Audit: shared.Audit, AdmitSearch: a.AdmitSearch, Now: logClock(p),
		}), tryout.Routes(tryout.Options{Past: p.Past, Devices: p.Actors.Registry, Endless: a.Endless})...)
	}
	hooks.TopicReaders = func(_ context.Context, topic string) (readers []topicapi.Reader) {
		for _, r := range registry.List() {
			if r.Topic == topic {
				readers = append(readers, topicapi.Reader{Kind: topicapi.RuleReader, Name: r.Name, State: "running"})
			}
		}
		return readers
	}
	if hooks.Run == nil { // an edge gateway runs no rules
		return
	}
	configured := &configuredRules{Parts: p, registry: registry, postponed: make(chan struct{}, 1)}
	hooks.Configure, hooks.Run = configured.configure, configured.retryBeside(hooks.Run)
}
