package api

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

type fakePipelines struct {
	list  []Pipeline
	def   pipeline.Definition
	end   time.Time
	audit device.Audit
	time  PipelineTime
	check PipelineCheck
	how   ApplyOptions

	events []TrialEvent
	tried  TrialEnd
	err    error
}

func (f *fakePipelines) List(context.Context) ([]Pipeline, error) { return f.list, nil }

func (f *fakePipelines) Get(_ context.Context, name string) (Pipeline, error) {
	for _, p := range f.list {
		if p.Name == name {
			return p, nil
		}
	}
	return Pipeline{}, fmt.Errorf("%w: pipeline %s", device.ErrNoObject, name)
}

func (f *fakePipelines) Time(ctx context.Context, name string) (PipelineTime, error) {
	if _, err := f.Get(ctx, name); err != nil {
		return PipelineTime{}, err
	}
	return f.time, nil
}

func (f *fakePipelines) Resume(ctx context.Context, name string, _ device.Audit) (Pipeline, error) {
	return f.Get(ctx, name)
}

func (f *fakePipelines) Upgrade(ctx context.Context, name string, restart bool, _ device.Audit) (Pipeline, error) {
	f.how = ApplyOptions{Restart: restart}
	return f.Get(ctx, name)
}

func (f *fakePipelines) Apply(_ context.Context, defs []pipeline.Definition, o ApplyOptions, a device.Audit) ([]Pipeline, error) {
	f.how = o
	var list []Pipeline
	for _, d := range defs {
		if strings.Contains(d.Query, "SELEC ") {
			return nil, fmt.Errorf("%w: 1:1: unexpected SELEC", ErrSQL)
		}
		f.def, f.audit = d, a
		list = append(list, Pipeline{PipelineSpec: SpecOf(&d), State: "running", Source: "devices"})
	}
	f.list = append(f.list, list...)
	return list, nil
}

func (f *fakePipelines) Delete(_ context.Context, name string, _ device.Audit) error {
	before := len(f.list)
	f.list = slices.DeleteFunc(f.list, func(p Pipeline) bool { return p.Name == name })
	if len(f.list) == before {
		return fmt.Errorf("%w: pipeline %s", device.ErrNoObject, name)
	}
	return nil
}

func (f *fakePipelines) Explain(_ context.Context, name string) (Explanation, error) {
	return Explanation{Text: "reads devices", Detail: json.RawMessage(`{"name":"` + name + `"}`)}, nil
}

func (f *fakePipelines) Try(_ context.Context, d pipeline.Definition, since time.Time) (Trial, error) {
	f.def, f.end = d, since
	row := TrialRow{Key: "d1", Value: json.RawMessage(`{"n":1}`)}
	return Trial{Outputs: []TrialOutput{{Topic: "o", Rows: []TrialRow{row, row, row}}}}, nil
}

func (f *fakePipelines) TryEvents(_ context.Context, d pipeline.Definition, since time.Time, tell func(TrialEvent) error) (TrialEnd, error) {
	f.def, f.end = d, since
	for _, e := range f.events {
		if err := tell(e); err != nil {
			return TrialEnd{}, err
		}
	}
	return f.tried, f.err
}

func (f *fakePipelines) Check(_ context.Context, d pipeline.Definition) (PipelineCheck, error) {
	f.def = d
	return f.check, nil
}

func (f *fakePipelines) Fields(_ context.Context, source string, p pipeline.Payload, _ func(string, time.Time) bool) (SourceFields, error) {
	f.def = pipeline.Definition{Format: p.Format, Delimiter: p.Delimiter, Header: p.Header, Columns: p.Columns}
	lat := SourceField{Name: "gps.lat", Path: []string{"gps", "lat"}, Types: []string{"float"}, Records: 2}
	id := SourceField{Name: "deviceId", Path: []string{"deviceId"}, Types: []string{"nvarchar(max)"}}
	return SourceFields{Source: source, Records: 3, Fields: []SourceField{lat}, Builtins: []SourceField{id}}, f.err
}

func (f *fakePipelines) Why(_ context.Context, name, key string, end time.Time) (Explanation, error) {
	f.end = end
	return Explanation{Text: name + " " + key}, nil
}

