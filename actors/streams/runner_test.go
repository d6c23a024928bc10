package streams

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
)

// A core that began after Stop has waited for all cores would write on while
// its stores are closed.
func TestANodeThatStopsBeginsNoCore(t *testing.T) {
	g := &host.Group{GroupOptions: host.GroupOptions{Logger: slog.New(slog.DiscardHandler), Clock: func() (at, stamp time.Time) { return at, stamp }}}
	run := New(t.Context(), catalog.New(catalog.Env{Group: g, Schemas: schemastore.New(t.Context(), schemastore.Options{})}, nil), Options{})
	run.Close()
	if err := run.begin(&source{topic: "t"}, []*host.Host{host.New(g, host.Options{})}); !errors.Is(err, device.ErrUnavailable) {
		t.Errorf("begun after the stop: %v", err)
	}
	if len(run.sources) > 0 || len(g.All()) > 0 {
		t.Errorf("%d sources, %d cores", len(run.sources), len(g.All()))
	}
}
