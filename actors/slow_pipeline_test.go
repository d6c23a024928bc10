package actors_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/sql/pipeline"
)

// The backlog would take many minutes, so all that the test waits for happens in the middle of it.
func TestASlowPipelineStopsNoOtherTopicAndIsNamed(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newHarness(t)
	h.createTopic("frames", 1)
	h.createTopic("doors", 1)
	h.startWith(func(o *actors.Options) { o.Memory.Turns = 1 })
	defer h.stop()
	slow := pipeline.Default()
	slow.Name, slow.Query = "slow", "SELECT udf.f(v) AS r INTO decoded FROM frames"
	slow.Functions = pipeline.FunctionsOf(map[string]string{"f": "function main(x) { for (var i = 0; i < 150000; i++) x += i % 7; return x; }"})
	h.store(change.How{}, slow)
	h.apply("neighbor", "SELECT v INTO copied FROM frames")
	h.apply("quick", "SELECT v INTO alarms FROM doors")
	h.awaitRunning("slow", "neighbor", "quick")

	record := map[string]any{"deviceId": "d", "v": 1}
	h.produce("frames", slices.Repeat([]map[string]any{record}, 20_000)...)
	named := func(s *streams.Status) bool {
		return strings.Contains(strings.Join(s.Remarks(), "\n"), "slows the other pipelines that read frames")
	}
	h.status("slow", "is named", named)
	h.produce("doors", record)
	h.eventually("both pipelines have rows", func() bool { return len(h.committedRows("alarms")) == 1 && len(h.committedRows("decoded")) > 0 })
	s := h.status("neighbor", "runs", func(s *streams.Status) bool { return s.State == "running" })
	if named(&s) || s.Partitions[0].Lag == 0 {
		t.Errorf("the slow pipeline's neighbor has the lag %d and the remarks %q", s.Partitions[0].Lag, s.Remarks())
	}
}

func TestPipelinesAreListedWhileACoreIsBusy(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newHarness(t)
	h.createTopic("frames", 1)
	h.startWith(func(o *actors.Options) { o.PipelineDelay = time.Hour })
	defer h.stop()
	h.apply("slow", "SELECT v INTO copied FROM frames")
	h.awaitRunning("slow")
	h.produce("frames", map[string]any{"deviceId": "d", "v": 1})
	h.eventually("the core is too busy to answer", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		_, _ = h.node.Pipelines(ctx) // only the timeout matters
		return ctx.Err() != nil
	})

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	list, err := h.node.Pipelines(ctx)
	if err != nil || len(list) != 1 || list[0].State != "running" || list[0].Partitions[0].Figures.Name != "slow" {
		t.Errorf("got %+v, %v; want the core's most recent report", list, err)
	}
}
