package change

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
)

// collection reads and deletes pipelines. An apply calls [Editor.admit] instead of Put, because it writes even an
// unchanged definition again, which retries a suspended pipeline.
func collection(ed *Editor) *settings.Collection[pipelines.Definition] {
	return &settings.Collection[pipelines.Definition]{
		Kind:     resource.Pipeline,
		Prefix:   settings.Pipeline,
		Object:   "pipelines/",
		Describe: ed.DescribePipeline,
		NotFound: func(name string) error { return fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name) },
		Decode: func(_ string, value []byte) (d pipelines.Definition, err error) {
			err = ed.Settings.ParsePipeline(value, &d)
			return d, err
		},
	}
}

// DescribePipeline returns the resource of a stored definition with its current reference data.
func (ed *Editor) DescribePipeline(d pipelines.Definition) *resource.Resource {
	return ed.describe(d, nil)
}

// describe takes the digests of the reference data that is about to be stored, by key.
func (ed *Editor) describe(d pipelines.Definition, digests map[string]string) *resource.Resource {
	written := d
	written.ShufflePartitions = cmp.Or(d.ShufflePartitions, pipeline.MaxShufflePartitions) // in a file, 0 is the default
	r := pipelinefile.Describe(written, func(r pipeline.Reference) string {
		digest := digests[pipeline.ReferenceKey(d.Name, r.Name)]
		if v := ed.catalog.StoredVersion(&d, r); v != nil && digest == "" {
			return v.Digest
		}
		return digest
	})

	r.ETag = resource.Sum(fmt.Appendf(nil, "%q %q", r.YAML, r.Files))
	r.Uses = func() resource.Uses { return pipelinefile.Uses(&d, ed.catalog.Plan(&d)) }
	if d.Messages {
		r.Problem = "it is a module of the gateway's deployment"
	}
	return r
}

// admit is [settings.Admit] for a definition with new reference data.
func (ed *Editor) admit(ctx context.Context, values map[string][]byte, d pipelines.Definition, digests map[string]string) (*resource.Effect, []settings.Entry, error) {
	old := collection(ed).Resource(d.Name, values[settings.Pipeline+d.Name])
	next := ed.describe(d, digests)
	if old != nil && old.ETag == next.ETag {
		next = old
	}
	return settings.Admit(ctx, values, old, next)
}

// AdoptPipeline completes the definition of a folder. If that equals the stored pipeline, AdoptPipeline stores only
// the origin and reports true, so that the pipeline is neither switched nor resumed.
func (ed *Editor) AdoptPipeline(ctx context.Context, d *pipelines.Definition) (unchanged bool, _ error) {
	if err := ed.Settings.CatchUpShared(ctx); err != nil {
		return false, err
	}

	// In a folder, leaving out shuffle_partitions means the default. Any other apply keeps the stored number.
	stored := ed.catalog.Stored(d.Name)
	if d.ShufflePartitions == 0 && stored.ShufflePartitions != 0 {
		d.ShufflePartitions = pipeline.DefaultShufflePartitions
	}
	if stored.Name == "" {
		return false, nil
	}
	next := []pipelines.Definition{ed.completed(*d)}
	ed.correctKeys(next)

	isNew := func(r pipeline.Reference) bool { return r.Loaded && !ed.hasRows(&stored, r) }
	sameDefinition := ed.DescribePipeline(stored).ETag == ed.DescribePipeline(next[0]).ETag
	if !sameDefinition || slices.ContainsFunc(d.References.List(), isNew) {
		return false, nil
	}

	return true, ed.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		effect, entries, err := ed.admit(ctx, values, stored, nil)
		if err == nil && effect.Result != resource.Unchanged {
			err = errStateReplaced // another request has changed the pipeline since the comparison
		}
		return entries, err
	})
}

// hasRows reports whether a stored pipeline has the rows of a reference.
func (ed *Editor) hasRows(d *pipelines.Definition, r pipeline.Reference) bool {
	v := ed.catalog.StoredVersion(d, r)
	if v == nil {
		return false
	}

	rows, err := ed.Tables.Rows(v)
	return err == nil && pipelinefile.AsSent(rows) == pipelinefile.AsSent(r.Rows)
}
