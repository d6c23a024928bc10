package memory

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/hub/config"
)

func TestMemoryGuardStopsSourcesUntilThereIsRoom(t *testing.T) {
	var said bytes.Buffer
	g := newMemoryGuard(shareMemory(1<<30, config.Default()), slog.New(slog.NewTextHandler(&said, nil)), prometheus.NewRegistry())
	room := g.Shares.Live()
	used, left, collections := int64(0), int64(0), 0
	g.InUse = func() int64 { return used }
	g.collect = func() { collections++; used = left }
	now := time.Unix(1000, 0)
	look := func(after time.Duration, inUse, afterCollection int64, want bool) {
		t.Helper()
		now = now.Add(after)
		used, left = inUse, afterCollection
		g.look(now)
		if g.IsShort() != want {
			t.Fatalf("with %d of %d in use: short is %v", inUse, room, g.IsShort())
		}
	}
	look(0, room, room, false)
	look(CheckInterval, room+1, room+1, true)
	look(CheckInterval, room-1, room-1, true)
	if collections != 0 {
		t.Error("it collects at once")
	}
	// All wait, so nobody but the guard collects.
	look(2*time.Second, room+1, room+1, true)
	look(CheckInterval, room+1, 0, true)
	look(2*time.Second, room+1, room/2, false)
	if collections != 2 {
		t.Errorf("%d collections, want one a second", collections)
	}
	look(CheckInterval, room+1, room+1, true)
	if n := strings.Count(said.String(), "memory is low"); n != 1 || !strings.Contains(said.String(), "limits.total_memory") {
		t.Errorf("said %d times within a minute, want once with the remedy: %s", n, &said)
	}
}

func TestAShortageCountsInFullWhenChecksAreLate(t *testing.T) {
	g := newMemoryGuard(shareMemory(1<<30, config.Default()), slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	g.collect = func() {}
	for i, used := range []int64{0, 1 << 30, 1 << 30, 0, 0, 1 << 30, 0} {
		g.InUse = func() int64 { return used }
		g.look(time.Unix(int64(1000+3*i), 0))
	}
	if got := testutil.ToFloat64(g.time); got != 9 {
		t.Errorf("counted %v seconds, want 9", got)
	}
}
