package actors_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

const snapshotTopic = "hub." + eventlog.TopicSnapshots

// agedNode has a long and a short window over the topic tele, and has read the seconds 1, 2, 11 and 21.
type agedNode struct {
	*harness
	base time.Time
}

func newAgedNode(t *testing.T) agedNode {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := agedNode{newHarness(t), time.Now().UTC().Truncate(time.Hour).Add(-2 * time.Hour)}
	h.createTopic("tele", 1)
	h.start()
	t.Cleanup(h.stop)
	h.fill()
	return h
}

func (h agedNode) fill() {
	h.old("tele", h.base, 1, 2, 11, 21)
	h.store(change.How{FromStart: true}, counts("long", "tele", 600))
	h.store(change.How{FromStart: true}, counts("short", "tele", 10))
	h.caughtUp("long")
	h.caughtUp("short")
	h.wantCounts("short", "10:2 20:1")
}

func (h agedNode) check(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h agedNode) startWithoutStores() {
	h.check(os.RemoveAll(filepath.Join(h.dir, "cores")))
	h.start()
}

// checkpoint returns that of the topic's core, whose first pipeline is the long window.
func (h agedNode) checkpoint() *recovery.Checkpoint {
	for p := range int32(2) {
		r, found, err := h.log.LastByKey(h.t.Context(), "hub.checkpoints", p, []byte("hub.p.tele.0"))
		if h.check(err); found {
			c, err := recovery.DecodeCheckpoint(r.Value)
			h.check(err)
			return c
		}
	}
	h.t.Fatal("there is no checkpoint")
	return nil
}

// awaitSnapshot waits until the long window has a snapshot with another ID, and returns the new ID.
func (h agedNode) awaitSnapshot(previous uint64) (id uint64) {
	h.waitFor("a snapshot", func() bool {
		id = h.checkpoint().Pipelines[0].Snapshot.ID
		return id != 0 && id != previous
	})
	return id
}

// awaitSuspension waits until the suspension of a pipeline is committed.
func (h agedNode) awaitSuspension(name string) {
	h.waitFor("the suspension", func() bool {
		return slices.ContainsFunc(h.checkpoint().Pipelines, func(p recovery.PipelineClock) bool {
			return p.Suspended && strings.HasPrefix(p.ID, name)
		})
	})
	h.status(name, "is suspended", func(s *streams.Status) bool { return s.State == "suspended" })
}

// pieces counts the pieces without a tombstone.
func (h agedNode) pieces() int {
	offsets, err := h.log.Offsets(h.t.Context(), snapshotTopic)
	h.check(err)
	live := map[string]bool{}
	for p, r := range offsets {
		h.check(h.log.ScanRange(h.t.Context(), snapshotTopic, p, r.Start, r.Stable, func(r *eventlog.Record) error {
			live[string(r.Key)] = true
			if r.Value == nil {
				delete(live, string(r.Key))
			}
			return nil
		}))
	}
	return len(live)
}

func (h agedNode) wantWhole() {
	h.t.Helper()
	h.old("tele", h.base, 22, 601)
	h.wantCounts("long", "600:5")
	h.wantCounts("short", "10:2 20:1 30:2")
	if problems := h.node.StateProblems(); len(problems) > 0 && !problems[0].LostAt.IsZero() {
		h.t.Errorf("the status has %v", problems)
	}
}

func TestANodeThatStopsWritesTheSnapshotsThatAreMissing(t *testing.T) {
	h := newAgedNode(t)
	h.deleteRecords("tele", 4)
	h.stop()
	h.startWithoutStores()
	if n := h.pieces(); n != 2 {
		t.Errorf("two small states have %d pieces", n)
	}
	h.wantWhole()
	h.waitFor("the deletion of the snapshots of closed windows", func() bool { return h.pieces() == 0 })
}

func TestADeletedSnapshotIsWrittenAgain(t *testing.T) {
	h := newAgedNode(t)
	h.deleteRecords("tele", 3)
	first := h.awaitSnapshot(0)
	h.check(h.log.DeleteTopics(t.Context(), snapshotTopic))
	h.awaitSnapshot(first)
	h.stop()
	h.startWithoutStores()
	h.wantWhole()
}

