package actors_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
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

func (h *harness) createTopic(name string, partitions int32) {
	h.t.Helper()
	if err := h.log.EnsureTopics(h.t.Context(), eventlog.TopicSpec{Name: name, Partitions: partitions}); err != nil {
		h.t.Fatal(err)
	}
}

const countByDevice = "SELECT deviceId, COUNT(*) AS n INTO counts FROM tele GROUP BY deviceId, TumblingWindow(day, 7)"

// releasedHub stores the settings of a hub of release 0.7 with some further settings.
func (h *harness) releasedHub(more ...settings.Entry) {
	h.t.Helper()
	entries := []settings.Entry{{Key: settings.Hub, Value: []byte(`{"id":"07"}`)}, {Key: "rules", Value: []byte(`{"version":7}`)}}
	for _, gate := range settings.ReleasedGateKeys() {
		entries = append(entries, settings.GateEntry(gate))
	}
	for _, e := range append(entries, more...) {
		h.putSetting(e)
	}

	if h.dir != "" {
		if err := os.WriteFile(filepath.Join(h.dir, "hub.id"), []byte("07\n"), 0o600); err != nil {
			h.t.Fatal(err)
		}
	}
}

// storedUnder returns a pipeline as an earlier release has stored it.
func storedUnder(rules int, name, query string) settings.Entry {
	return settings.Entry{Key: settings.Pipeline + name, Value: fmt.Appendf(nil, `{"name":%q,"query":%q,"late":50000000,"outOfOrder":0,"early":3000000000,`+
		`"onLate":"adjust","onOutOfOrder":"adjust","onEarly":"side_output","key":"deviceId","arrival":"record","rules":%d}`, name, query, rules)}
}

func TestACheckpointHasWhatANodeOfTheLastReleaseNeeds(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a")
	h := &harness{t: t, log: s.Log, node: s.Nodes["a"]}
	h.createTopic("tele", 1)
	h.produce("tele", map[string]any{"deviceId": "d"})
	h.apply("counts", countByDevice)
	h.caughtUp("counts")

	cores, err := h.node.Runner.CommittedCores(t.Context(), func(*pipeline.Definition) bool { return true })
	if err != nil || len(cores) != 1 {
		t.Fatalf("the cores are %v, %v", cores, err)
	}
	if c := cores[0]; !slices.Equal(c.Barriers, []recovery.Barrier{{Rules: 7}}) || c.SplitFrom != 1 {
		t.Errorf("the checkpoint has the barriers %v, and splits from %d", c.Barriers, c.SplitFrom)
	}
	if stored := string(h.node.Setting(settings.Pipeline + "counts")); !strings.HasSuffix(stored, `"rules":7}`) {
		t.Errorf("the stored definition is %s", stored)
	}
}

func TestTheMigrationWaitsForTheLastNodeOfAnEarlierRelease(t *testing.T) {
	skipSlow(t)
	s := hubtest.NewCluster(t)
	h := &harness{t: t, log: s.Log}
	h.releasedHub(storedUnder(7, "counts", countByDevice), settings.NewIDScopeEntry())

	// This node stands for one of 0.7, which it sees in itself too.
	dir := t.TempDir()
	s.Announce = func(m *peers.Member) { m.Level = actors.LevelChanges - 1 }
	s.Start("old", dir)
	s.Announce = nil
	h.waitFor("the old node's address", func() bool {
		all, err := settings.Open(t.Context(), h.log, "hub.settings")
		return err == nil && len(all.AdvertisedProcesses(time.Now())) == 1
	})

	h.node = s.Start("new", t.TempDir())
	h.createTopic("tele", 1)
	h.produce("tele", map[string]any{"deviceId": "d"})
	h.caughtUp("counts")
	if done := h.node.Setting(migration.Setting); done != nil {
		t.Fatalf("the migration is at %s while a node runs an earlier release", done)
	}

	s.Stop("old")
	s.Start("old", dir)
	h.waitFor("the migration", func() bool { return !migration.IsPending(h.node.SharedSettings()) })
}

func TestANodeRefusesAHubThatANewerReleaseHasMigrated(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.putSetting(settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)})
	h.putSetting(settings.Entry{Key: migration.Setting, Value: []byte(`{"steps":999}`)})
	_, err := actors.Start(t.Context(), actors.Options{Log: h.log, Cluster: joinCluster, Hub: "hub", Data: h.dir, Partitions: 4}, true)
	if err == nil || !strings.Contains(err.Error(), "to step 999") {
		t.Errorf("got %v", err)
	}
}

func TestTheMigrationRewritesNoDefinition(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	stored := storedUnder(4, "p", "SELECT v INTO o FROM tele")
	h.releasedHub(stored)
	h.createTopic("tele", 1)
	h.startWith(func(o *actors.Options) { o.Partitions = 4 })
	defer h.stop()

	if got := h.node.Setting(stored.Key); !bytes.Equal(got, stored.Value) || migration.IsPending(h.node.SharedSettings()) {
		t.Errorf("after the migration, the definition is %s", got)
	}
}

func TestAQueryThatNoLongerCompilesIsSuspendedUntilItIsCorrected(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.releasedHub(storedUnder(6, "p", "SELECT a.$tags AS v INTO o FROM tele a"))
	h.createTopic("tele", 1)
	h.produce("tele", map[string]any{"deviceId": "d", "$tags": "blue"})
	h.startWith(func(o *actors.Options) { o.Partitions = 4 })
	defer h.stop()

	h.status("p", "is suspended", func(s *streams.Status) bool { return s.State == "suspended" && strings.Contains(s.Cause, "a.[$tags]") })
	if _, err := h.node.ResumePipeline(t.Context(), "p", device.Audit{}); !errors.Is(err, pipeline.ErrDefinition) {
		t.Errorf("the pipeline resumes with the error %v", err)
	}

	h.apply("p", "SELECT a.[$tags] AS v INTO o FROM tele a")
	if rows := h.rows("o", 1); rows[0]["v"] != "blue" {
		t.Errorf("the rows are %v", rows)
	}
}
