package actors_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql/pipeline"
)

// waitFor waits for a condition.
func (h *harness) waitFor(what string, ok func() bool) {
	h.t.Helper()
	for deadline := time.Now().Add(time.Minute); !ok(); {
		if time.Now().After(deadline) || !pause.For(h.t.Context(), 10*time.Millisecond) {
			h.t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// putSetting writes a setting as another process would.
func (h *harness) putSetting(e settings.Entry) {
	h.t.Helper()
	hubtest.PutSetting(h.t, h.log, e)
}

// barriers returns those in the newest checkpoint of the core of partition 0 of a topic.
func (h *harness) barriers(topic string) (list []recovery.Barrier, offset int64) {
	h.t.Helper()
	rec, _, found, err := h.log.LastCommitted(h.t.Context(), "hub.checkpoints", 0, []byte("hub.p."+topic+".0"))
	if err != nil {
		h.t.Fatal(err)
	}
	if !found {
		return nil, -1
	}
	c, err := recovery.DecodeCheckpoint(rec.Value)
	if err != nil {
		h.t.Fatal(err)
	}
	return c.Barriers, c.Offset
}

func (h *harness) createTopic(name string, partitions int32) {
	h.t.Helper()
	if err := h.log.EnsureTopics(h.t.Context(), eventlog.TopicSpec{Name: name, Partitions: partitions}); err != nil {
		h.t.Fatal(err)
	}
}

const countByDevice = "SELECT deviceId, COUNT(*) AS n INTO counts FROM tele GROUP BY deviceId, TumblingWindow(day, 7)"

func TestANewHubFollowsTheNewestRulesFromItsFirstRecord(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a")
	h := &harness{t: t, log: s.Log, node: s.Nodes["a"]}
	h.createTopic("tele", 1)
	h.produce("tele", map[string]any{"deviceId": "d"})
	h.apply("counts", countByDevice)
	h.waitFor("the record", func() bool { _, offset := h.barriers("tele"); return offset == 1 })
	if got, _ := h.barriers("tele"); !slices.Equal(got, []recovery.Barrier{{Rules: uint32(partition.NewestRules)}}) {
		t.Errorf("barriers %v", got)
	}
}

func TestTheBarrierWaitsForTheLastNodeOfAnEarlierBuild(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t)
	h := &harness{t: t, log: s.Log}
	h.putSetting(settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)}) // as a release names a hub
	dir := t.TempDir()
	s.Announce = func(m *peers.Member) { m.Formats = 1 }
	s.Start("old", dir)
	s.Announce = nil
	h.waitFor("the old node's address", func() bool {
		all, err := settings.Open(t.Context(), h.log, "hub.settings")
		return err == nil && len(all.AdvertisedProcesses(time.Now())) == 1
	})
	h.node = s.Start("new", t.TempDir())
	h.createTopic("tele", 1)
	h.produce("tele", map[string]any{"deviceId": "d"})
	h.apply("counts", countByDevice)
	h.waitFor("the record", func() bool { _, offset := h.barriers("tele"); return offset == 1 })
	remarks := func() string {
		status, _, err := h.node.Pipeline(t.Context(), "counts")
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(status.RecordRemarks(), "\n")
	}
	h.waitFor("the remark", func() bool { return strings.HasSuffix(remarks(), "waiting for: old") })
	if got, _ := h.barriers("tele"); len(got) > 0 {
		t.Fatalf("barriers %v while a node runs an earlier build", got)
	}
	// The old node would read the payloads of such a pipeline as JSON.
	csv := pipeline.Default()
	csv.Name, csv.Query, csv.Format = "csv", countByDevice, pipeline.CSV
	if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{}, csv); !errors.Is(err, pipeline.ErrDefinition) || !strings.Contains(err.Error(), "until all nodes are upgraded") {
		t.Errorf("a pipeline over CSV while a node runs an earlier build: %v", err)
	}
	// It would also send to all partitions of the shuffle topic.
	narrow := pipeline.Default()
	narrow.Name, narrow.Query, narrow.ShufflePartitions = "narrow", countByDevice, 1
	if err := h.node.ApplyPipelines(t.Context(), device.Audit{}, narrow); !errors.Is(err, pipeline.ErrDefinition) {
		t.Errorf("shuffle partitions while a node runs an earlier build: %v", err)
	}
	if stored := string(h.node.Setting(settings.Pipeline + "counts")); strings.Contains(stored, "shufflePartitions") {
		t.Errorf("stored while a node runs an earlier build: %s", stored)
	}

	s.Stop("old")
	s.Start("old", dir)
	want := []recovery.Barrier{{Rules: uint32(partition.NewestRules), From: 1}}
	h.waitFor("the barrier", func() bool { got, _ := h.barriers("tele"); return slices.Equal(got, want) })
	h.waitFor("the end of the remark", func() bool { return remarks() == "" })
	if checked, err := h.node.Check(t.Context(), csv); err != nil || checked.Err != nil {
		t.Errorf("a pipeline over CSV after the upgrade: %v, %v", err, checked.Err)
	}
}

func TestANodeRefusesAHubWithNewerRules(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.putSetting(settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)})
	h.putSetting(settings.RulesEntry(uint32(partition.NewestRules) + 1))
	_, err := actors.Start(t.Context(), actors.Options{Log: h.log, Cluster: joinCluster, Hub: "hub", Data: h.dir, Partitions: 4}, true)
	if want := fmt.Sprintf("version %d of the processing rules", partition.NewestRules+1); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error about %s", err, want)
	}
}
