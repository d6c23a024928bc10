package actors_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

var catchUpSeeds = flag.Uint64("catch-up-seeds", 1, "seeds of the test that crashes backfills and edits")

// shapes has a query for each way in which rows come about. The arguments are a version, which each
// row repeats, and a prefix for the result topics.
var shapes = map[string]string{
	"direct":   `SELECT %d AS version, deviceId, COUNT(*) AS n, SUM(v) AS s, System.Timestamp() AS e INTO [%s] FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)`,
	"partials": `SELECT %d AS version, COUNT(*) AS n, SUM(v) AS s, System.Timestamp() AS e INTO [%s] FROM tele TIMESTAMP BY t GROUP BY HoppingWindow(second, 30, 10)`,
	"rows":     `SELECT %d AS version, v, MAX(v) OVER (PARTITION BY v %% 3 LIMIT DURATION(second, 15)) > 0 AS positive, LAG(t) OVER (PARTITION BY v %% 3 LIMIT DURATION(second, 15)) AS previous, System.Timestamp() AS e INTO [%s] FROM tele TIMESTAMP BY t`,
	"plain":    `SELECT %d AS version, v, System.Timestamp() AS e INTO [%s] FROM tele TIMESTAMP BY t`,
}

// shaped returns a pipeline for each shape. A pipeline and its result topic have the same name.
func shaped(prefix string, version int) (defs []pipelines.Definition) {
	for shape, query := range shapes {
		defs = append(defs, pipelines.Definition{
			Name: prefix + shape, Query: fmt.Sprintf(query, version, prefix+shape), Late: 20 * windows.Day, OutOfOrder: 20 * windows.Second, Early: pipelines.DefaultEarly,
		})
	}
	return defs
}

// committedRows returns all committed rows of a topic.
func (h *harness) committedRows(topic string) (rows []map[string]any) {
	h.t.Helper()
	offsets, err := h.log.Offsets(h.t.Context(), topic)
	if err != nil {
		h.t.Fatal(err)
	}
	for p, r := range offsets {
		err := h.log.ScanRange(h.t.Context(), topic, p, r.Start, r.Stable, func(rec *eventlog.Record) error {
			var row map[string]any
			err := json.Unmarshal(rec.Value, &row)
			rows = append(rows, row)
			return err
		})
		if err != nil {
			h.t.Fatal(err)
		}
	}
	return rows
}

// sameRows waits until the pipelines with a prefix have written what the pipelines "model-" have
// written, up to a time. It checks that each version has a range of time for itself.
func (r *rig) sameRows(prefix string, until time.Time) {
	r.t.Helper()
	texts := func(rows []map[string]any) (list []string) {
		for _, row := range rows {
			if row["e"].(string) <= until.Format("2006-01-02T15:04:05.0000000Z") {
				delete(row, "version")
				list = append(list, fmt.Sprint(row))
			}
		}
		slices.Sort(list)
		return list
	}
	for shape := range shapes {
		var got, want []string
		deadline := time.Now().Add(time.Minute)
		r.eventuallyBy(deadline, func() bool {
			model := r.committedRows("model-" + shape)
			want, got = texts(model), texts(r.committedRows(prefix+shape))
			return len(model) > len(want) && slices.Equal(got, want)
		})
		if !slices.Equal(got, want) || len(want) == 0 {
			missing := slices.DeleteFunc(slices.Clone(want), func(s string) bool { return slices.Contains(got, s) })
			status, _ := r.node.Pipelines(r.t.Context(), prefix+shape)
			r.t.Fatalf("%s%s has %d rows, want %d; it lacks %v\n%+v", prefix, shape, len(got), len(want), missing[:min(5, len(missing))], status)
		}
		rows := r.committedRows(prefix + shape)
		for _, a := range rows {
			if i := slices.IndexFunc(rows, func(b map[string]any) bool {
				return a["version"].(float64) < b["version"].(float64) && a["e"].(string) >= b["e"].(string)
			}); i >= 0 {
				r.t.Fatalf("%s%s: the old row %v is not before the new row %v", prefix, shape, a, rows[i])
			}
		}
	}
}

