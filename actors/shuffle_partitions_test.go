package actors_test

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestANewPipelineUsesEightShufflePartitions(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{Partitions: 10})
	defer n.end()
	r.store(change.How{}, counts("new", rigTopic, 10))
	r.awaitRunning("new")
	r.state(n, "pipelines", "running", 2+8)
	r.finish(rand.New(rand.NewPCG(1, 1)), 0)
	r.eventually("a row", func() bool { return len(r.committedRows("new")) > 0 })
	if ranges, err := r.log.Offsets(t.Context(), "hub.shuffle"); err != nil || ranges[7].High == 0 || ranges[8].High+ranges[9].High > 0 {
		t.Errorf("the shuffle topic has the offsets %v, %v", ranges, err)
	}

	// A pipeline of an earlier release uses all partitions, also after an edit.
	old, err := settings.PipelineEntry(counts("old", rigTopic, 10).EnsureDefaults())
	if err := errors.Join(err, n.Runner.Settings.Put(t.Context(), old)); err != nil {
		t.Fatal(err)
	}
	r.awaitRunning("old")
	r.store(change.How{}, counts("old", rigTopic, 20))
	for name, want := range map[string]int{"old": 10, "new": 8} {
		r.status(name, "runs on its shuffle partitions", func(s *streams.Status) bool { return s.State == "running" && s.ShufflePartitions() == want })
		if got, err := n.Inspector.Time(t.Context(), name); err != nil || len(got.Partitions) != 2+want {
			t.Errorf("%s has watermarks for %d partitions, %v", name, len(got.Partitions), err)
		}
	}
	if why, err := n.Why(t.Context(), "new", "", time.Time{}); err != nil || why.Partition >= 8 || strings.Contains(why.Text, "starting") {
		t.Errorf("why: %+v, %v", why, err)
	}
	if err := n.DeletePipeline(t.Context(), "old", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	r.state(n, "pipelines", "running", 2+8)
}

func TestChangingTheShufflePartitionsLosesNoRow(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r, rng := newRig(t), rand.New(rand.NewPCG(1, 9))
	options := actors.Options{Partitions: 4, FlushRecords: 150, ReleaseTimeout: time.Millisecond}
	n, second := r.run(t.TempDir(), options), 0
	defer func() { n.end() }()
	apply := func(how change.How, prefix string, version, partitions int) {
		defs := shaped(prefix, version)
		for i := range defs {
			defs[i].ShufflePartitions = partitions
		}
		r.store(how, defs...)
		for i := range defs {
			r.caughtUp(defs[i].Name)
		}
	}
	send := func() {
		for range 5 {
			second += 10
			r.send(rng, 20, second)
		}
	}
	settled := func(partitions int) {
		for _, name := range []string{"partials", "rows"} {
			r.status(name, "has retired its old runs", func(s *streams.Status) bool {
				return s.State == "running" && s.ShufflePartitions() == partitions && s.Handover != nil && !s.Handover.Pending
			})
		}
		r.state(n, "pipelines", "running", 2+partitions)
	}
	apply(change.How{}, "model-", 0, 1)
	send()
	apply(change.How{FromStart: true}, "", 1, 3)
	send()
	apply(change.How{}, "", 2, 2)
	apply(change.How{}, "", 3, 0) // keeps 2, while the first run may still have the third partition
	send()
	settled(2)
	apply(change.How{}, "", 4, 64) // more than the topic has, as after a restore to fewer partitions
	n.crash()
	n = r.run(t.TempDir(), options)
	send()
	r.sameRows("", r.finish(rng, second))
	settled(4)

	r.limitRows("partials", "10")
	r.finish(rng, second+200)
	d := r.status("partials", "is suspended", func(s *streams.Status) bool {
		for i := range s.Partitions {
			if s.Partitions[i].Figures.Suspended {
				return true
			}
		}
		return false
	}).Definition
	d.ShufflePartitions = 2
	if err := n.StorePipelines(t.Context(), device.Audit{}, change.How{}, d); !errors.Is(err, pipeline.ErrDefinition) {
		t.Errorf("another number for a suspended pipeline: %v", err)
	}
}
