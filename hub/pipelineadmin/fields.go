package pipelineadmin

import (
	"context"
	"strings"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

func (p Pipelines) Fields(ctx context.Context, source string, format pipeline.Payload, senders func(string, time.Time) bool) (pipelineapi.SourceFields, error) {
	sample, err := p.Node.FieldsOf(ctx, source, format, senders)
	if err != nil {
		return pipelineapi.SourceFields{}, err
	}
	out := pipelineapi.SourceFields{Source: source, Records: sample.Records(), Truncated: sample.Truncated(), Fields: []pipelineapi.SourceField{}}
	for _, f := range sample.Fields() {
		out.Fields = append(out.Fields, apiField(f.Path, f.Records, f.Types...))
	}
	for _, b := range sql.Builtins(strings.EqualFold(source, sql.DevicesSource)) {
		out.Builtins = append(out.Builtins, apiField(b.Path, 0, b.Type))
	}
	return out, nil
}

func apiField(path []string, records int, types ...windows.Kind) pipelineapi.SourceField {
	f := pipelineapi.SourceField{Name: syntax.PathText(path), Path: path, Records: records}
	for _, k := range types {
		f.Types = append(f.Types, k.String())
	}
	return f
}
