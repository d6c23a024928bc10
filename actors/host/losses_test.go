package host

import (
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/persistence/logtest"
)

// skipsInput is a core that can only skip.
type skipsInput struct{ Core }

func (skipsInput) Skip(int64) {}

// A term whose commit fails leaves its gap to the next term, and retention may widen the gap meanwhile.
func TestEachSkippedDeviceRecordIsCountedOnce(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	log, _ := logtest.Start(t, logtest.Options{})
	g := NewGroup(GroupOptions{Log: log, Clock: func() (_, _ time.Time) { return now, now }, Logger: slog.New(slog.DiscardHandler)})
	defer g.Close()
	h := New(g, Options{Name: "core", Kind: KindDevices})

	for _, step := range []struct {
		what            string
		from, to, total int64
	}{
		{"a gap", 10, 13, 3},
		{"the same gap", 10, 13, 3},
		{"a wider gap", 10, 15, 5},
		{"another gap", 20, 21, 6},
	} {
		(&term{Host: h, core: skipsInput{}}).skipDeviceRecords(step.from, step.to)
		h.setStatus("running", "")

		if got := testutil.ToFloat64(g.metrics.skipped); got != float64(step.total) {
			t.Errorf("after %s the counter is %v, want %d", step.what, got, step.total)
		}
		if got, want := h.Status().Skipped, (Gap{step.from, step.to, now}); got != want {
			t.Errorf("after %s the status has %+v, want %+v", step.what, got, want)
		}
	}
}
