package actors

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/persistence/eventlog"
)

// openPipelines builds the parts that describe, run, inspect and change pipelines.
func (n *Node) openPipelines(feed *host.Feed) {
	o := &n.options
	schemas := schemastore.New(n.ctx, schemastore.Options{
		Settings: n.settings, Log: o.Log, Sealer: o.Sealer, Network: o.Network,
		Now: n.now, Registerer: o.Registerer,
	})
	routing := func() *devices.RoutingPlan { return n.Router.Plan() } // the router is built later

	n.Catalog = catalog.New(catalog.Env{
		Hub:            o.Hub,
		Group:          n.group,
		Settings:       n.settings,
		Shuffles:       eventlog.ShuffleTopics(o.Hub, o.Partitions, o.Topics),
		Twins:          n.twins,
		Schemas:        schemas,
		Enrichments:    func() []twinhistory.Enrichment { return routing().Routing.BuiltinEnrichments(o.Hub) },
		CurrentTwin:    n.Registry.Twin,
		ListeningSince: n.outages.ListeningSince,
		IsTypeField: func(name string) bool {
			return slices.ContainsFunc(n.Registry.TypeFields(), func(f registry.TypeField) bool { return strings.EqualFold(f.Name, name) })
		},
	}, o.Registerer)

	n.Runner = streams.New(n.ctx, n.Catalog, streams.Options{
		Feed:         feed,
		Routing:      routing,
		DeletedSince: n.Registry.DeletedSince,
		StateBudget:  o.StateBudget,
		CorrectClock: n.CorrectClock,
		Delay:        o.PipelineDelay,
		Registerer:   o.Registerer,
	})

	n.Inspector = inspect.New(n.Catalog, n.Runner, o.Pools)
	n.Editor = change.New(n.Catalog, n.Runner, n.Inspector)
}
