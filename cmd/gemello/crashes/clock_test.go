package crashes_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// TestAHubGoesOnWhileItsClockIsSet sets the clock of a node that runs: a connected device
// is acknowledged at any time, and its telemetry and twin get through the cores.
func TestAHubGoesOnWhileItsClockIsSet(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	set := filepath.Join(dir, "set")
	hub := verify.HubPrefix + "clock"
	h := cmdtest.StartKilledHubOf(t, testbuild.Program(t), filepath.Join(dir, "data"), "--hub", hub, "--clock-set-by", set)
	ref := device.Ref{Device: "d"}
	c := h.Connect(ref, h.Make(ref))
	steps := []string{"0s", "30m", "0s", "-3h", "0s", "-200h"}
	for i, by := range steps {
		if err := os.WriteFile(set, []byte(by), 0o600); err != nil {
			t.Fatal(err)
		}
		awaitClock(h, by == "0s")
		for range 10 {
			c.Send("{}")
		}
		c.Report(fmt.Sprintf(`{"step":%d}`, i+1))
	}
	want := 10 * len(steps)
	got := 0
	for deadline := time.Now().Add(cmdtest.Within); got < want && time.Now().Before(deadline); <-time.After(50 * time.Millisecond) {
		_, out, _ := (cmdtest.Shell{}).Run(t, "tail", hub+".events", "--from", "start", "--follow=false", "--data", h.Data)
		got = strings.Count(out, `"iothub-message-source":"Telemetry"`)
	}
	if got != want {
		t.Errorf("%d messages in the events, want %d", got, want)
	}
}

// awaitClock waits until the node has seen that its clock was set, or is right again.
func awaitClock(h *cmdtest.KilledHub, right bool) {
	h.T.Helper()
	var body []byte
	for deadline := time.Now().Add(cmdtest.Within); time.Now().Before(deadline); <-time.After(10 * time.Millisecond) {
		info, _ := h.At()
		resp, err := h.HTTP.Get(info.Admin + "/healthz")
		if err != nil {
			continue
		}
		body, _ = io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode == http.StatusOK && strings.Contains(string(body), `"name":"clock","state":"available"`) == right {
			return
		}
	}
	h.T.Fatalf("the node's clock is not seen to be right: %t, in %s", right, body)
}
