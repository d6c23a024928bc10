package sensors

import (
	"context"
	"strings"
	"sync/atomic"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/sensors/sensorapi"
	"github.com/gemello/gemello/features/sensors/store"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Needs are what the feature takes from the MQTT broker, for the rules of shared logins.
type Needs struct {
	MQTT            func() bus.Publisher // returns nil without a broker
	LoginGeneration func(name string) string
}

// Feature returns the feature.
func Feature(needs Needs) hub.Feature {
	return hub.Feature{Name: "sensors", Open: func(p *hub.Parts) (*hub.Hooks, error) { return open(p, needs) }}
}

func open(p *hub.Parts, needs Needs) (*hub.Hooks, error) {
	rules := store.New(p.Actors, mapping.Converter{WrapValues: p.Config.MQTT.WrapValues}, p.Clock.Now, p.Registerer)
	rules.Logins = needs.LoginGeneration
	p.Access.Sensors = rules
	p.Actors.OnIdentityChange(rules.IdentityChanged)
	directory := sensorapi.Directory{Store: rules, Groups: p.Groups, Identity: p.Actors.Identity, Broker: needs.MQTT()}
	p.Actors.SetSensors(directory)
	var latest atomic.Pointer[[]store.Status]
	latest.Store(new([]store.Status))
	return &hub.Hooks{
		AdminRoutes: func(*api.Admin) []rest.Route {
			return sensorapi.Routes(sensorapi.Options{Directory: directory, Generic: p.Config.MQTT.AcceptsGeneric(), GroupTags: p.GroupTags})
		},
		Resources:   []resource.Source{rules.Source()},
		TagWriters:  func(context.Context) []protect.Writer { return sensorapi.TagWriters(rules.Rules()...) },
		SensorMoves: rules,
		Calls:       rules.Calls(),
		Health:      func() []api.Component { return health(*latest.Load()) },
		Run:         func(ctx context.Context) { rules.Run(ctx, func(all []store.Status) { latest.Store(&all) }) },
	}, nil
}

// health reports the first few problems, which do not affect the node's readiness.
func health(rules []store.Status) []api.Component {
	var problems []string
	for _, r := range rules {
		problems = append(problems, r.Problems...)
	}
	if len(problems) == 0 {
		return nil
	}
	return []api.Component{{
		Name: "sensors", State: api.Degraded, Cause: "messages of a gateway do not reach their sensors", Detail: strings.Join(problems[:min(len(problems), 5)], "; also, "),
		Impact: "These messages are stored as the gateway's own telemetry, or not at all if they come from a shared login.", Next: "Run gemello mqtt sensors list.",
	}}
}
