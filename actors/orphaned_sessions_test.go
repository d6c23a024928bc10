package actors_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// A process that dies can't say that its connections ended. Its devices have as
// long to come back as they might have been silent.
func TestDevicesThatStayAwayAfterACrashAreDisconnected(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newHarness(t)
	var ahead atomic.Int64
	clocked := func(o *actors.Options) {
		o.Clock = func() (at, stamp time.Time) {
			at = time.Now().Add(time.Duration(ahead.Load()))
			return at, at
		}
	}
	h.startWith(clocked)
	gone, old, back := device.Ref{Device: "gone"}, device.Ref{Device: "old"}, device.Ref{Device: "back"}
	module := device.Ref{Device: "back", Module: "m"}
	for _, ref := range []device.Ref{gone, old, back, module} {
		wanted := device.Identity{DeviceID: ref.Device, ModuleID: ref.Module, Auth: device.Auth{Primary: []byte("p"), Secondary: []byte("s")}}
		if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: wanted}); err != nil {
			t.Fatal(err)
		}
	}
	connect := func(ref device.Ref, session string) {
		h.node.Presence(t.Context(), registry.Connection{Ref: ref, Session: session, Connected: true})
	}
	connected := func(ref device.Ref) bool {
		doc, err := h.node.Twin(t.Context(), ref)
		return err == nil && doc.Presence.Connected
	}
	for _, ref := range []device.Ref{gone, back, module} {
		connect(ref, newSession(h.node, 90*time.Second))
	}
	connect(old, "00112233445566aa-7") // as of versions whose sessions tell nothing
	for _, ref := range []device.Ref{gone, old, back, module} {
		h.eventually("connection of "+ref.String(), func() bool { return connected(ref) })
	}
	h.stop()
	h.startWith(clocked)
	defer h.stop()
	h.running()
	connect(back, newSession(h.node, time.Second))

	// The clock races to just after a timeout, and then leaves the node time to act before the next.
	later := func(what string, until time.Duration, refs ...device.Ref) {
		h.eventually(what, func() bool {
			step := 2 * time.Second
			if ahead.Load() >= int64(until) {
				step = 50 * time.Millisecond
			}
			ahead.Add(int64(step))
			return !slices.ContainsFunc(refs, connected)
		})
	}
	later("the end of two connections", 120*time.Second, gone, module)
	if !connected(old) {
		t.Error("a device whose keep-alive is not known got no more time than the others")
	}
	later("the end of an old connection", 500*time.Second, old)
	if !connected(back) {
		t.Error("a device that came back was disconnected")
	}
	if s, err := h.node.Statistics(t.Context()); err != nil || s.Connected != 1 {
		t.Errorf("%d devices count as connected (%v), want 1", s.Connected, err)
	}
	ended := map[string]int{}
	h.eventually("three events", func() bool {
		clear(ended)
		for p := range int32(2) {
			offsets, err := h.log.Offsets(t.Context(), "hub.events")
			if err != nil {
				t.Fatal(err)
			}
			if err := h.log.ReadRange(t.Context(), "hub.events", p, offsets[p].Start, offsets[p].Stable, func(r *eventlog.Record) error {
				for _, header := range r.Headers {
					if header.Key == "opType" && strings.HasSuffix(string(header.Value), "Disconnected") {
						ended[string(r.Key)]++
					}
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		return len(ended) == 3
	})
	if ended["gone"] != 1 || ended["old"] != 1 || ended["back"] != 1 {
		t.Errorf("events that tell of an end: %v, want one each: of two devices and a module", ended)
	}
}
