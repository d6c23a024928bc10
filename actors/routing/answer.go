package routing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
)

// RouterMessage is a message for [Router.Answer].
type RouterMessage interface{ toRouter() }

// Messages are the types that the routers of different processes send each other.
func Messages() []wire.Type {
	return []wire.Type{
		wire.Of[*getEndpoints]("routing.endpoints"), wire.Of[*endpoints]("routing.endpoints.reply"),
		wire.Of[*isRouting]("routing.is-routing"), wire.Of[*isRoutingReply]("routing.is-routing.reply"),
	}
}

type (
	// getEndpoints asks how the endpoints of routes fare in a process.
	getEndpoints struct{}
	endpoints    struct {
		Process   string
		Suspended map[string]string // those that get nothing, and why
		Webhooks  []WebhookStatus
	}
	// isRouting asks whether the core of a partition routes by a version of the settings or
	// a later one.
	isRouting struct {
		Partition int32
		Version   uint64
	}
	isRoutingReply struct{ Yes bool }
)

func (*getEndpoints) toRouter() {}
func (*isRouting) toRouter()    {}

// Answer serves a message of another process.
func (rt *Router) Answer(ctx context.Context, m RouterMessage) (any, error) {
	switch m := m.(type) {
	case *getEndpoints:
		return rt.ownEndpoints(), nil
	case *isRouting:
		yes, err := rt.isRoutingHere(ctx, m)
		return &isRoutingReply{yes}, err
	}
	return nil, fmt.Errorf("%w: unexpected request type %T for the message router; check that all nodes run the same version", device.ErrArgument, m)
}

func (rt *Router) ownEndpoints() *endpoints {
	e := &endpoints{Process: rt.name, Suspended: map[string]string{}, Webhooks: rt.webhookStatus()}
	rt.mu.Lock()
	defer rt.mu.Unlock()
	for endpoint, r := range rt.rejected {
		e.Suspended[endpoint] = r.cause
	}
	maps.Copy(e.Suspended, rt.setupErrors)
	return e
}

// allEndpoints puts together how endpoints fare in all processes that have a partition.
func (rt *Router) allEndpoints(ctx context.Context) *endpoints {
	all := rt.ownEndpoints()
	seen := map[string]bool{all.Process: true}
	ask := func(ctx context.Context, p int32) (any, error) {
		if rt.Registry.Owns(p) {
			return nil, nil
		}
		return rt.Registry.AskOwner(ctx, p, &getEndpoints{})
	}
	for answer, err := range fanout.InOrder(ctx, rt.Registry.Partitions(), fanout.Width, ask) {
		e, ok := answer.(*endpoints)
		if err != nil || !ok || seen[e.Process] {
			continue // a partition that is moving has no figures either
		}
		seen[e.Process] = true
		maps.Copy(all.Suspended, e.Suspended)
		for _, w := range e.Webhooks {
			all.add(w)
		}
	}
	return all
}

// add counts the work of another process for a webhook.
func (e *endpoints) add(w WebhookStatus) {
	i, found := slices.BinarySearchFunc(e.Webhooks, w.Name, func(x WebhookStatus, name string) int { return strings.Compare(x.Name, name) })
	if !found {
		e.Webhooks = slices.Insert(e.Webhooks, i, w)
		return
	}
	sum := &e.Webhooks[i]
	sum.Lag += w.Lag
	sum.Delivered += w.Delivered
	sum.DeadLetters += w.DeadLetters
	sum.Cause = cmp.Or(sum.Cause, w.Cause)
	urgency := []string{"idle", "delivering", "retrying"}
	if slices.Index(urgency, w.State) > slices.Index(urgency, sum.State) {
		sum.State = w.State
	}
}

// isRoutingAt asks the process that has a partition.
func (rt *Router) isRoutingAt(ctx context.Context, q *isRouting) (bool, error) {
	if rt.Registry.Owns(q.Partition) {
		return rt.isRoutingHere(ctx, q)
	}
	answer, err := rt.Registry.AskOwner(ctx, q.Partition, q)
	r, ok := answer.(*isRoutingReply)
	return ok && r.Yes, err
}

// isRoutingHere judges by this process's own plan: endpoints may be suspended here alone.
func (rt *Router) isRoutingHere(ctx context.Context, q *isRouting) (bool, error) {
	if rt.reached.Load() < q.Version {
		return false, nil
	}
	hash, err := registry.Ask(ctx, rt.Registry, q.Partition, getPlanHash{})
	if errors.Is(err, device.ErrUnavailable) {
		return true, nil // a core that starts later uses the plan
	}
	return err == nil && hash == rt.plan.Load().Hash(), err
}