func TestTheSnapshotOfADeletedPipelineIsDeleted(t *testing.T) {
	h := newAgedNode(t)
	h.deleteRecords("tele", 4)
	h.awaitSnapshot(0)
	for _, name := range []string{"long", "short"} {
		h.check(h.node.DeletePipeline(t.Context(), name, device.Audit{}))
	}
	h.waitFor("the tombstones", func() bool { return h.pieces() == 0 })
}

func TestASuspendedPipelineKeepsItsStateWithoutItsInput(t *testing.T) {
	h := newAgedNode(t)
	h.limitRows("long", "20")
	h.old("tele", h.base, 601)
	h.awaitSuspension("long")
	h.deleteRecords("tele", 4)
	h.awaitSnapshot(0)
	h.stop()
	h.startWithoutStores()
	h.resume("long")
	h.wantCounts("long", "600:4")
}

func TestAModuleResumesAfterItsInputWasTrimmed(t *testing.T) {
	h := newAgedNode(t)
	h.createTopic("input", 1)
	h.old("input", h.base, 1, 2, 11, 21)
	module := counts("module", "input", 600)
	module.Messages = true
	module.Functions = `{"f":"function main(s) { return s == 22 ? main(s) + 1 : 1 }"}`
	module.Query = strings.Replace(module.Query, "COUNT(*)", "SUM(udf.f(DATEPART(second, t)))", 1)
	h.store(change.How{FromStart: true}, module)
	h.caughtUp("module")
	h.waitFor("the release of the input", func() bool {
		h.node.SaveInput("input", 4)
		use, _ := h.node.InputUse("input")
		return use.Saved == 4
	})
	h.deleteRecords("input", 4)
	h.old("input", h.base, 22, 23, 601)
	h.waitFor("the suspension", func() bool {
		status, _, err := h.node.Pipeline(t.Context(), "module")
		return err == nil && status.State == "suspended"
	})
	h.resume("module")
	h.wantCounts("module", "600:5")
}

func TestAnEditThatCannotWaitForItsInputMarksItsRows(t *testing.T) {
	t.Parallel()
	// The long window lacks its own input, and restarts. The short window hands over the input that it has.
	for name, want := range map[string]string{"long": "1", "short": "3"} {
		t.Run(name, func(t *testing.T) {
			h := newAgedNode(t)
			h.limitRows(name, "20")
			h.old("tele", h.base, 601)
			h.awaitSuspension(name)
			h.deleteRecords("tele", 3)
			h.limitRows(name, "1000000")
			edited := counts("hours", "tele", 3600)
			edited.Name = name
			h.check(h.node.ApplyPipelines(t.Context(), device.Audit{}, edited))
			h.caughtUp(name)
			h.old("tele", h.base, 602, 3601)
			if rows := h.rows("hours", 1); fmt.Sprint(rows[0]["n"]) != want {
				t.Errorf("the changed query wrote %v, want a count of %s", rows, want)
			}
			offsets, err := h.log.PartitionOffsets(t.Context(), "hours", 0)
			h.check(err)
			marked, err := h.log.FirstMatch(t.Context(), "hours", 0, offsets.Start, offsets.Stable, func(r *eventlog.Record) bool {
				return eventlog.HeaderValue(r, "gemello-incomplete") != nil
			})
			if marked == nil {
				t.Errorf("the row that counts %s of 6 records has no mark: %v", want, err)
			}
		})
	}
}

func TestALostWindowStopsNoOtherPipeline(t *testing.T) {
	h := newAgedNode(t)
	h.stop()
	h.deleteRecords("tele", 3)
	h.startWithoutStores()
	h.awaitSnapshot(0)
	h.stop()
	h.startWithoutStores()
	h.old("tele", h.base, 22, 601)
	h.wantCounts("long", "600:2")
	h.wantCounts("short", "10:2 20:1 30:2")
	problems := h.node.StateProblems()
	if len(problems) != 1 || problems[0].Pipeline != "long" || !strings.Contains(problems[0].Text, "offsets 0 to 2 of tele/0") {
		t.Errorf("the status has %v", problems)
	}
}

