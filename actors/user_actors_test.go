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
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// summingRig has an actor that adds up the values of the device d1.
type summingRig struct {
	*harness
	def    pipeline.Definition
	source string
	sums   []float64 // that the actor has to emit
}

func newSummingRig(t *testing.T, source string) *summingRig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := &summingRig{harness: newHarness(t), def: pipeline.Default(), source: source}
	r.createTopic("readings", 2)
	r.start()
	t.Cleanup(r.stop)
	r.createDevice("d1")
	r.def.Name, r.def.Query, r.def.Late = "sums", "SELECT * INTO sums FROM actor.f("+source+" PARTITION BY deviceId)", 0
	r.code("row.v")
	r.put(change.How{})
	return r
}

func (r *summingRig) code(term string) {
	r.def.Functions = pipeline.FunctionsOf(map[string]string{"f": fmt.Sprintf(`
		function onMessage(self, row) { self.state.sum = (self.state.sum ?? 0) + %s; self.emit(self.state) }`, term)})
}

func (r *summingRig) put(how change.How) {
	r.t.Helper()
	if _, err := r.node.ApplyAs(r.t.Context(), device.Audit{}, how, r.def); err != nil {
		r.t.Fatal(err)
	}
}

// add sends a value, and expects a sum.
func (r *summingRig) add(v int, sum float64) {
	r.t.Helper()
	if r.source == "devices" {
		r.tell(device.Ref{Device: "d1"}, "", `{"v":%d}`, v)
	} else {
		r.produce(r.source, map[string]any{"deviceId": "d1", "v": v})
	}
	r.sums = append(r.sums, sum)
	var got []float64
	for _, row := range r.rows("sums", len(r.sums)) {
		got = append(got, row["sum"].(float64))
	}
	if !slices.Equal(got, r.sums) {
		r.t.Fatalf("got the sums %v, want %v", got, r.sums)
	}
}

func TestAnActorKeepsItsStateThroughEditsAndALostStore(t *testing.T) {
	for _, source := range []string{"devices", "readings"} {
		t.Run(source, func(t *testing.T) {
			r := newSummingRig(t, source)
			r.add(1, 1)
			r.code("10 * row.v")
			r.def.StateTTL = windows.Day
			r.put(change.How{})
			r.add(1, 11)
			r.def.Query += " WHERE sum > 0"
			r.put(change.How{})
			r.add(1, 21)
			// The new run reads the earlier records again, and now gives them times after the switch.
			r.def.Query = strings.Replace(r.def.Query, "PARTITION", "TIMESTAMP BY DATEADD(millisecond, 1500, EventEnqueuedUtcTime) PARTITION", 1)
			r.put(change.How{})
			r.stop()
			if err := os.RemoveAll(filepath.Join(r.dir, "cores")); err != nil {
				t.Fatal(err)
			}
			r.start()
			r.add(2, 41)
		})
	}
}

func TestLoweringLateReleasesTheWaitingRowsOfAnActor(t *testing.T) {
	for _, source := range []string{"devices", "readings"} {
		t.Run(source, func(t *testing.T) {
			r := newSummingRig(t, source)
			r.def.Query = strings.Replace(r.def.Query, "PARTITION", "TIMESTAMP BY DATEADD(minute, COALESCE(ahead, 0), EventEnqueuedUtcTime) PARTITION", 1)
			r.def.Late, r.def.OutOfOrder, r.def.OnLate = 12*windows.Hour, 12*windows.Hour, "drop"
			r.put(change.How{Restart: true})
			for _, row := range [][2]int{{4, 100}, {-60, 1}, {3, 10}} {
				if source == "devices" {
					r.tell(device.Ref{Device: "d1"}, "", fmt.Sprintf(`{"ahead":%d,"v":%%d}`, row[0]), row[1])
				} else {
					r.produce(source, map[string]any{"deviceId": "d1", "ahead": row[0], "v": row[1]})
				}
			}
			r.status("sums", "has read the rows", func(s *streams.Status) bool {
				return slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool { return !p.Merges && p.Figures.In == 3 })
			})
			r.def.Late, r.def.OutOfOrder = windows.Ticks(100*time.Millisecond), 0
			r.put(change.How{})
			r.sums = []float64{1, 11, 111}
			r.add(1, 112)
			r.stop()
			if err := os.RemoveAll(filepath.Join(r.dir, "cores")); err != nil {
				t.Fatal(err)
			}
			r.start()
			r.add(1, 113)
		})
	}
}

