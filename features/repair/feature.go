package repair

import (
	"context"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/follower"
	"github.com/gemello/gemello/features/repair/leader"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/sofar"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/remark"
)

// Needs is what the feature uses of other features. All fields are required.
type Needs struct {
	// Types returns the service that applies device types to stored messages, or nil.
	Types func() pastsql.Types
	// Corrections returns the voids and corrections of a device.
	Corrections func(deviceID string) []remark.Correction
	// Unmarked is [follower.Options.Unmarked].
	Unmarked func() []marks.Dated
}

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct {
	doubts *follower.Follower
	soFar  *sofar.Service
	leader *leader.Service
}

// Remedy requests the repair of the doubtful windows of a pipeline and of the chain behind it.
func (e *Exports) Remedy(ctx context.Context, name string, by device.Audit) error {
	if e.leader == nil { // an edge gateway has no doubts
		return nil
	}
	_, err := e.leader.Request(ctx, name, pipelineapi.RepairRequest{Doubtful: true}, by)
	return err
}

// Doubts returns the doubtful windows of a topic. An edge gateway has none.
func (e *Exports) Doubts(ctx context.Context, topic string) (doubts.Table, error) {
	if e.doubts == nil {
		return doubts.Table{}, nil
	}
	return e.doubts.Latest(ctx, topic)
}

// SoFar implements [pastsql.SoFar]. An edge gateway has no open rows.
func (e *Exports) SoFar(ctx context.Context, source string, f history.Filter, r pastsql.SoFarRequest) (*history.Snapshot, error) {
	if e.soFar == nil {
		return r.Reader.Open(ctx, source, f)
	}
	return e.soFar.Open(ctx, source, f, r)
}

// Feature returns the feature that repairs the rows of pipelines. If adapt is not nil, it changes the options
// of the leader, for a fault test.
func Feature(exports *Exports, needs Needs, adapt func(*leader.Options)) hub.Feature {
	return hub.Feature{Name: "repairs", Topics: topics, Open: func(p *hub.Parts) (*hub.Hooks, error) {
		o := options(p, needs)
		if adapt != nil {
			adapt(&o)
		}
		s := leader.New(o)
		hooks := &hub.Hooks{AdminRoutes: func(a *api.Admin) []rest.Route {
			return handlers{service: s, permit: a.Permit, now: o.Now}.routes()
		}}
		if p.IsGateway() {
			return hooks, nil
		}

		if p.Registerer != nil {
			if err := p.Registerer.Register(o.Doubts.Collector()); err != nil {
				return nil, err
			}
		}
		open := sofar.New(sofar.Options{Pipelines: p.Actors.Runner, Doubts: o.Doubts, Compile: o.Compile, Compute: o.Compute, Registerer: p.Registerer})
		*exports = Exports{doubts: o.Doubts, soFar: open, leader: s}

		p.Lead(lead.Job{Name: "repairs", Run: s.Lead, OnPartitionZero: true})
		hooks.Repairs, hooks.Calls, hooks.Run = admin{s, open}, s.Calls(), o.Doubts.Run
		return hooks, nil
	}}
}

// topics declares the topic for backups. The pipelines claim it.
func topics(hubName string) []backup.OwnedTopic {
	return []backup.OwnedTopic{{
		TopicSpec: eventlog.RepairsTopic(hubName), Owner: "the repairs", Backup: backupfile.KindTopic,
		Erase: func(key string, value []byte, _ backup.Erasures) ([]byte, error) {
			return schedule.WithoutExamples(key, value)
		},
	}}
}

// admin implements pipelineapi.Repairs.
type admin struct {
	*leader.Service
	soFar *sofar.Service
}

// Describe implements pipelineapi.Repairs.
func (a admin) Describe(ctx context.Context, list []pipelineapi.Pipeline) {
	a.Service.Describe(ctx, list)
	a.soFar.Describe(list)
}

// CheckSoFar implements pipelineapi.Repairs.
func (a admin) CheckSoFar(ctx context.Context, defs []pipeline.Definition) error {
	return a.soFar.Check(ctx, defs)
}

// pipelines joins the stored and the running pipelines into a [leader.Pipelines].
type pipelines struct {
	*catalog.Catalog
	*streams.Runner
}

func options(p *hub.Parts, needs Needs) leader.Options {
	o := leader.Options{
		Log: p.Log, Hub: p.Config.Hub, Settings: p.Actors.SharedSettings(), Pipelines: pipelines{p.Actors.Catalog, p.Actors.Runner}, Past: p.Past,
		Compile: func(ctx context.Context, d pipeline.Definition) (*recompute.Pipeline, error) {
			known := recompute.CompileOptions{Schemas: p.Schemas.Schemas(ctx, d.Registry)}
			for _, e := range p.Actors.Catalog.Enrichments() {
				known.Enrichments = append(known.Enrichments, e.Key)
			}
			return recompute.Compile(d, known)
		},
		Compute: joiner{settings: p.Actors.SharedSettings(), tables: p.Actors.Catalog.Tables}.compute,
		Doubts: follower.New(follower.Options{
			Log: p.Log, Hub: p.Config.Hub, Settings: p.Actors.SharedSettings(), Unmarked: needs.Unmarked, Now: p.Past.Now, Logger: p.Logger,
		}),
		TypeUses: func(reads func(field string) bool) []pastsql.TypeUse {
			if types := needs.Types(); types != nil {
				return types.Uses(reads)
			}
			return nil
		},
		Corrections: needs.Corrections, Now: p.Past.Now, Trouble: p.Trouble, Logger: p.Logger, Registerer: p.Registerer,
	}
	if p.OtherNodes != nil {
		o.AskLeader = p.Actors.AskPartitionZero
	}
	return o
}
