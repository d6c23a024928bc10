package pipelineadmin

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestAPipelineIsCheckedAppliedExplainedAndDeleted(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	node := hubtest.StartActors(t, log, t.TempDir())
	defer hubtest.StopActors(t, node)
	p, ctx := Pipelines{Node: node}, t.Context()
	d := pipeline.Default()
	d.Name, d.Query = "p", "\n  SELEC 1"
	check, err := p.Check(ctx, d)
	if err != nil || len(check.Errors) != 1 || check.Errors[0].Line != 2 || check.Errors[0].Column != 3 {
		t.Errorf("the check of an invalid query: %+v, %v", check, err)
	}
	if _, err := p.Apply(ctx, []pipeline.Definition{d}, pipelineapi.ApplyOptions{}, device.Audit{}); !errors.Is(err, rest.ErrSQL) {
		t.Errorf("applying an invalid query: %v", err)
	}

	d.Query = "SELECT deviceId INTO seen FROM devices"
	applied, err := p.Apply(ctx, []pipeline.Definition{d}, pipelineapi.ApplyOptions{}, device.Audit{})
	if err != nil || applied[0].Query != d.Query || !slices.Equal(applied[0].Into, []string{"seen"}) {
		t.Fatalf("applied %+v, %v", applied, err)
	}
	if e, err := p.Explain(ctx, "p"); err != nil || e.Graph == nil || !strings.Contains(e.Text, "policies: late") {
		t.Errorf("explained as %q, %v", e.Text, err)
	}
	if err := p.Delete(ctx, "p", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Get(ctx, "p"); !errors.Is(err, catalog.ErrNoPipeline) {
		t.Errorf("after the deletion: %v", err)
	}
}

func TestSkippedRecordsAreSummedAndUnsetWatermarksLeftOut(t *testing.T) {
	var s streams.Status
	s.Partitions = make([]streams.Partition, 2)
	s.Partitions[0].Skipped.Total, s.Partitions[0].Figures.Watermark = 2, windows.Unset
	s.Partitions[1].Skipped.Total, s.Partitions[1].Figures.Watermark = 3, windows.Minute
	p := apiPipeline(&s)
	if p.Skipped != 5 || !p.Partitions[0].Watermark.IsZero() || p.Partitions[1].Watermark.Unix() != 60 {
		t.Errorf("got %+v", p)
	}
}
