package hub

import (
	"context"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/actor"
)

// actorStatesAdapter implements api.ActorStates.
type actorStatesAdapter struct{ node *actors.Node }

func (s actorStatesAdapter) Access(pipeline string) (api.ActorAccess, error) {
	access, err := s.node.StateAccess(pipeline)
	return api.ActorAccess(access), err
}

func (s actorStatesAdapter) DeviceAccess() (list []api.ActorAccess, err error) {
	all, err := s.node.DeviceStateAccess()
	for _, access := range all {
		list = append(list, api.ActorAccess(access))
	}
	return list, err
}

func (s actorStatesAdapter) List(ctx context.Context, q api.ActorQuery) (api.ActorPage, error) {
	page, err := s.node.ActorState(ctx, streams.ActorQuery(q))
	keys := make([]api.ActorKey, len(page.Keys))
	for i, view := range page.Keys {
		keys[i] = api.ActorKey(view)
	}
	return api.ActorPage{Keys: keys, Next: page.Next}, err
}

func (s actorStatesAdapter) Reset(ctx context.Context, q api.ActorQuery, a device.Audit) (api.ActorReset, error) {
	page, err := s.node.ResetActors(ctx, streams.ActorQuery(q), a)
	return api.ActorReset{Forgotten: page.Forgotten, Next: page.Next}, err
}

func (s actorStatesAdapter) Set(ctx context.Context, pipeline string, keys []api.ActorKey, a device.Audit) error {
	views := make([]actor.View, len(keys))
	for i, key := range keys {
		views[i] = actor.View(key)
	}
	return s.node.SetActors(ctx, pipeline, views, a)
}
