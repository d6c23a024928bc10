package routes

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/internal/topicname"
)

// Plan is a checked set of routes. The zero value drops every message.
type Plan struct {
	routes     []manifest.Route // of those with one sink, the first that matches decides
	storeBytes int64
}

// Default returns the plan of a gateway without a deployment.
func Default() Plan {
	return Plan{routes: []manifest.Route{{
		Name: "upstream", Source: manifest.Source{Devices: true, Modules: true}, Priority: manifest.DefaultPriority,
	}}}
}

// maxHubName is the length of the longest name of a node, which begins the names of its topics.
const maxHubName = 64

// Compile checks the routes of a deployment. The error is a *manifest.Error with the code 400.
//
// If several routes to one sink match a message, the route with the highest priority decides the
// message's priority and TTL. Among equal priorities, the longest TTL wins.
func Compile(h manifest.Hub) (Plan, error) {
	routes := slices.Clone(h.Routes)
	for i := range routes {
		r := &routes[i]
		if cause := check(r); cause != "" {
			return Plan{}, &manifest.Error{Code: manifest.CodeUnreadable, Route: r.Name, Cause: cause}
		}
	}
	life := func(r manifest.Route) time.Duration { return cmp.Or(r.TTL, math.MaxInt64) }
	slices.SortStableFunc(routes, func(a, b manifest.Route) int {
		return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(life(b), life(a)))
	})
	return Plan{routes: routes, storeBytes: h.MaxStoreBytes}, nil
}

// check returns why a route cannot be used, or "".
func check(r *manifest.Route) string {
	if _, err := query.ParseEdgeRoute(r.Condition); err != nil {
		return fmt.Sprintf("invalid condition: %v", err)
	}
	if !r.Sink.Upstream() && maxHubName+len(forward.InputTopic("", r.Sink.Module, r.Sink.Input)) > topicname.MaxLength {
		return fmt.Sprintf("the names of the module and its input %.40q are too long; use shorter names", r.Sink.Input)
	}
	return ""
}

// Topics returns the topics to which the routes lead on a node.
func (p Plan) Topics(hub string) []string { return p.routing(hub).Topics() }

// routing returns the plan in the form that the devices core of a node uses.
func (p Plan) routing(hub string) *devices.GatewayRouting {
	g := &devices.GatewayRouting{Dropped: forward.DroppedTopic(hub), StoreBytes: p.storeBytes}
	for _, r := range p.routes {
		topic := forward.UpstreamTopic(hub, r.Priority)
		if !r.Sink.Upstream() {
			topic = forward.InputTopic(hub, r.Sink.Module, r.Sink.Input)
		}
		g.Routes = append(g.Routes, devices.GatewayRoute{
			Name: r.Name, Source: devices.GatewaySource(r.Source), Condition: r.Condition,
			Sink: r.Sink.String(), Topic: topic, TTLSeconds: int64(r.TTL / time.Second),
		})
	}
	return g
}
