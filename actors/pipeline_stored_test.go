package actors_test

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
)

// queryWarnings is a log handler that keeps the warnings about queries.
type queryWarnings struct {
	mu   sync.Mutex
	text strings.Builder
}

func (*queryWarnings) Enabled(_ context.Context, l slog.Level) bool { return l == slog.LevelWarn }
func (w *queryWarnings) WithAttrs([]slog.Attr) slog.Handler         { return w }
func (w *queryWarnings) WithGroup(string) slog.Handler              { return w }

func (w *queryWarnings) Handle(_ context.Context, r slog.Record) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "pipeline" || a.Key == "warning" {
			w.text.WriteString(a.Value.String() + "\n")
		}
		return true
	})
	return nil
}

func TestTheLogWarnsOnceAboutAStoredPipelineAtStartup(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	h.apply("long", "SELECT deviceId, 1 / 2 AS n INTO o FROM devices")
	h.stop()
	var log queryWarnings
	h.startWith(func(o *actors.Options) { o.Logger = slog.New(&log) })
	for _, name := range []string{"a", "b"} { // each makes the node look at all pipelines again
		h.applyAndAwait(name, "SELECT n INTO o FROM devices TIMESTAMP BY t")
	}
	h.stop()
	got := strings.Split(log.text.String(), "\n") // the harness sets late
	if len(got) != 5 || got[0] != "long" || !strings.Contains(got[1], "a division of integers drops the remainder") ||
		got[2] != "long" || !strings.HasPrefix(got[3], "line 1, column 41: the setting late has no effect") {
		t.Errorf("the log has %q", got)
	}
}

func TestAStoredPipelineOverAClosedTopicDoesNotRun(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	d := pipelines.Definition{Name: "p", Query: "SELECT * INTO copy FROM [hub.settings]", Early: pipelines.DefaultEarly}
	if err := h.node.KeepPipelines(t.Context(), device.Audit{}, d); err != nil {
		t.Fatal(err)
	}
	h.eventually("the cause", func() bool {
		s, _, err := h.node.Pipeline(t.Context(), "p")
		return err == nil && s.State == "waiting" && strings.Contains(s.Cause, "holds internal state")
	})
	if cores := h.node.Statuses(); len(cores) != 2 {
		t.Errorf("cores beside those of the devices: %+v", cores)
	}
}