func TestWhatEndsTheStateOfAnActor(t *testing.T) {
	r := newSummingRig(t, "devices")
	ctx, ref, key := t.Context(), device.Ref{Device: "d1"}, streams.ActorQuery{Pipeline: "sums", Key: "d1"}
	r.add(1, 1)
	if page, err := r.node.ResetActors(ctx, key, device.Audit{}); err != nil || page.Forgotten != 1 {
		t.Fatal(page, err)
	}
	r.add(2, 2)
	if r.node.DeleteIdentity(ctx, ref, "wrong", device.Audit{}) == nil {
		t.Fatal("the deletion was not refused")
	}
	r.add(3, 5)
	entry, err := r.node.Identity(ctx, ref)
	if err == nil {
		err = r.node.DeleteIdentity(ctx, ref, entry.Identity.ETag, device.Audit{})
	}
	if err != nil {
		t.Fatal(err)
	}
	r.createDevice("d1")
	r.add(4, 4)

	other := r.def
	other.Query = strings.Replace(other.Query, "deviceId", "site", 1)
	if err := r.node.ApplyPipelines(ctx, device.Audit{}, other); err == nil || !strings.Contains(err.Error(), "from deviceId to site") {
		t.Errorf("another key: %v", err)
	}
	if checked, err := r.node.Check(ctx, other); err != nil || !strings.Contains(fmt.Sprint(checked.Warnings), "from deviceId to site") {
		t.Errorf("the check of another key: %+v, %v", checked, err)
	}
	r.put(change.How{Restart: true})
	r.add(6, 6)
	unused, err := r.node.DeleteActorTopics(ctx, nil)
	if err != nil || len(unused) != 1 {
		t.Fatal(unused, err)
	}
	if _, err := r.node.DeleteActorTopics(ctx, unused); err != nil {
		t.Fatal(err)
	}
	topics, err := r.log.TopicNames(ctx)
	if topics = slices.DeleteFunc(topics, func(name string) bool { return !strings.Contains(name, "actor-state") }); err != nil || len(topics) != 1 || topics[0] == unused[0] {
		t.Fatal(topics, err)
	}
	if page, err := r.node.ActorState(ctx, key); err != nil || len(page.Keys) != 1 || string(page.Keys[0].State) != `{"sum":6}` {
		t.Fatal(page, err)
	}

	if err := r.log.DeleteTopics(ctx, topics...); err != nil {
		t.Fatal(err)
	}
	r.tell(ref, "", `{"v":%d}`, 1)
	r.status("sums", "reports the lost topic", func(s *streams.Status) bool { return s.State == "suspended" && strings.Contains(s.Cause, "--restart") })
}

func TestOnlyARestartOrADeletionRemovesAnActor(t *testing.T) {
	r := newSummingRig(t, "devices")
	ctx, plain := t.Context(), r.def
	plain.Query, plain.Functions = "SELECT * INTO sums FROM devices", ""
	r.add(1, 1)
	if err := r.node.ApplyPipelines(ctx, device.Audit{}, plain); err == nil || !strings.Contains(err.Error(), "--restart") {
		t.Errorf("removing the actor: %v", err)
	}
	if err := r.node.ApplyPipelines(ctx, device.Audit{Actor: change.ConfigurationActor}, plain); err != nil {
		t.Errorf("a configuration file keeps the node from starting: %v", err)
	}
	r.add(1, 2)
	wantUnused := func(err error, want int) {
		t.Helper()
		if unused, failed := r.node.DeleteActorTopics(ctx, nil); err != nil || failed != nil || len(unused) != want {
			t.Fatal(unused, err, failed)
		}
	}
	wantUnused(r.node.StopPipeline(ctx, "sums", device.Audit{}), 0)
	r.put(change.How{})
	r.add(1, 3)
	wantUnused(r.node.StopPipeline(ctx, "sums", device.Audit{}), 0)
	wantUnused(r.node.DeletePipeline(ctx, "sums", device.Audit{}), 1)
}