func (h *harness) eventuallyBy(deadline time.Time, holds func() bool) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !holds() && time.Now().Before(deadline) {
		<-tick.C
	}
}

// status waits until a pipeline's status meets a condition.
func (h *harness) status(name, what string, holds func(*streams.Status) bool) (s streams.Status) {
	h.t.Helper()
	h.eventually(name+" "+what, func() bool {
		list, err := h.node.Pipelines(h.t.Context(), name)
		if err != nil || len(list) == 0 {
			return false
		}
		s = list[0]
		return holds(&s)
	})
	return s
}

// awaitRunning waits until all cores have some pipelines. A pipeline that joins a running core misses the
// records from before.
func (h *harness) awaitRunning(names ...string) {
	h.t.Helper()
	for _, name := range names {
		h.status(name, "runs", func(s *streams.Status) bool { return s.State == "running" })
	}
}

func (h *harness) caughtUp(name string) streams.Status {
	h.t.Helper()
	return h.status(name, "has read everything", func(s *streams.Status) bool {
		return s.State == "running" && !slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool {
			stable, err := h.log.Stable(h.t.Context(), p.Source)
			return err != nil || !p.Merges && p.Position < stable[p.Partition]
		})
	})
}

func (h *harness) store(how change.How, defs ...pipelines.Definition) {
	h.t.Helper()
	if err := h.node.StorePipelines(h.t.Context(), device.Audit{}, how, defs...); err != nil {
		h.t.Fatal(err)
	}
}

// finish sends records that close all windows up to a second of the rig's time, and later ones.
func (r *rig) finish(rng *rand.Rand, second int) time.Time {
	r.send(rng, 30, second+40)
	r.close(second + 40)
	return r.base.Add(time.Duration(second+10) * time.Second)
}

func TestBackfillsAndEditsAreExactThroughCrashes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	for seed := range *catchUpSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r, rng := newRig(t), rand.New(rand.NewPCG(seed, 9))
			// The delay makes a catch-up last for many commits.
			options := actors.Options{FlushRecords: 150, PipelineDelay: 100 * time.Microsecond, ReleaseTimeout: time.Millisecond}
			n, second := r.run(t.TempDir(), options), 0
			defer func() { n.end() }()
			r.store(change.How{}, shaped("model-", 0)...)
			r.caughtUp("model-partials")
			for ; second < 100; second += 10 {
				r.send(rng, 40, second)
			}
			r.caughtUp("model-partials")
			crash := func() {
				// The moment of the crash is a number of commits, so that all phases get their turns.
				for range rng.IntN(12) {
					r.send(rng, 2, second)
				}
				n.crash()
				dir := n.dir
				if rng.IntN(2) == 0 {
					dir = t.TempDir()
				}
				n = r.run(dir, options)
				second += 10
				r.send(rng, 20, second)
				r.state(n, "pipelines", "running", 4)
			}
			r.store(change.How{FromStart: true}, shaped("", 1)...)
			crash()
			crash()
			for version := 2; version <= 3; version++ {
				r.store(change.How{}, shaped("", version)...)
				crash()
				for shape := range shapes {
					r.status(shape, "has a switch time", func(s *streams.Status) bool { return s.State != streams.StateSwitching })
				}
			}
			crash()
			second += 30
			r.send(rng, 40, second)
			r.sameRows("", r.finish(rng, second))
			for shape := range shapes {
				r.status(shape, "has retired its old queries", func(s *streams.Status) bool { return s.State == "running" && s.Handover != nil && !s.Handover.Pending })
				if !slices.ContainsFunc(r.committedRows(shape), func(row map[string]any) bool { return row["version"] == 3.0 }) {
					t.Errorf("%s has no row of the last query", shape)
				}
			}
			n.crash()
			n = r.run(n.dir, options)
			r.sameRows("", r.finish(rng, second+120))
		})
	}
}