func TestAnEditLeavesIncompleteWindowsToTheQueryThatMarksThem(t *testing.T) {
	h := newAgedNode(t)
	h.stop()
	h.deleteRecords("tele", 4)
	h.startWithoutStores()
	h.waitFor("the loss", func() bool { return h.checkpoint().Pipelines[0].Loss.At != 0 })
	edited := counts("long", "tele", 600)
	edited.Query = strings.Replace(edited.Query, "COUNT(*)", "100 * COUNT(*)", 1)
	h.store(change.How{}, edited)
	h.waitFor("the switch time", func() bool { return h.node.SharedSettings().Course("long").Deciding == 0 })
	h.old("tele", h.base, 22, 601, 1201)
	h.wantCounts("long", "600:1 1200:100")
}

func TestAChainLearnsOfRowsThatAreMissing(t *testing.T) {
	h := newAgedNode(t)
	writer, reader := counts("parts", "tele", 10), counts("total", "parts", 600)
	writer.Query = "SELECT COUNT(*) AS n, System.Timestamp() AS t2 INTO parts FROM tele TIMESTAMP BY t GROUP BY TumblingWindow(second, 10)"
	reader.Query = strings.Replace(reader.Query, "TIMESTAMP BY t", "TIMESTAMP BY t2", 1)
	h.store(change.How{FromStart: true}, writer)
	h.caughtUp("parts")
	h.rows("parts", 2)
	h.store(change.How{FromStart: true}, reader)
	h.caughtUp("total")
	h.stop()
	h.deleteRecords("tele", 4) // the window that ends at second 30 gets no row
	h.startWithoutStores()
	h.old("tele", h.base, 611)
	h.wantCounts("total", "600:2")
	h.waitFor("the reader's loss in the status", func() bool {
		return slices.ContainsFunc(h.node.StateProblems(), func(p streams.StateProblem) bool { return p.Pipeline == "total" && !p.LostAt.IsZero() })
	})
}

func TestARefusedSnapshotStopsNoPipeline(t *testing.T) {
	h := newAgedNode(t)
	h.check(h.log.EnsureTopics(t.Context(), eventlog.SnapshotsTopic("hub", 2)))
	h.limitRows(snapshotTopic, "20")
	h.deleteRecords("tele", 3)
	h.waitFor("the refusal in the status", func() bool {
		problems := h.node.StateProblems()
		return len(problems) == 1 && strings.Contains(problems[0].Text, "which fails: topic "+snapshotTopic)
	})
	h.wantWhole()
}

func TestTheOwnerReplacesADamagedSnapshot(t *testing.T) {
	h := newAgedNode(t)
	h.deleteRecords("tele", 3)
	h.stop()
	// Other records now have the offsets of the pieces.
	h.check(h.log.DeleteTopics(t.Context(), snapshotTopic))
	h.check(h.log.EnsureTopics(t.Context(), eventlog.SnapshotsTopic("hub", 2)))
	for _, key := range strings.Split("abcdefghijklmnop", "") {
		h.produce(snapshotTopic, map[string]any{"deviceId": key})
	}
	damaged := h.awaitSnapshot(0)
	h.start()
	h.awaitSnapshot(damaged)
	h.stop()
	h.startWithoutStores()
	h.wantWhole()
}

func TestAPartitionGoesToTheNodeThatHasItsState(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s, dir := hubtest.NewCluster(t), t.TempDir()
	h := agedNode{&harness{t: t, log: s.Log, node: s.Start("a", dir)}, time.Now().UTC().Truncate(time.Hour).Add(-2 * time.Hour)}
	h.createTopic("tele", 1)
	h.fill()
	s.Stop("a")
	h.deleteRecords("tele", 3)

	// A node with a full disk gets no partition, so the node without the state takes them all.
	s.Announce = func(m *peers.Member) { m.Full = m.Node == "a" }
	s.Dirs = map[string]string{"a": dir}
	s.StartTogether("a", "b")

	// A node that stayed full would hand the partition back again and again.
	h.check(s.Nodes["a"].SetFull(false))
	h.node = s.Nodes["b"]
	h.wantWhole()
}
