package actors_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/device"
)

func TestDevicesContinueAfterRetentionHasDeletedUnprocessedRecords(t *testing.T) {
	t.Parallel()
	for _, stores := range []string{"at the checkpoint", "behind the checkpoint", "lost"} {
		t.Run("the stores are "+stores, func(t *testing.T) {
			const query = "SELECT n INTO rows FROM devices"
			meter := device.Ref{Device: "meter"}
			h := newHarness(t)
			h.start()
			defer h.stop()
			h.running()
			h.stop()
			cores, early := filepath.Join(h.dir, "cores"), t.TempDir()
			if err := os.CopyFS(early, os.DirFS(cores)); err != nil {
				t.Fatal(err)
			}

			h.start()
			h.apply("rows", query)
			h.createDevice(meter.Device)
			h.tell(meter, "", `{"n":1}`)
			h.rows("rows", 1)
			h.awaitDevicesCommitted()
			h.stop()

			lost := map[string]any{"deviceId": meter.Device, "n": -1}
			h.produce("hub.device-log", lost, lost, lost)
			h.emptyTopic("hub.device-log")
			if stores != "at the checkpoint" {
				h.loseStores()
			}
			if stores == "behind the checkpoint" {
				if err := os.CopyFS(cores, os.DirFS(early)); err != nil {
					t.Fatal(err)
				}
			}

			h.start()
			h.awaitDevicesCommitted()
			h.wantSkipped(3)
			if _, err := h.node.Identity(t.Context(), meter); err != nil {
				t.Fatal(err)
			}

			// The pipeline waits for the user's consent, and then reads what has arrived meanwhile.
			h.tell(meter, "", `{"n":2}`)
			h.eventually("the stop of the pipeline", func() bool {
				return slices.ContainsFunc(h.node.Statuses(), func(s host.Status) bool { return s.Kind == host.KindPipelines && s.State == "waiting" })
			})
			h.apply("rows", query)
			if rows := h.rows("rows", 2); len(rows) != 2 || rows[0]["n"] != 1.0 || rows[1]["n"] != 2.0 {
				t.Errorf("got the rows %v, want 1 and 2", rows)
			}

			h.stop()
			h.start()
			h.running()
			h.wantSkipped(0)
		})
	}
}

// awaitDevicesCommitted waits until the devices cores have committed the whole device log.
func (h *harness) awaitDevicesCommitted() {
	h.t.Helper()
	ends, err := h.log.Offsets(h.t.Context(), "hub.device-log")
	if err != nil {
		h.t.Fatal(err)
	}

	h.eventually("the commit of the device log", func() bool {
		return !slices.ContainsFunc(h.node.Statuses(), func(s host.Status) bool {
			if s.Kind == host.KindDevices && s.State == "waiting" {
				h.t.Fatalf("%s has stopped: %s", s.Core, s.Cause)
			}
			return s.Kind == host.KindDevices && s.Committed < ends[s.Partition].High
		})
	})
}

func (h *harness) wantSkipped(want int64) {
	h.t.Helper()
	var got int64
	for _, s := range h.node.Statuses() {
		got += s.Skipped.To - s.Skipped.From
	}
	if got != want {
		h.t.Errorf("the cores report %d skipped records, want %d", got, want)
	}
}
