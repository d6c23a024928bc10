package inspect

import (
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/share"
)

// Inspector answers questions about pipelines and their sources. It is safe for concurrent use.
type Inspector struct {
	catalog.Env
	catalog  *catalog.Catalog
	runner   *streams.Runner
	times    times
	sampling *share.Pool // the samples of fields that are being taken
}

// New returns the inspector of a node. pools may be nil.
func New(cat *catalog.Catalog, runner *streams.Runner, pools *share.Registry) *Inspector {
	sampling := pools.New(share.Options{Name: "field-samples", What: "samples of a topic's fields", Size: maxSampling, Reserved: 1})
	return &Inspector{Env: cat.Env, catalog: cat, runner: runner, sampling: sampling}
}