func TestAdminPipelines(t *testing.T) {
	b := newAdminBench(t)
	if w := b.Call("GET", "/api/v1/pipelines", ""); w.Body.String() != `{"pipelines":[]}` {
		t.Errorf("no pipelines: %s", w.Body)
	}
	w := b.Call("PUT", "/api/v1/pipelines/temp", `{"query":"SELECT 1","late":"5s","outOfOrder":"2s","onLate":"drop","key":"k"}`)
	if w.Code != 200 || !strings.Contains(w.Body.String(), `"state":"running"`) {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	if d := b.pipelines.def; d.Name != "temp" || d.OutOfOrder != 2*windows.Second || b.pipelines.audit.Actor != "admin" {
		t.Errorf("applied %+v by %+v", d, b.pipelines.audit)
	}
	w = b.Call("PUT", "/api/v1/pipelines/temp", `{"query":"SELEC 1"}`)
	apitest.WantAdminError(t, w, 400, "ArgumentInvalid")
	if !strings.Contains(w.Body.String(), "1:1: unexpected SELEC") {
		t.Errorf("the place of the error is lost: %s", w.Body)
	}
	for name, body := range map[string]string{"other name": `{"name":"x","query":"q"}`, "no query": `{}`} {
		if w := b.Call("PUT", "/api/v1/pipelines/temp", body); w.Code != 400 {
			t.Errorf("%s: %d", name, w.Code)
		}
	}
	for _, name := range []string{"a%2Fb", "a%20b", strings.Repeat("x", 65), "a%0A"} {
		apitest.WantAdminError(t, b.Call("PUT", "/api/v1/pipelines/"+name, `{"query":"q"}`), 400, "ArgumentInvalid")
	}
	if w := b.Call("GET", "/api/v1/pipelines/temp/explain", ""); w.Body.String() != `{"text":"reads devices","detail":{"name":"temp"}}` {
		t.Errorf("explain: %s", w.Body)
	}
	if w := b.Call("GET", "/api/v1/pipelines/temp/why?key=d1&end=2026-01-02T04:04:05%2B01:00", ""); w.Body.String() != `{"text":"temp d1"}` || !b.pipelines.end.Equal(apitest.Time) {
		t.Errorf("why: %s %s", w.Body, b.pipelines.end)
	}
	apitest.WantAdminError(t, b.Call("GET", "/api/v1/pipelines/temp/why?key=d1&end=noon", ""), 400, "ArgumentInvalid")
	w = b.Call("POST", "/api/v1/pipelines/temp/try?since=2026-01-02T03:04:05Z&limit=1", `{"query":"SELECT n INTO o FROM s","inputs":{"s":"devices"}}`)
	if want := `{"outputs":[{"topic":"o","rows":[{"key":"d1","value":{"n":1}}],"more":2}],"refused":[],"late":[]}`; w.Body.String() != want ||
		!b.pipelines.end.Equal(apitest.Time) || b.pipelines.def.Name != "temp" || b.pipelines.def.Inputs.String() != "s=devices" {
		t.Errorf("try: %s, of %+v", w.Body, b.pipelines.def)
	}
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/pipelines/temp/try?since=2026-01-02T03:04:05Z&limit=0", `{"query":"SELECT n INTO o FROM s"}`), 400, "ArgumentInvalid")
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/pipelines/temp/try?since=noon", `{"query":"SELECT n INTO o FROM s"}`), 400, "ArgumentInvalid")
	if w := b.Call("DELETE", "/api/v1/pipelines/temp", ""); w.Code != 204 {
		t.Errorf("delete: %d", w.Code)
	}
	apitest.WantAdminError(t, b.Call("DELETE", "/api/v1/pipelines/temp", ""), 404, "NotFound")
}

func TestAdminSwitchesAPipelineToNewRules(t *testing.T) {
	b := newAdminBench(t)
	apitest.WantAdminError(t, b.Call("PUT", "/api/v1/pipelines/p?newRules=soon", `{"query":"q"}`), 400, "ArgumentInvalid")
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/pipelines/p/upgrade", ""), 404, "NotFound")
	if w := b.Call("PUT", "/api/v1/pipelines/p?newRules=true", `{"query":"q"}`); w.Code != 200 || !b.pipelines.how.NewRules {
		t.Errorf("apply: %d with %+v", w.Code, b.pipelines.how)
	}
	if w := b.Call("POST", "/api/v1/pipelines/p/upgrade?restart=true", ""); w.Code != 200 || !b.pipelines.how.Restart {
		t.Errorf("upgrade: %d with %+v", w.Code, b.pipelines.how)
	}
}

func TestBodiesAreReadAsEditorsSaveThem(t *testing.T) {
	b := newAdminBench(t)
	if w := b.Call("PUT", "/api/v1/pipelines/a", "\ufeff"+`{"query":"SELECT 'Büro'"}`); w.Code != 200 || b.pipelines.def.Query != "SELECT 'Büro'" {
		t.Errorf("a mark: %d %s", w.Code, w.Body)
	}
	w := b.Call("PUT", "/api/v1/pipelines/b", "{\n\"query\":\"SELECT 'B\xfcro'\"}")
	if w.Code != 400 || !strings.Contains(w.Body.String(), "line 2: the byte 0xfc") {
		t.Errorf("Windows-1252: %d %s", w.Code, w.Body)
	}
}

func TestAdminAppliesPipelinesAsOneChange(t *testing.T) {
	b := newAdminBench(t)
	for _, tt := range []struct {
		body   string
		status int
		says   string
	}{
		{`{"pipelines":[{"name":"a","query":"SELECT 1"},{"name":"b","query":"SELECT 2","on_late":"drop"}]}`, 200, `"onLate":"drop"`},
		{`{"pipelines":[]}`, 400, "1 to 1000"},
		{`{"pipelines":[{"name":"a/b","query":"SELECT 1"}]}`, 400, "a/b"},
		{`{"pipelines":[{"name":"c"}]}`, 400, `pipeline \"c\": query: `},
		{`{"pipelines":[{"name":"c","query":"SELECT 1"},{"name":"c","query":"SELECT 2"}]}`, 400, "no other pipeline in the list"},
		{`{"pipelines":[{"name":"c","query":"SELECT 1"},{"name":"d","query":"SELEC 2"}]}`, 400, "unexpected SELEC"},
	} {
		if w := b.Call("PUT", "/api/v1/pipelines", tt.body); w.Code != tt.status || !strings.Contains(w.Body.String(), tt.says) {
			t.Errorf("%s: %d %s, want %d with %q", tt.body, w.Code, w.Body, tt.status, tt.says)
		}
	}
	if w := b.Call("GET", "/api/v1/pipelines", ""); strings.Count(w.Body.String(), `"name":`) != 2 {
		t.Errorf("after all of them: %s", w.Body)
	}
}
