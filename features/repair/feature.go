package repair

import (
	"context"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/repair/leader"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
)

// Needs is what the feature uses of other features. All fields are required.
type Needs struct {
	// Types returns the service that applies device types to stored messages, or nil.
	Types func() pastsql.Types
}

// Feature returns the feature that repairs the rows of pipelines. If adapt is not nil, it changes the options
// of the leader, for a fault test.
func Feature(needs Needs, adapt func(*leader.Options)) hub.Feature {
	return hub.Feature{Name: "repairs", Topics: topics, Open: func(p *hub.Parts) (*hub.Hooks, error) {
		o := options(p, needs)
		if adapt != nil {
			adapt(&o)
		}
		s := leader.New(o)
		hooks := &hub.Hooks{AdminRoutes: func(a *api.Admin) []rest.Route {
			return handlers{service: s, permit: a.Permit, now: o.Now}.routes()
		}}
		if !p.IsGateway() {
			p.Lead(lead.Job{Name: "repairs", Run: s.Lead, OnPartitionZero: true})
			hooks.Repairs = s
			hooks.Calls = s.Calls()
		}
		return hooks, nil
	}}
}

// topics declares the topic for backups. The pipelines claim it, once all nodes have version 6 of the SQL rules.
func topics(hubName string) []backup.OwnedTopic {
	return []backup.OwnedTopic{{TopicSpec: eventlog.RepairsTopic(hubName), Owner: "the repairs", Backup: backupfile.KindTopic}}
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
		Compute: func(c *recompute.Pipeline, ctx context.Context, piece recompute.Piece, with recompute.Options, emit func(recompute.Change) error) (recompute.Outcome, error) {
			if types := needs.Types(); types != nil {
				with.Past.Outdated = types.Outdated
			}
			return c.Run(ctx, piece, with, emit)
		},
		Now: p.Past.Now, Trouble: p.Trouble, Logger: p.Logger, Registerer: p.Registerer,
	}
	if p.OtherNodes != nil {
		o.AskLeader = p.Actors.AskPartitionZero
	}
	return o
}