func TestBackfillsAndEditsAreExactThroughFailovers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r, rng := newRig(t), rand.New(rand.NewPCG(1, 9))
	s := &hubtest.Cluster{T: t, Addr: r.addr, Log: r.log, Nodes: map[string]*actors.Node{}, Standbys: 1}
	s.StartTogether("a", "b")
	r.node = s.Nodes["a"]
	r.store(change.How{}, shaped("model-", 0)...)
	second := 0
	send := func(rounds int) {
		for range rounds {
			second += 10
			r.send(rng, 40, second)
		}
	}
	send(8)
	r.caughtUp("model-partials")
	r.store(change.How{FromStart: true}, shaped("", 1)...)
	send(2)
	r.caughtUp("rows")
	r.store(change.How{}, shaped("", 2)...)
	send(2)
	r.caughtUp("rows")
	r.store(change.How{}, shaped("", 3)...)
	s.Stop("b")
	send(4)
	r.sameRows("", r.finish(rng, second))
}

// old appends one record for each of some seconds after a time. Its timestamp is its event time.
func (h *harness) old(topic string, base time.Time, seconds ...int) {
	h.t.Helper()
	a, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		h.t.Fatal(err)
	}
	defer a.Close()
	var records []eventlog.Record
	for _, second := range seconds {
		at := base.Add(time.Duration(second) * time.Second)
		records = append(records, eventlog.Record{Topic: topic, Key: []byte("d"), Timestamp: at, Value: fmt.Appendf(nil, `{"deviceId":"d","t":%q}`, at.Format(time.RFC3339))})
	}
	done := make(chan error, 1)
	a.AppendAll(h.t.Context(), records, func(err error) { done <- err })
	if err := <-done; err != nil {
		h.t.Fatal(err)
	}
}

// counts returns a pipeline that counts the records of a topic in windows of some seconds.
func counts(name, topic string, size int) pipelines.Definition {
	return pipelines.Definition{Name: name, Late: windows.Day, Early: pipelines.DefaultEarly, Query: fmt.Sprintf(
		"SELECT COUNT(*) AS n, DATEPART(minute, System.Timestamp()) * 60 + DATEPART(second, System.Timestamp()) AS e INTO [%s] FROM [%s] TIMESTAMP BY t GROUP BY TumblingWindow(second, %d)", name, topic, size)}
}

// wantCounts waits for the rows of such a pipeline, each as "end:count".
func (h *harness) wantCounts(topic, want string) {
	h.t.Helper()
	var got []string
	for _, row := range h.rows(topic, len(strings.Fields(want))) {
		got = append(got, fmt.Sprintf("%v:%v", row["e"], row["n"]))
	}
	slices.Sort(got)
	if sorted := slices.Sorted(strings.FieldsSeq(want)); !slices.Equal(got, sorted) {
		h.t.Errorf("%s has the rows %v, want %v", topic, got, sorted)
	}
}

// limitRows sets the size of the largest batch that a topic accepts.
func (h *harness) limitRows(topic, bytes string) {
	h.t.Helper()
	if err := h.log.AlterConfig(h.t.Context(), topic, "max.message.bytes", bytes); err != nil {
		h.t.Fatal(err)
	}
}

// resume resumes a pipeline whose result topic has its name.
func (h *harness) resume(name string) {
	h.t.Helper()
	h.limitRows(name, "1000000")
	if _, err := h.node.ResumePipeline(h.t.Context(), name, device.Audit{}); err != nil {
		h.t.Fatal(err)
	}
}

func (h *harness) deleteRecords(topic string, before int64) {
	h.t.Helper()
	if err := h.log.DeleteRecords(h.t.Context(), topic, 0, before); err != nil {
		h.t.Fatal(err)
	}
}

