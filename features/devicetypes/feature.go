package devicetypes

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/intake"
	"github.com/gemello/gemello/features/devicetypes/reread"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/sql/pipeline"
)

// Feature returns the feature. It must be opened after the feature that sets [hub.Hooks.Past].
func Feature(exports *Exports) hub.Feature {
	return hub.Feature{
		Name: "device types",
		Open: func(p *hub.Parts) (*hub.Hooks, error) { return open(p, exports) },
	}
}

func open(p *hub.Parts, exports *Exports) (*hub.Hooks, error) {
	if p.Past == nil {
		return nil, errors.New("no earlier feature reads the past")
	}
	shared := p.Actors.SharedSettings()
	types, engine := catalog.New(shared, p.Clock.Now), script.NewEngine()
	in := intake.New(intake.Options{
		Types: types.Current, Twins: p.Actors.Registry, Values: p.Actors.Registry, Run: engine.Run, Now: p.Log.Now, Sleep: pause.For,
		CacheBytes: max(p.Memory.Shares.Total/16, 8<<20), Registerer: p.Registerer,
	})
	p.Actors.SetDrivers(in)
	r := reports{p.Actors, types, in}
	rereads := reread.New(reread.Options{
		Settings: shared, Catalog: types, Fleet: p.Actors.Registry, Past: p.Past, Rewriter: p.Rewriter, Functions: engine, Sleep: pause.For,
		Registerer: p.Registerer,
	})
	p.Rewriter.Attach(rereads.Lead, rereads.Overlay)
	options := typeapi.Options{
		Catalog: types, Engine: engine, Fleet: p.Actors, Groups: p.Groups, Past: p.Past, Pools: p.Pools, Reports: r.collect, Clock: r.clock, Rereads: rereads,
		Readers: func() ([]pipeline.Definition, []alarm.Stored) { return readers(shared) },
		HasSensorRules: func() bool {
			rules, _ := shared.WithPrefix(settings.SensorRule)
			return len(rules) > 0
		},
	}

	*exports = Exports{types: types, stored: rereads}
	return &hub.Hooks{
		AdminRoutes: func(a *api.Admin) []rest.Route {
			o := options
			o.Forward = a.Forward
			return slices.Concat(rereads.Routes(), typeapi.Routes(o))
		},
		Resources:  []resource.Source{types.Source()},
		Writable:   options.WritableFields,
		Calls:      r.calls(),
		TagReaders: []groups.Source{groups.FromSettings(shared, catalog.Prefix, "types", "the device type", (*catalog.Stored).Tags)},
		Health:     func() []api.Component { return health(types.Current()) },
		Run:        func(ctx context.Context) { follow(ctx, types, in, p) },
		Close: func() {
			p.Actors.SetDrivers(nil)
			in.Close()
			engine.Close()
		},
	}, nil
}

// follow passes on the changes of types, and the deletions from the history, until ctx ends.
func follow(ctx context.Context, types *catalog.Catalog, in *intake.Intake, p *hub.Parts) {
	known := types.Current()
	var forgotten int64

	types.Follow(ctx, func(s *catalog.Set) {
		var erased []string
		erased, forgotten = p.Rewriter.Erased(forgotten)
		for _, id := range erased {
			in.Forget(id)
		}

		in.TypesChanged(s)
		if len(s.Limits)+len(known.Limits) > 0 && !slices.Equal(s.Entries, known.Entries) {
			p.Actors.LimitsChanged()
		}
		known = s
	})
}

// readers returns the pipelines and alarm rules that this node can decode.
func readers(s *settings.Settings) (running []pipeline.Definition, rules []alarm.Stored) {
	running, _, _ = s.Pipelines() // a warning is not worth failing the request
	values, _ := s.WithPrefix(settings.AlarmRule)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		var rule alarm.Stored
		if json.Unmarshal(values[key], &rule) == nil {
			rules = append(rules, rule)
		}
	}
	return running, rules
}

// health reports a type that the node cannot use, which does not affect the node's readiness.
func health(types *catalog.Set) []api.Component {
	for _, e := range types.Entries {
		if e.Err != nil {
			return []api.Component{{
				Name: "types", State: api.Degraded, Cause: "a device type cannot be used", Detail: e.Err.Error(),
				Impact: "The messages of the type's devices are stored without readings.", Next: "Run gemello type list, and apply or delete the type.",
			}}
		}
	}
	return nil
}
