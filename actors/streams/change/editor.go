package change

import (
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/inspect"
)

// Editor creates, changes and deletes pipelines. It keeps no state, and is safe for concurrent use.
type Editor struct {
	catalog.Env
	catalog   *catalog.Catalog
	growth    *growth.Planner
	runner    *streams.Runner
	inspector *inspect.Inspector
}

// New returns the editor of a node.
func New(cat *catalog.Catalog, runner *streams.Runner, inspector *inspect.Inspector) *Editor {
	return &Editor{Env: cat.Env, catalog: cat, growth: growth.NewPlanner(cat), runner: runner, inspector: inspector}
}
