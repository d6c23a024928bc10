package pipelineapi_test

import (
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestCheckOfAPipeline(t *testing.T) {
	b := newAdminBench(t)
	b.pipelines.Checked = pipelineapi.PipelineCheck{
		Errors:   []pipeline.Mistake{{Line: 3, Column: 8, Message: "x instead of y", Expected: "y"}},
		Warnings: []string{}, WarningDetails: []pipeline.Warning{}, Source: "gemello.device-log", Into: []string{"o"}, KeepsWindows: true,
	}
	want := `{"errors":[{"line":3,"column":8,"message":"x instead of y","expected":"y"}],"warnings":[],"source":"gemello.device-log","into":["o"],"keepsWindows":true,"warningDetails":[]}`
	if w := b.Call("POST", "/api/v1/pipelines/temp/check", `{"query":"SELECT 1"}`); w.Code != 200 || w.Body.String() != want || b.pipelines.Definition.Name != "temp" {
		t.Errorf("%d %s, of %+v", w.Code, w.Body, b.pipelines.Definition)
	}
	want = `{"errors":[{"message":"pipeline \"temp\": late: invalid value \"soon\"; expected a duration such as 500ms, 5s, 2m or 7d"}],"warnings":[],"source":"","into":[],"keepsWindows":false,"warningDetails":[]}`
	if w := b.Call("POST", "/api/v1/pipelines/temp/check", `{"query":"SELECT 1","late":"soon"}`); w.Body.String() != want {
		t.Errorf("%s\nwant %s", w.Body, want)
	}
}

// What applies, checks and tries a pipeline reads name and body alike.
func TestBodiesOfAnotherPipelineAreRefused(t *testing.T) {
	b := newAdminBench(t)
	b.pipelines.Checked = pipelineapi.PipelineCheck{Errors: []pipeline.Mistake{}, Warnings: []string{}, WarningDetails: []pipeline.Warning{}, Into: []string{}}
	for _, r := range [][2]string{{"PUT", "temp"}, {"POST", "temp/check"}, {"POST", "temp/try?since=2026-01-02T03:04:05Z"}} {
		apitest.WantAdminError(t, b.Call(r[0], "/api/v1/pipelines/"+r[1], `{"name":"other","query":"SELECT 1"}`), 400, "ArgumentInvalid")
		if w := b.Call(r[0], "/api/v1/pipelines/"+r[1], `{"name":"temp","query":"SELECT 1"}`); w.Code != 200 {
			t.Errorf("%s %s: %d %s", r[0], r[1], w.Code, w.Body)
		}
	}
}
