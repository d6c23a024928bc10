package kinds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/cmd/hubtext"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/sql/udf"
)

func pipelineKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Pipeline, Dir: "pipelines", Code: []string{"query", "functions", "decoder", "proto", "schema"},
		StandIns: map[string]string{"inputs": folder.StandIn, "outputs": folder.StandIn, "topic": folder.StandIn, "registry": "https://registry.invalid"},
		Load:     loadPipeline, Delete: folder.DeleteBelow("/pipelines/"), Download: downloadReference,
	}
}

func loadPipeline(f *folder.File) (*folder.Item, error) {
	d, err := decodePipeline(f)
	if err != nil {
		return nil, err
	}
	d.Name = cmp.Or(d.Name, f.Stem())
	if wrong := d.Validate(); wrong != nil {
		return nil, f.Errorf(wrong.Key, 0, "%w", config.PipelineError(wrong))
	}
	queries, err := compilePipeline(f, &d)
	if err != nil {
		return nil, err
	}
	r := pipelinefile.Describe(d, func(r pipeline.Reference) string { return pipelinefile.AsSent(r.Rows).Digest() })
	r.Uses = func() resource.Uses { return pipelinefile.Uses(&d, queries) }
	return &folder.Item{Resource: r, Definition: &d, Put: func(ctx context.Context, call *folder.Call) error {
		if err := putPipeline(ctx, call, &d); err != nil || d.Repair == 0 || call.Effect.Result == resource.Unchanged {
			return err
		}
		return checkRepairTopics(ctx, call, f.Folder(), r.Uses(), d.Repair.Duration())
	}}, nil
}

// checkRepairTopics compares the setting repair with the retention of a pipeline's topics. The hub's dry run
// leaves that out, because it does not know which topics the folder changes.
func checkRepairTopics(ctx context.Context, call *folder.Call, f *folder.Folder, uses resource.Uses, repair time.Duration) error {
	e := &call.Effect
	for _, link := range slices.Concat(uses.Reads, uses.Provides) {
		if link.Kind != resource.Topic || link.Name == resource.Devices || link.Field != "" {
			continue
		}
		var current topicapi.Detail
		if call.DryRun {
			_ = call.Client.Call(ctx, http.MethodGet, "/topics/"+url.PathEscape(link.Name), nil, nil, nil, &current) // the topic may be new
		}
		isShort := current.Retention.Milliseconds > 0 && current.Retention.Milliseconds < repair.Milliseconds()
		item := f.Find(link.Ref)
		if item == nil {
			if history, _ := duration.Parse(current.History); current.Compacted || (isShort && history < repair) {
				return fmt.Errorf("the %s repairs further back than the topic %s keeps its records; give the topic a longer retention in topics/%[2]s.yaml, or lower repair", e.Title(), link.Name)
			}
			continue
		}
		switch kept, _ := item.Definition.(*topicadmin.File).Settings().Parse(); { // the file has been checked
		case kept.Retention == topicapi.Forever || max(kept.Retention, kept.History) >= repair:
		case kept.Retention > 0 || kept.Compacted || (isShort && current.Retention.Default):
			return item.File.Errorf("retention", 0, "the %s repairs further back than this topic keeps its records; raise the retention, or lower repair", e.Title())
		default:
			e.Warnings = append(e.Warnings, fmt.Sprintf("%s has no retention, and the log's default may be too short for the repairs of the %s; add one, such as 400d", item.File.Name, e.Title()))
		}
	}
	return nil
}

func compilePipeline(f *folder.File, d *pipeline.Definition) ([]*sql.Query, error) {
	engine := udf.NewEngine()
	defer engine.Close()
	queries, err := pipelines.Compile(d, true)
	if err == nil {
		err = cmp.Or(pipelines.CheckLimits(d, queries), pipelines.CheckTopicNames(d, queries), pipelines.CheckRepair(d, queries, nil), pipelines.CheckFunctions(d, queries, engine))
	}
	if _, inQuery := errors.AsType[*syntax.Error](err); err != nil && !inQuery {
		return nil, f.Errorf("", 0, "%w", err)
	}
	var placed []error
	for _, e := range sql.SplitErrors(err) {
		if at, ok := errors.AsType[*syntax.Error](e); ok {
			placed = append(placed, f.Errorf("query", at.Line, "%w", at))
		}
	}
	return queries, errors.Join(placed...)
}

func putPipeline(ctx context.Context, call *folder.Call, d *pipeline.Definition) error {
	query := url.Values{}
	if call.Planned != nil && slices.ContainsFunc(call.Planned.Losses, hubtext.NeedsRestart) {
		query.Set("restart", "true")
	}
	var applied pipelineapi.Pipeline
	err := call.Send(ctx, http.MethodPut, "/pipelines/"+url.PathEscape(d.Name), query, pipelineapi.SpecOf(d), &applied)
	if call.Effect.Result != resource.Unchanged {
		for _, warning := range slices.Concat(d.References.Warnings(), applied.Remarks) {
			call.Effect.Warnings = append(call.Effect.Warnings, "pipeline "+d.Name+": "+warning)
		}
	}
	return err
}

func downloadReference(ctx context.Context, c *client.Client, r *resource.Resource, file resource.File) ([]byte, error) {
	escapedName := strings.TrimSuffix(path.Base(file.Name), path.Ext(file.Name))
	var data pipelineapi.Reference
	err := c.Call(ctx, http.MethodGet, "/pipelines/"+url.PathEscape(r.Name)+"/references/"+escapedName, url.Values{"all": {"true"}}, nil, nil, &data)
	var lines []byte
	for _, row := range data.Rows {
		lines = append(append(lines, row...), '\n')
	}
	return []byte(cmp.Or(pipelinefile.AsSent(pipeline.Rows(lines)), "[]\n")), err // an empty file would be refused
}
