package pipelineapi

import (
	"context"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// Options says what the routes work with. If an interface is nil, the routes that need it return 501.
// All functions are required.
type Options struct {
	Pipelines   Pipelines
	References  References
	ActorStates ActorStates
	Devices     Devices

	// Permit returns an error unless the user has a right for the whole hub, and may read the topics.
	Permit func(c *rest.Call, right users.Right, topics ...string) error
	// MayRead reports whether a user, who may be limited to some devices, can read the topics.
	MayRead func(u users.User, topics []string) bool
	// NameRegistry returns the stored form of a schema registry's URL, if the user may name that registry.
	NameRegistry func(ctx context.Context, c *rest.Call, url string) (string, error)
	// OpenSource prepares a call to read "devices" or a topic. The caller closes the result.
	OpenSource func(ctx context.Context, c *rest.Call, source string) (Source, error)
	Now        func() time.Time
}

// Devices finds the device whose actors a request asks for.
type Devices interface {
	Identity(ctx context.Context, ref device.Ref) (device.Entry, error)
}

type handlers struct{ Options }

// Routes returns the routes of pipelines, of the state of their actors, and of their reference data.
func Routes(o Options) []rest.Route {
	a := &handlers{o}
	noPipelines, noActorStates, noReferences := o.Pipelines == nil, o.ActorStates == nil, o.References == nil
	return []rest.Route{
		{Method: "GET", Path: "pipelines", Name: "list_pipelines", Right: users.ReadHub, Missing: noPipelines, Handle: a.listPipelines},
		{Method: "PUT", Path: "pipelines", Name: "apply_pipelines", Right: users.Operate, Missing: noPipelines, Edits: true, Handle: a.applyPipelines},
		{Method: "GET", Path: "pipelines/{pipeline}", Name: "get_pipeline", Right: users.ReadHub, Missing: noPipelines, Handle: a.getPipeline},
		{Method: "PUT", Path: "pipelines/{pipeline}", Name: "apply_pipeline", Right: users.Operate, Missing: noPipelines, Edits: true, Handle: a.applyPipeline},
		{Method: "DELETE", Path: "pipelines/{pipeline}", Name: "delete_pipeline", Right: users.Operate, Missing: noPipelines, Edits: true, Handle: a.deletePipeline},
		{Method: "POST", Path: "pipelines/{pipeline}/check", Name: "check_pipeline", Right: users.ReadHub, Missing: noPipelines, Handle: a.checkPipeline},
		{Method: "GET", Path: "pipelines/{pipeline}/explain", Name: "explain_pipeline", Right: users.ReadHub, Missing: noPipelines, Handle: a.explainPipeline},
		{Method: "POST", Path: "pipelines/{pipeline}/resume", Name: "resume_pipeline", Right: users.Operate, Missing: noPipelines, Handle: a.resumePipeline},
		{Method: "GET", Path: "pipelines/{pipeline}/time", Name: "pipeline_time", Right: users.ReadHub, Missing: noPipelines, Handle: a.pipelineTime},
		{Method: "POST", Path: "pipelines/{pipeline}/try", Name: "try_pipeline", Right: users.ReadHub, Missing: noPipelines, Handle: a.tryPipeline},
		{Method: "GET", Path: "pipelines/{pipeline}/why", Name: "why_pipeline", Right: users.ReadHub, Missing: noPipelines, Handle: a.whyPipeline},
		{Method: "GET", Path: "topics/{topic}/fields", Name: "list_fields", Right: users.ReadTopics, Group: rest.Filtered, Missing: noPipelines, Handle: a.sourceFields},

		{Method: "GET", Path: "pipelines/{pipeline}/state", Name: "list_actor_state", Right: users.ReadHub, Missing: noActorStates, Handle: a.listActorState},
		{Method: "PATCH", Path: "pipelines/{pipeline}/state", Name: "set_actor_state", Right: users.Operate, Missing: noActorStates, Handle: a.setActorState},
		{Method: "DELETE", Path: "pipelines/{pipeline}/state", Name: "reset_actor_state", Right: users.Operate, Missing: noActorStates, Handle: a.resetActorState},
		{Method: "GET", Path: "devices/{device}/actors", Name: "list_device_actors", Right: users.ReadHub, Group: rest.PathDevice, Missing: noActorStates || o.Devices == nil, Handle: a.listDeviceActors},

		{Method: "GET", Path: "pipelines/{pipeline}/references", Name: "list_references", Right: users.ReadHub, Missing: noReferences, Handle: a.listReferences},
		{Method: "GET", Path: "pipelines/{pipeline}/references/{reference}", Name: "get_reference", Right: users.ReadHub, Missing: noReferences, Handle: a.getReference},
		{Method: "PUT", Path: "pipelines/{pipeline}/references/{reference}", Name: "set_reference", Right: users.Operate, Missing: noReferences, Edits: true, Handle: a.setReference},
	}
}
