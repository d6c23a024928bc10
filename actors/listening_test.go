package actors_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/outages"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/sql/pipeline"
)

// silentAfter replaces the minute of the README's actor.
const silentAfter = 2 * time.Second

// silencePipeline returns a pipeline with the README's actor, whose rows also have the two times of self.
func silencePipeline(t *testing.T, name, key string) pipeline.Definition {
	t.Helper()
	readme, err := os.ReadFile("../README.md")
	code := regexp.MustCompile("(?s)```js\n(.*?)```").FindSubmatch(readme)
	if code == nil {
		t.Fatal("the README has no actor", err)
	}
	adapt := strings.NewReplacer("60 * 1000", fmt.Sprint(silentAfter.Milliseconds()), "emit({", "emit({ now: self.now, since: self.listeningSince,")
	d := pipeline.Default()
	d.Name, d.Query, d.Late = name, fmt.Sprintf("SELECT * INTO %s FROM actor.watch(devices PARTITION BY %s)", name, key), 0
	d.Functions = pipeline.FunctionsOf(map[string]string{"watch": adapt.Replace(string(code[1]))})
	return d
}

// wantSilenceAfter checks that a device was reported when the hub had listened for the timer's whole delay.
func wantSilenceAfter(t *testing.T, row map[string]any, back time.Time) {
	t.Helper()
	now, since := int64(row["now"].(float64)), int64(row["since"].(float64))
	if since < back.UnixMilli() || now != since+silentAfter.Milliseconds() {
		t.Errorf("the hub was back at %d, and the actor has reported %v", back.UnixMilli(), row)
	}
}

func TestTheHubsOutageIsNotADevicesSilence(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for name, heartbeat := range map[string]time.Duration{"embedded log": 0, "kafka": 200 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t)
			options := func(o *actors.Options) { o.Heartbeat = heartbeat }
			h.startWith(options)
			defer h.stop()
			h.createDevice("d1")
			direct, shuffled := silencePipeline(t, "direct", "deviceId"), silencePipeline(t, "shuffled", "site")
			if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{}, direct, shuffled); err != nil {
				t.Fatal(err)
			}
			first := time.Now()
			send := func(v int) { h.tell(device.Ref{Device: "d1"}, "", `{"site":"north","temperature":%d}`, v) }
			send(1)
			for _, topic := range []string{"direct", "shuffled"} {
				if row := h.rows(topic, 1)[0]; row["since"].(float64) > float64(first.UnixMilli()) {
					t.Errorf("a quiet hub counts as deaf: %v", row)
				}
			}

			send(2)
			due := time.Now().Add(silentAfter)
			h.stop()
			stopped := time.Now()
			h.eventually("the end of the timer", func() bool { return time.Now().After(due) })
			back := time.Now()
			h.startWith(options)
			live := h.rows("direct", 2)
			if stopped.Before(due.Add(-silentAfter / 2)) { // a slow machine may have stopped after the timer had fired
				wantSilenceAfter(t, live[1], back)
				wantSilenceAfter(t, h.rows("shuffled", 2)[1], back)
			}

			// Another process computes the same rows from the past.
			h.eventually("the stored outage", func() bool { return h.node.Setting(settings.Outages) != nil })
			h.stop()
			h.startWith(options)
			if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{FromStart: true}, silencePipeline(t, "again", "deviceId")); err != nil {
				t.Fatal(err)
			}
			if got := h.rows("again", 2); fmt.Sprint(got) != fmt.Sprint(live) {
				t.Errorf("a backfill has the rows %v, want %v", got, live)
			}
		})
	}
}

func TestAFullDiskIsNotADevicesSilence(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	var full atomic.Bool
	var looks atomic.Int64
	h.startWith(func(o *actors.Options) {
		o.Trouble = func() error {
			if !full.Load() {
				return nil
			}
			looks.Add(1)
			return errors.New("the disk is full")
		}
	})
	defer h.stop()
	h.createDevice("d1")
	if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{}, silencePipeline(t, "silent", "deviceId")); err != nil {
		t.Fatal(err)
	}
	full.Store(true)
	h.eventually("a look at the full disk", func() bool { return looks.Load() > 1 })
	h.tell(device.Ref{Device: "d1"}, "", `{"temperature":%d}`, 1)
	due := time.Now().Add(silentAfter)
	h.eventually("the end of the timer", func() bool { return time.Now().After(due) })
	back := time.Now().Add(-100 * time.Millisecond) // the log's clock may lag a little
	full.Store(false)
	row := h.rows("silent", 1)[0]
	if since := int64(row["since"].(float64)); since < back.UnixMilli() || int64(row["now"].(float64)) < since+silentAfter.Milliseconds() {
		t.Errorf("the disk had room at %d, and the actor has reported %v", back.UnixMilli(), row)
	}
}

func TestAClusterHasAnOutageOnlyWithoutAnyNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	s.Put(s.Nodes["a"], "d1")
	if _, err := s.Nodes["a"].ApplyAs(t.Context(), device.Audit{}, change.How{}, silencePipeline(t, "silent", "deviceId")); err != nil {
		t.Fatal(err)
	}
	first := time.Now()
	h := &harness{t: t, log: s.Log, node: s.Nodes["a"]}
	h.tell(device.Ref{Device: "d1"}, "", `{"temperature":%d}`, 1)
	h.node = s.Start("c", t.TempDir())
	s.Stop("a")
	s.Settle()
	h.tell(device.Ref{Device: "d1"}, "", `{"temperature":%d}`, 2)
	var rows []map[string]any
	for len(rows) == 0 || rows[len(rows)-1]["last"] != 2.0 {
		rows = h.rows("silent", len(rows)+1)
	}
	if last := rows[len(rows)-1]; last["since"].(float64) > float64(first.UnixMilli()) {
		t.Errorf("a hand-over counts as an outage: %v", last)
	}

	s.Stop("b")
	s.Stop("c")
	due := time.Now().Add(outages.LeastGap)
	h.eventually("a gap without checkpoints", func() bool { return time.Now().After(due) })
	back := time.Now()
	h.node = s.Start("d", t.TempDir())
	h.tell(device.Ref{Device: "d1"}, "", `{"temperature":%d}`, 3)
	if last := h.rows("silent", len(rows)+1)[len(rows)]; int64(last["since"].(float64)) < back.UnixMilli() {
		t.Errorf("the cluster was back at %d, and the actor has reported %v", back.UnixMilli(), last)
	}
}
