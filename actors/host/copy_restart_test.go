package host

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// The state "waiting" means that a core is broken, and makes the last node of a cluster not ready.
func TestAnOutdatedCopyIsNotAFailure(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var h *Host
	terms := 0
	g := NewGroup(GroupOptions{
		Logger: slog.New(slog.DiscardHandler),
		// Each change of the status reads the clock while the previous status is still set.
		Clock: func() (at, stamp time.Time) {
			if h != nil && h.Status().State != "starting" {
				t.Errorf("the status is %+v", h.Status())
			}
			return at, stamp
		},
		NewTerm: func(context.Context, *eventlog.Log, string, eventlog.TermOptions) (Producer, error) {
			if terms++; terms == 2 {
				cancel()
			}
			return nil, errPlans
		},
	})
	defer g.Close()
	h = New(g, Options{Name: "core", Kind: KindDevices})
	if h.serve(ctx, nil, nil); terms != 2 {
		t.Errorf("%d terms began, want 2", terms)
	}
}
