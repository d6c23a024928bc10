package routing

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
)

// Status is the routing with what the cores have done since they started, in all processes.
type Status struct {
	Routing   devices.Routing
	Figures   partition.RoutingFigures
	Suspended map[string]string // endpoints that get nothing, and why
	Webhooks  []WebhookStatus
}

// RoutingStatus returns the routing and its figures.
func (rt *Router) RoutingStatus(ctx context.Context) (Status, error) {
	var s Status
	var err error
	if s.Routing, err = rt.Routing(); err != nil {
		return s, err
	}
	routes, endpoints := map[string]int64{}, map[string]int64{}
	ask := func(ctx context.Context, p int32) (partition.RoutingFigures, error) {
		return registry.Ask(ctx, rt.Registry, p, getFigures{})
	}
	for r, err := range fanout.InOrder(ctx, rt.Registry.Partitions(), fanout.Width, ask) {
		if err != nil {
			if errors.Is(err, device.ErrUnavailable) {
				continue
			}
			return s, err
		}
		s.Figures.Routed += r.Routed
		s.Figures.Fallback += r.Fallback
		s.Figures.Unmatched += r.Unmatched
		s.Figures.Refused += r.Refused
		s.Figures.TooLarge += r.TooLarge
		s.Figures.Suspended += r.Suspended
		for _, x := range r.Routes {
			routes[x.Name] += x.Count
		}
		for _, x := range r.Endpoints {
			endpoints[x.Name] += x.Count
		}
	}
	s.Figures.Routes, s.Figures.Endpoints = figuresOf(routes), figuresOf(endpoints)
	e := rt.allEndpoints(ctx)
	s.Suspended, s.Webhooks = e.Suspended, e.Webhooks
	return s, nil
}

func figuresOf(counts map[string]int64) []partition.EndpointFigures {
	list := make([]partition.EndpointFigures, 0, len(counts))
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		list = append(list, partition.EndpointFigures{Name: name, Count: counts[name]})
	}
	return list
}

// TryRouting says where a message would go by the routing of the settings, or by
// the one given, and why. The error may wrap devices.ErrRouting.
func (rt *Router) TryRouting(ctx context.Context, with *devices.Routing, m *devices.TrialMessage) (t devices.Trial, err error) {
	plan := *rt.plan.Load()
	if with != nil {
		r := with.Canonical()
		if err := r.Validate(rt.Limits, rt.Hub+"."); err != nil {
			return t, err
		}
		plan = devices.RoutingPlan{Routing: r}
	}
	m.Arrival = rt.Registry.StampTick()
	return registry.ReadDevice(ctx, rt.Registry, m.DeviceID, tryMessage{plan, *m})
}
