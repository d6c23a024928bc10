package actors_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

const messageJob = `{"type":"scheduleCloudToDeviceMessage","cloudToDeviceMessage":{"body":"hi"},"queryCondition":"%s"}`

// queued returns the number of messages with an ID in the queue of a device.
func (h *jobNode) queued(deviceID, messageID string) (n int) {
	h.t.Helper()
	all, err := h.node.Commands(h.t.Context(), device.Ref{Device: deviceID})
	if err != nil {
		h.t.Fatal(err)
	}
	for i := range all {
		if all[i].MessageID == messageID {
			n++
		}
	}
	return n
}

func TestMessageJobQueuesOneMessageForEachDeviceWithRoom(t *testing.T) {
	t.Parallel()
	h := newJobNode(t, 6)
	defer h.stop()
	for range device.MaxCommands {
		if _, err := h.node.SendCommand(t.Context(), device.NewCommand{DeviceID: "d001"}); err != nil {
			t.Fatal(err)
		}
	}
	h.job("j1", fmt.Sprintf(messageJob, "deviceId < 'd005'"))
	if v, want := h.ended("j1"), (device.JobCounts{Total: 5, Succeeded: 4, Failed: 1}); v.Status != device.JobCompleted || v.Counts != want {
		t.Errorf("job %s %+v, want %+v", v.Status, v.Counts, want)
	}
	for i, want := range []int{1, 0, 1, 1, 1, 0} {
		if got := h.queued(fmt.Sprintf("d%03d", i), "j1"); got != want {
			t.Errorf("device %d has %d of the job's messages, want %d", i, got, want)
		}
	}

	q, err := query.Parse("SELECT * FROM devices.jobs WHERE status = 'failed'")
	if err != nil {
		t.Fatal(err)
	}
	q.MessageJobs = true
	page, err := h.node.Query(t.Context(), q, query.Cursor{}, 10)
	if err != nil || len(page.Rows) != 1 || !strings.Contains(string(page.Rows[0]), `"code":"DeviceMaximumQueueDepthExceeded"`) {
		t.Errorf("failed rows: %s, %v", page.Rows, err)
	}
	h.job("j2", fmt.Sprintf(twinJob, "*"))
	h.ended("j2")
	if rows := h.rows("status != 'x'"); len(rows) != 6 || strings.Contains(strings.Join(rows, ""), `"j1"`) {
		t.Errorf("Azure's clients must see only the rows of the twin job: %s", rows)
	}
}