func TestPipelinesStartInThePastAndChangeWithoutAGap(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	node := newHarness(t)
	node.start()
	defer node.stop()
	base := time.Now().UTC().Truncate(time.Hour).Add(-2 * time.Hour)
	// Each case has a topic of its own, which another pipeline is reading.
	run := func(topic string, test func(t *testing.T, h *harness)) {
		t.Run(topic, func(t *testing.T) {
			h := *node
			h.t = t
			if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: topic, Partitions: 1}); err != nil {
				t.Fatal(err)
			}
			// The records come first, so that the idle clock cannot advance before the core has read them.
			h.old(topic, base, 1, 11, 12, 21, 22, 23, 31, 32, 33, 34)
			h.store(change.How{}, counts(topic+"-live", topic, 10))
			h.caughtUp(topic + "-live")
			test(t, &h)
		})
	}
	apply := func(h *harness, how change.How, d pipelines.Definition) (change.Applied, error) {
		list, err := h.node.ApplyAs(h.t.Context(), device.Audit{}, how, d)
		if err != nil {
			return change.Applied{}, err
		}
		return list[0], nil
	}
	must := func(h *harness, how change.How, d pipelines.Definition, kind string) change.Applied {
		h.t.Helper()
		a, err := apply(h, how, d)
		if err != nil {
			h.t.Fatal(err)
		}
		wantStart(h.t, a, kind)
		return a
	}
	refused := func(h *harness, how change.How, d pipelines.Definition, text string) {
		h.t.Helper()
		if _, err := apply(h, how, d); !errors.Is(err, pipelines.ErrDefinition) || !strings.Contains(err.Error(), text) {
			h.t.Errorf("got %v, want an error with %q", err, text)
		}
	}
	partial := func(h *harness, name string, end int) bool {
		w, err := h.node.Why(h.t.Context(), name, "", base.Add(time.Duration(end)*time.Second))
		if err != nil || w.Partial != strings.Contains(w.Text, "partial") {
			h.t.Fatalf("%+v, %v", w, err)
		}
		return w.Partial
	}

	run("from", func(t *testing.T, h *harness) {
		from := change.How{From: base.Add(25 * time.Second)}
		must(h, from, counts("past", "from", 10), change.StartPast)
		must(h, from, counts("past", "from", 10), change.StartGoesOn)
		refused(h, from, counts("from-live", "from", 10), "--restart")
		refused(h, change.How{From: time.Now().Add(time.Hour)}, counts("future", "from", 10), "future")
		must(h, change.How{}, counts("joined", "from", 10), change.StartPosition)
		h.old("from", base, 35, 41)
		h.wantCounts("past", "30:3 40:5")
		h.wantCounts("joined", "40:1")
		if partial(h, "past", 30) || !partial(h, "joined", 40) || partial(h, "joined", 50) {
			t.Error("only the first window of the pipeline without a start in the past is partial")
		}
		must(h, change.How{FromStart: true, Restart: true}, counts("joined", "from", 10), change.StartPast)
		h.wantCounts("joined", "40:1 10:1 20:2 30:3 40:5")
	})

	run("resize", func(t *testing.T, h *harness) {
		a := must(h, change.How{}, counts("resize-live", "resize", 20), change.StartSwitch)
		if want := windows.TickOf(base.Add(40 * time.Second)); a.Handover == nil || a.Handover.At != want {
			t.Errorf("the switch is %+v, want the common edge %s", a.Handover, want)
		}
		h.old("resize", base, 35, 41, 51, 61)
		h.wantCounts("resize-live", "10:1 20:2 30:3 40:5 60:2")
		must(h, change.How{}, counts("resize-live", "resize", 5), change.StartSwitch)
		h.old("resize", base, 62, 66)
		h.wantCounts("resize-live", "10:1 20:2 30:3 40:5 60:2 65:2")
	})

	run("restart", func(t *testing.T, h *harness) {
		d := counts("restart-live", "restart", 10)
		d.Query += " HAVING COUNT(*) > 0"
		must(h, change.How{Restart: true}, d, change.StartGoesOn)
		h.old("restart", base, 35, 41)
		h.wantCounts("restart-live", "10:1 20:2 30:3 40:1")
	})

	run("late", func(t *testing.T, h *harness) {
		// The idle clock closes a window. A record for that window is then late for the new query too.
		d := counts("idle", "late", 1)
		d.Late = 0
		d.Query = strings.Replace(d.Query, " INTO ", ", System.Timestamp() AS until INTO ", 1) // e repeats every hour
		must(h, change.How{From: base.Add(34 * time.Second)}, d, change.StartPast)
		h.wantCounts("idle", "34:1")
		d.Query += " HAVING COUNT(*) > 0"
		must(h, change.How{}, d, change.StartSwitch)
		h.old("late", base, 34)
		if rows := h.rows("idle", 2); len(rows) != 2 || rows[0]["until"] == rows[1]["until"] {
			t.Errorf("the rows are %v, want the late record in a later window", rows)
		}
	})

	run("resume", func(t *testing.T, h *harness) {
		const name = "resume-live"
		h.wantCounts(name, "10:1 20:2 30:3")
		suspend := func(seconds ...int) {
			h.limitRows(name, "10")
			h.old("resume", base, seconds...)
			h.status(name, "is suspended behind its input", func(s *streams.Status) bool { return s.State == "suspended" && s.Partitions[0].Lag > 0 })
		}
		suspend(35, 41, 51)
		h.resume(name)
		h.wantCounts(name, "10:1 20:2 30:3 40:5 50:1")

		// An edit takes over where the suspended query has stopped.
		suspend(52, 61, 71)
		moved := counts("elsewhere", "resume", 10)
		moved.Name = name
		must(h, change.How{}, moved, change.StartSwitch)
		h.wantCounts("elsewhere", "60:2 70:1")
	})

	run("retention", func(t *testing.T, h *harness) {
		const name = "retention-live"
		h.wantCounts(name, "10:1 20:2 30:3")
		h.deleteRecords("retention", 8)
		if a := must(h, change.How{FromStart: true}, counts("rest", "retention", 10), change.StartPast); !strings.Contains(a.Starts[0].Text, "no longer available") || !partial(h, "rest", 40) {
			t.Errorf("the start %q does not mention what was deleted", a.Starts[0].Text)
		}
		h.limitRows(name, "10")
		h.old("retention", base, 41, 42, 43, 51)
		h.status(name, "is suspended", func(s *streams.Status) bool { return s.State == "suspended" })
		h.wantCounts("rest", "50:3") // the log has only a part of the window before
		h.deleteRecords("retention", 12)
		refused(h, change.How{}, counts(name, "retention", 20), "resume the pipeline first")
		h.resume(name)
		h.status(name, "reports the loss", func(s *streams.Status) bool {
			return s.State == "running" && s.Partitions[0].Skipped.Total == 2 && strings.Contains(strings.Join(s.Remarks(), ""), "retention")
		})
	})

	run("runaway", func(t *testing.T, h *harness) {
		d := counts("looping", "runaway", 10)
		d.Query = strings.Replace(d.Query, "GROUP BY", "WHERE udf.f(DATEPART(second, System.Timestamp())) = 1 GROUP BY", 1)
		d.Functions = `{"f":"function main(s) { if (s == 36) return main(s) + 1; return 1 }"}`
		must(h, change.How{FromStart: true}, d, change.StartPast)
		h.old("runaway", base, 35, 36, 37, 41)
		h.status("looping", "is suspended", func(s *streams.Status) bool { return s.State == "suspended" && strings.Contains(s.Cause, "offset 11") })
		node.stop()
		node.start()
		h.node = node.node
		h.status("looping", "stays suspended", func(s *streams.Status) bool { return s.State == "suspended" })
		h.resume("looping")
		h.wantCounts("looping", "10:1 20:2 30:3 40:6")
	})
}

func TestABackfillGoesOnWhileItsCoreWaitsForTwins(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	h := newJobNode(t, 1)
	defer h.stop()
	ref := device.Ref{Device: "d000"}
	h.applyAndAwait("sites", "SELECT $twin.tags.site AS site INTO sites FROM devices")
	h.tell(ref, "", `{"n":1}`)
	h.harness.rows("sites", 1)

	stalled, release := make(chan struct{}), make(chan struct{})
	var stalling sync.WaitGroup
	defer stalling.Wait()
	defer close(release)
	stalling.Go(func() {
		_ = h.node.Do(t.Context(), h.node.PartitionOf(ref.Device), func(*devices.Core) {
			close(stalled)
			<-release
		})
	})
	<-stalled
	h.tell(ref, "", `{"n":2}`)
	h.store(change.How{FromStart: true}, pipelines.Definition{Name: "past", Query: "SELECT n INTO past FROM devices", Early: pipelines.DefaultEarly})
	if rows := h.harness.rows("past", 1); rows[0]["n"] != 1.0 {
		t.Errorf("the backfill has written %v", rows)
	}
}
