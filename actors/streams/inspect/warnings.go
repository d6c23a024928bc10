package inspect

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
)

// Samples has the fields of the sources that were sampled for one request, so that many pipelines
// over one source need one sample for each format. A source that could not be read has nil.
type Samples map[pipeline.Payload]map[string]*fields.Sample

// UnknownFields returns warnings about the fields that a pipeline reads and that the recent records
// of its sources lack, about recent records that the pipeline cannot read, about a retention that
// is too short, and about late without out_of_order. It gives none for a source that can't be read in time.
func (ins *Inspector) UnknownFields(ctx context.Context, d pipelines.Definition, samples Samples) []pipeline.Warning {
	queries, err := ins.catalog.PlanFor(&d, true)
	if err != nil {
		return nil
	}

	list := append(streams.SourceWarnings(ins.retentionWarnings(ctx, queries)), ins.unknownFields(ctx, &d, queries, samples)...)
	if d.Decoder != "" { // a decoder also fails when the sample has used up its time
		return list
	}

	for _, source := range trial.SourcesOf(queries) {
		if sample := samples[d.Payload()][source.Name]; sample != nil {
			list = append(list, streams.SourceWarnings(sample.Unreadable().Lines("among the newest records of "+source.Name+", "))...)
		}
	}
	return list
}

// unknownFields returns the warnings that a dry run shares with UnknownFields: about fields, about the
// keys of references, and about late without out_of_order.
func (ins *Inspector) unknownFields(ctx context.Context, d *pipelines.Definition, queries []*sql.Query, all Samples) []pipeline.Warning {
	samples := ins.sampleSources(ctx, queries, d.Payload(), all)

	// The recent messages lack a field that a type has only just got, or that only rare devices send.
	isDeclared := func(w pipeline.Warning) bool {
		readsTopic := slices.ContainsFunc(sql.Leaves(queries), func(leaf *sql.Query) bool { return !leaf.FromDevices })
		return !readsTopic && ins.IsTypeField != nil && ins.IsTypeField(w.Field)
	}

	list := append(slices.DeleteFunc(fields.Unknown(d.Query, queries, samples), isDeclared), ins.catalog.KeyWarnings(d, queries)...)
	if sample := samples[sql.DevicesSource]; sample != nil {
		list = append(list, streams.SourceWarnings(sample.TwoSeriesIn(queries).Lines("among the newest messages, "))...)
	}
	if !ins.runner.FollowsWriter(d, queries) { // in a chain, no row overtakes another
		list = append(list, pipelines.LateAloneWarnings(d, queries)...)
	}
	return list
}

// sampleSources adds the missing samples of the queries' sources to all. It returns the samples of the format.
func (ins *Inspector) sampleSources(ctx context.Context, queries []*sql.Query, format pipeline.Payload, all Samples) map[string]*fields.Sample {
	ctx, cancel := context.WithTimeout(ctx, FieldTimeout)
	defer cancel()

	if all[format] == nil {
		all[format] = map[string]*fields.Sample{}
	}
	samples := all[format]

	for _, q := range sql.Leaves(queries) {
		if _, sampled := samples[q.Source]; !sampled {
			samples[q.Source], _ = ins.Fields(ctx, q.Source, format) // a warning is not worth failing the request
		}
	}
	return samples
}

// dryRunWarnings returns the warnings about a definition that is tried and not applied.
func (ins *Inspector) dryRunWarnings(ctx context.Context, d pipelines.Definition) []pipeline.Warning {
	d = d.EnsureDefaults()
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		return nil
	}

	return slices.Concat(pipelines.Warnings(&d, queries), ins.runner.ChainWarnings(&d, queries), ins.unknownFields(ctx, &d, queries, Samples{}))
}
