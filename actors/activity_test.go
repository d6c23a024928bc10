package actors_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

const activeDevices = 8

// activate creates devices that send one message each, and returns their committed last activity.
func (h *harness) activate() map[string]string {
	h.t.Helper()
	for i := range activeDevices {
		h.createDevice(fmt.Sprint("d", i))
	}
	h.backedUpActivity() // waits for a commit, so that the devices' records lack the messages
	for i := range activeDevices {
		h.tell(device.Ref{Device: fmt.Sprint("d", i)}, "", "{}")
	}
	times := h.backedUpActivity()
	h.wantActivity("the backup", times)
	return times
}

func (h *harness) backedUpActivity() map[string]string {
	h.t.Helper()
	var file bytes.Buffer
	if _, err := h.node.Backup(h.t.Context(), &file, nil, false, make([]byte, 32)); err != nil {
		h.t.Fatal(err)
	}
	times := map[string]string{}
	in, err := backupfile.NewReader(&file)
	for err == nil {
		var e *backupfile.Entry
		if e, err = in.Next(); err != nil || e.Kind != backupfile.KindState {
			continue
		}
		history, _ := devices.NewHistory(0, e.Key)
		if err = history.Restore(e.Value); err == nil {
			doc, _ := history.Document()
			times[e.Key] = device.FormatTime(doc.Presence.LastActivity)
		}
	}
	if !errors.Is(err, io.EOF) {
		h.t.Fatal(err)
	}
	return times
}

func (h *harness) wantActivity(when string, want map[string]string) {
	h.t.Helper()
	for i := range activeDevices {
		id := fmt.Sprint("d", i)
		var e device.Entry
		h.eventually("an answer", func() bool {
			var err error
			e, err = h.node.Identity(h.t.Context(), device.Ref{Device: id})
			return err == nil
		})
		if got := e.Presence.LastActivity; got.IsZero() || device.FormatTime(got) != want[id] {
			h.t.Fatalf("%s: %s was last active at %v, want %s", when, id, got, want[id])
		}
	}
}

// stateRecords counts the activity records and the records of devices in the state topic.
func (h *harness) stateRecords() (activity, others int) {
	h.t.Helper()
	ranges, err := h.log.Offsets(h.t.Context(), "hub.state")
	for p, r := range ranges {
		err = errors.Join(err, h.log.ReadRange(h.t.Context(), "hub.state", p, r.Start, r.Stable, func(rec *eventlog.Record) error {
			if devices.IsActivityKey(string(rec.Key)) {
				activity++
			} else if devices.IsBackedUp(string(rec.Key)) {
				others++
			}
			return nil
		}))
	}
	if err != nil {
		h.t.Fatal(err)
	}
	return activity, others
}

func (h *harness) awaitActivityRecords() {
	h.t.Helper()
	h.eventually("the activity records", func() bool {
		n, _ := h.stateRecords()
		return n >= activeDevices
	})
}

func (h *harness) emptyTopic(topic string) {
	h.t.Helper()
	ranges, err := h.log.Offsets(h.t.Context(), topic)
	for p, r := range ranges {
		err = errors.Join(err, h.log.DeleteRecords(h.t.Context(), topic, p, r.High))
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *harness) loseStores() {
	h.t.Helper()
	if err := os.RemoveAll(filepath.Join(h.dir, "cores")); err != nil {
		h.t.Fatal(err)
	}
}

func TestActivitySurvivesRestartsAndLostStoresAndIsSavedWithinTheHour(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	want := h.activate()
	h.stop()
	h.loseStores()
	h.start()
	h.wantActivity("without stores", want)
	h.stop()
	stores, early := filepath.Join(h.dir, "cores"), t.TempDir()
	if err := os.CopyFS(early, os.DirFS(stores)); err != nil {
		t.Fatal(err)
	}
	var ahead atomic.Int64
	h.startWith(func(o *actors.Options) {
		o.Clock = func() (at, stamp time.Time) { return time.Now(), time.Now().Add(time.Duration(ahead.Load())) }
	})
	h.wantActivity("after a restart", want)
	ahead.Store(int64(time.Hour))
	h.awaitActivityRecords()
	if activity, others := h.stateRecords(); activity != activeDevices || others != activeDevices {
		t.Errorf("%d activity records and %d other records, want %d of each", activity, others, activeDevices)
	}
	if got := h.backedUpActivity(); !maps.Equal(got, want) {
		t.Errorf("a backup has %v, want %v", got, want)
	}
	h.stop()
	h.loseStores()
	if err := os.CopyFS(stores, os.DirFS(early)); err != nil {
		t.Fatal(err)
	}
	h.emptyTopic("hub.journal")
	h.start()
	h.wantActivity("with stores that lack deleted journal entries", want)
}

func TestRetentionMayOvertakeUnsavedActivity(t *testing.T) {
	t.Parallel()
	t.Run("with stores, the activity is saved early", func(t *testing.T) {
		h := newHarness(t)
		h.start()
		defer h.stop()
		want := h.activate()
		h.stop()
		h.emptyTopic("hub.device-log")
		h.start()
		h.awaitActivityRecords()
		h.stop()
		h.loseStores()
		h.start()
		h.wantActivity("without stores and messages", want)
	})
	t.Run("without stores, the partitions go on", func(t *testing.T) {
		h := newHarness(t)
		h.start()
		defer h.stop()
		h.activate()
		h.stop()
		h.emptyTopic("hub.device-log")
		h.loseStores()
		h.start()
		h.running()
		if got := h.backedUpActivity(); len(got) != activeDevices {
			t.Errorf("a backup has %v", got)
		}
	})
}

func TestANewCopyTakesOverUnsavedActivity(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t)
	s.Standbys = 1
	a := s.Start("a", t.TempDir())
	h := &harness{t: t, log: s.Log, node: a}
	want := h.activate()
	h.node = s.Start("b", t.TempDir())
	h.eventually("warm copies", func() bool { return warmCopies(a)+warmCopies(h.node) == 4 })
	s.Stop("a")
	h.wantActivity("after the takeover", want)
	if got := h.backedUpActivity(); !maps.Equal(got, want) {
		t.Errorf("a backup has %v, want %v", got, want)
	}
}
