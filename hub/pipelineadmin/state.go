package pipelineadmin

import (
	"context"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/actor"
)

// ActorStates implements api.ActorStates.
type ActorStates struct{ Node *actors.Node }

func (s ActorStates) Access(pipeline string) (api.ActorAccess, error) {
	access, err := s.Node.StateAccess(pipeline)
	return api.ActorAccess(access), err
}

func (s ActorStates) DeviceAccess() (list []api.ActorAccess, err error) {
	all, err := s.Node.DeviceStateAccess()
	for _, access := range all {
		list = append(list, api.ActorAccess(access))
	}
	return list, err
}

func (s ActorStates) List(ctx context.Context, q api.ActorQuery) (api.ActorPage, error) {
	page, err := s.Node.ActorState(ctx, streams.ActorQuery(q))
	keys := make([]api.ActorKey, len(page.Keys))
	for i, view := range page.Keys {
		keys[i] = api.ActorKey(view)
	}
	return api.ActorPage{Keys: keys, Next: page.Next}, err
}

func (s ActorStates) Reset(ctx context.Context, q api.ActorQuery, a device.Audit) (api.ActorReset, error) {
	page, err := s.Node.ResetActors(ctx, streams.ActorQuery(q), a)
	return api.ActorReset{Forgotten: page.Forgotten, Next: page.Next}, err
}

func (s ActorStates) Set(ctx context.Context, pipeline string, keys []api.ActorKey, a device.Audit) error {
	views := make([]actor.View, len(keys))
	for i, key := range keys {
		views[i] = actor.View(key)
	}
	return s.Node.SetActors(ctx, pipeline, views, a)
}
