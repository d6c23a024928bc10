package pipelineadmin

import (
	"context"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/actor"
)

// ActorStates implements pipelineapi.ActorStates.
type ActorStates struct{ Node *actors.Node }

func (s ActorStates) Access(pipeline string) (pipelineapi.ActorAccess, error) {
	access, err := s.Node.Catalog.StateAccess(pipeline)
	return pipelineapi.ActorAccess(access), err
}

func (s ActorStates) DeviceAccess() (list []pipelineapi.ActorAccess, err error) {
	all, err := s.Node.Catalog.DeviceStateAccess()
	for _, access := range all {
		list = append(list, pipelineapi.ActorAccess(access))
	}
	return list, err
}

func (s ActorStates) List(ctx context.Context, q pipelineapi.ActorQuery) (pipelineapi.ActorPage, error) {
	page, err := s.Node.ActorState(ctx, streams.ActorQuery(q))
	keys := make([]pipelineapi.ActorKey, len(page.Keys))
	for i, view := range page.Keys {
		keys[i] = pipelineapi.ActorKey(view)
	}
	return pipelineapi.ActorPage{Keys: keys, Next: page.Next}, err
}

func (s ActorStates) Reset(ctx context.Context, q pipelineapi.ActorQuery, a device.Audit) (pipelineapi.ActorReset, error) {
	page, err := s.Node.ResetActors(ctx, streams.ActorQuery(q), a)
	return pipelineapi.ActorReset{Forgotten: page.Forgotten, Next: page.Next}, err
}

func (s ActorStates) Set(ctx context.Context, pipeline string, keys []pipelineapi.ActorKey, a device.Audit) error {
	views := make([]actor.View, len(keys))
	for i, key := range keys {
		views[i] = actor.View(key)
	}
	return s.Node.SetActors(ctx, pipeline, views, a)
}
