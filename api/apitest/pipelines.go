package apitest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
)

// FakePipelines is a stream processor that runs nothing. It records its arguments, and returns the
// answers that a test has put into its fields.
type FakePipelines struct {
	Stored     []pipelineapi.Pipeline
	Definition pipeline.Definition
	End        time.Time
	Audit      device.Audit
	Clocks     pipelineapi.PipelineTime
	Checked    pipelineapi.PipelineCheck
	How        pipelineapi.ApplyOptions

	Events []pipelineapi.TrialEvent
	Tried  pipelineapi.TrialEnd
	Err    error
}

func (f *FakePipelines) List(context.Context) ([]pipelineapi.Pipeline, error) { return f.Stored, nil }

func (f *FakePipelines) Get(_ context.Context, name string) (pipelineapi.Pipeline, error) {
	for _, p := range f.Stored {
		if p.Name == name {
			return p, nil
		}
	}
	return pipelineapi.Pipeline{}, fmt.Errorf("%w: pipeline %s", device.ErrNoObject, name)
}

func (f *FakePipelines) Time(ctx context.Context, name string) (pipelineapi.PipelineTime, error) {
	if _, err := f.Get(ctx, name); err != nil {
		return pipelineapi.PipelineTime{}, err
	}
	return f.Clocks, nil
}

func (f *FakePipelines) Resume(ctx context.Context, name string, _ device.Audit) (pipelineapi.Pipeline, error) {
	return f.Get(ctx, name)
}

func (f *FakePipelines) Upgrade(ctx context.Context, name string, restart bool, _ device.Audit) (pipelineapi.Pipeline, error) {
	f.How = pipelineapi.ApplyOptions{Restart: restart}
	return f.Get(ctx, name)
}

func (f *FakePipelines) Apply(_ context.Context, defs []pipeline.Definition, o pipelineapi.ApplyOptions, a device.Audit) ([]pipelineapi.Pipeline, error) {
	f.How = o
	var list []pipelineapi.Pipeline
	for _, d := range defs {
		if strings.Contains(d.Query, "SELEC ") {
			return nil, fmt.Errorf("%w: 1:1: unexpected SELEC", rest.ErrSQL)
		}
		f.Definition, f.Audit = d, a
		list = append(list, pipelineapi.Pipeline{PipelineSpec: pipelineapi.SpecOf(&d), State: "running", Source: "devices"})
	}
	f.Stored = append(f.Stored, list...)
	return list, nil
}

func (f *FakePipelines) Delete(_ context.Context, name string, _ device.Audit) error {
	before := len(f.Stored)
	f.Stored = slices.DeleteFunc(f.Stored, func(p pipelineapi.Pipeline) bool { return p.Name == name })
	if len(f.Stored) == before {
		return fmt.Errorf("%w: pipeline %s", device.ErrNoObject, name)
	}
	return nil
}

func (f *FakePipelines) Explain(_ context.Context, name string) (pipelineapi.Explanation, error) {
	return pipelineapi.Explanation{Text: "reads devices", Detail: json.RawMessage(`{"name":"` + name + `"}`)}, nil
}

func (f *FakePipelines) Try(_ context.Context, d pipeline.Definition, since time.Time) (pipelineapi.Trial, error) {
	f.Definition, f.End = d, since
	row := pipelineapi.TrialRow{Key: "d1", Value: json.RawMessage(`{"n":1}`)}
	return pipelineapi.Trial{Outputs: []pipelineapi.TrialOutput{{Topic: "o", Rows: []pipelineapi.TrialRow{row, row, row}}}}, nil
}

func (f *FakePipelines) TryEvents(_ context.Context, d pipeline.Definition, since time.Time, tell func(pipelineapi.TrialEvent) error) (pipelineapi.TrialEnd, error) {
	f.Definition, f.End = d, since
	for _, e := range f.Events {
		if err := tell(e); err != nil {
			return pipelineapi.TrialEnd{}, err
		}
	}
	return f.Tried, f.Err
}

func (f *FakePipelines) Check(_ context.Context, d pipeline.Definition) (pipelineapi.PipelineCheck, error) {
	f.Definition = d
	return f.Checked, nil
}

func (f *FakePipelines) Fields(_ context.Context, source string, p pipeline.Payload, _ func(string, time.Time) bool) (pipelineapi.SourceFields, error) {
	f.Definition = pipeline.Definition{Format: p.Format, Delimiter: p.Delimiter, Header: p.Header, Columns: p.Columns}
	lat := pipelineapi.SourceField{Name: "gps.lat", Path: []string{"gps", "lat"}, Types: []string{"float"}, Records: 2}
	id := pipelineapi.SourceField{Name: "deviceId", Path: []string{"deviceId"}, Types: []string{"nvarchar(max)"}}
	return pipelineapi.SourceFields{Source: source, Records: 3, Fields: []pipelineapi.SourceField{lat}, Builtins: []pipelineapi.SourceField{id}}, f.Err
}

func (f *FakePipelines) Why(_ context.Context, name, key string, end time.Time) (pipelineapi.Explanation, error) {
	f.End = end
	return pipelineapi.Explanation{Text: name + " " + key}, nil
}