func TestALoadedKeyKeepsItsTypes(t *testing.T) {
	r := newSummingRig(t, "readings")
	r.def.Query = strings.Replace(r.def.Query, "deviceId", "deviceId, DATETIMEFROMPARTS(2026, 1, v, 0, 0, 0, 0)", 1)
	r.put(change.How{Restart: true})
	r.add(1, 1)
	page, err := r.node.ActorState(t.Context(), streams.ActorQuery{Pipeline: "sums"})
	if err != nil {
		t.Fatal(err)
	}
	r.put(change.How{Restart: true})
	if err := r.node.SetActors(t.Context(), "sums", page.Keys, device.Audit{}); err != nil {
		t.Fatal(err)
	}
	r.stop()
	if err := os.RemoveAll(filepath.Join(r.dir, "cores")); err != nil {
		t.Fatal(err)
	}
	r.start()
	r.add(1, 2)
}

func TestAResetDoesNotGuessTheTypeOfAKey(t *testing.T) {
	r := newSummingRig(t, "readings")
	r.def.Query = strings.Replace(r.def.Query, "deviceId", "k", 1)
	r.put(change.How{Restart: true})
	r.produce("readings", map[string]any{"deviceId": "d1", "k": 7, "v": 1}, map[string]any{"deviceId": "d1", "k": "7", "v": 1})
	r.rows("sums", 2)
	reset := func(key string) (streams.ActorPage, error) {
		return r.node.ResetActors(t.Context(), streams.ActorQuery{Pipeline: "sums", Key: key}, device.Audit{})
	}
	if page, err := reset("7"); err == nil || !strings.Contains(err.Error(), `["7"] or [7]`) {
		t.Errorf("two keys: %+v, %v", page, err)
	}
	for _, key := range []string{"[7]", "7"} {
		if page, err := reset(key); err != nil || page.Forgotten != 1 {
			t.Errorf("%s: %+v, %v", key, page, err)
		}
	}
}

func TestTimersOverASilentTopicOutlastAnEditAndARestart(t *testing.T) {
	r := newSummingRig(t, "readings")
	r.def.Functions = pipeline.FunctionsOf(map[string]string{"f": ticking})
	r.put(change.How{})
	r.produce("readings", map[string]any{"deviceId": "d1"})
	r.fires("sums")
	r.def.Query = strings.Replace(r.def.Query, "sums", "edited", 1)
	r.put(change.How{})
	r.fires("edited")
	r.stop()
	r.start()
	r.fires("edited")
	r.fires("edited")
	r.def.Query = "SELECT * INTO edited FROM readings"
	if applied, err := r.node.ApplyAs(t.Context(), device.Audit{}, change.How{Restart: true}, r.def); err != nil || !strings.Contains(fmt.Sprint(applied[0].Warnings), "no longer has actor.f") {
		t.Errorf("removing the actor: %+v, %v", applied, err)
	}
}

func TestTimersInAChainOutlastAnEditOfTheSilentWriter(t *testing.T) {
	r := newSummingRig(t, "devices")
	writer := pipeline.Default()
	writer.Name, writer.Query = "w", "SELECT deviceId, MAX(v) AS v, System.Timestamp() AS t INTO w FROM readings GROUP BY deviceId, Tumbling(millisecond, 200)"
	r.store(change.How{}, writer)
	r.def.Query = "SELECT * INTO sums FROM actor.f(w TIMESTAMP BY t PARTITION BY deviceId)"
	r.def.Functions = pipeline.FunctionsOf(map[string]string{"f": ticking})
	r.put(change.How{Restart: true})
	r.produce("readings", map[string]any{"deviceId": "d1"})
	r.fires("sums")
	writer.Query = strings.Replace(writer.Query, "MAX", "MIN", 1)
	r.store(change.How{}, writer)
	for range 3 { // until well after the old query has retired
		r.fires("sums")
	}
}

const ticking = "function onMessage(self) { self.emit({}); self.setTimer('t', 500) }\nconst onTimer = onMessage"

// fires waits for some more rows of a ticking actor.
func (r *summingRig) fires(topic string) {
	r.t.Helper()
	before := len(r.committedRows(topic))
	r.eventually("timers fire into "+topic, func() bool { return len(r.committedRows(topic)) > before+3 })
}
