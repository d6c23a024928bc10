package actors_test

import (
	"errors"
	"fmt"
	"runtime"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// forFleet calls f concurrently for that many devices.
func forFleet(t *testing.T, devices int, f func(device.Ref) error) {
	t.Helper()
	var g errgroup.Group
	g.SetLimit(200)
	for i := range devices {
		g.Go(func() error { return f(device.Ref{Device: fmt.Sprintf("device-%07d", i)}) })
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
}

func createFleet(t *testing.T, n *actors.Node, devices int) {
	t.Helper()
	forFleet(t, devices, func(ref device.Ref) error {
		_, err := n.PutIdentity(t.Context(), device.Change{Wanted: device.Identity{DeviceID: ref.Device, Auth: device.Auth{Type: device.AuthNone}}})
		return err
	})
}

func anyCredential(*device.Identity) error { return nil }

// liveHeap leaves out large objects, because the buffers of the log and the stores come and go.
func liveHeap() (bytes, objects int) {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	for _, class := range m.BySize {
		if n := int(class.Mallocs - class.Frees); class.Size <= 2048 {
			bytes, objects = bytes+n*int(class.Size), objects+n
		}
	}
	return bytes, objects
}

func TestAnIdleDeviceTakesLittleMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const devices = 3000 // all of which fit into the caches of the cores
	h := newHarness(t)
	h.start()
	createFleet(t, h.node, devices)
	h.stop() // releases the buffers of those changes
	h.start()
	defer h.stop()
	forFleet(t, devices, func(ref device.Ref) error { // fills the caches
		_, err := h.node.Twin(t.Context(), ref)
		return err
	})
	p := newPhone()
	p.closed = make(chan string, devices)
	bytesBefore, objectsBefore := liveHeap()
	for i := range devices {
		ref := device.Ref{Device: fmt.Sprintf("device-%07d", i)}
		if err := h.node.Attach(t.Context(), ref, deviceactor.Attachment{ID: newSession(h.node, 0), Client: checked{p, anyCredential}}); err != nil {
			t.Fatal(err)
		}
	}
	bytes, objects := liveHeap()
	bytes, objects = (bytes-bytesBefore)/devices, (objects-objectsBefore)/devices
	t.Logf("a device takes %d bytes in %d objects", bytes, objects)
	if bytes > 768 || objects > 3 { // includes the test's client, and the actors that are still running
		t.Error("want at most 768 bytes in 3 objects")
	}
}

// signIn connects a device that has subscribed to methods, and returns its session.
func signIn(t *testing.T, n *actors.Node, ref device.Ref, p *phone) (string, error) {
	id := newSession(n, 0)
	err := n.Attach(t.Context(), ref, deviceactor.Attachment{ID: id, Client: recorded{checked{p, anyCredential}, func(done func(int64, error)) {
		n.NotePresence(t.Context(), registry.Connection{Ref: ref, Session: id, Connected: true}, done)
	}}})
	if err == nil {
		n.Ready(ref, id, ingest.FeatureMethods, true)
	}
	return id, err
}

func TestAFullNodeRefusesFurtherDevices(t *testing.T) {
	for name, limit := range map[string]func(*actors.Options){
		"sessions": func(o *actors.Options) { o.DeviceLimit = func(int) int { return 1 } },
		"actors":   func(o *actors.Options) { o.MaxActors = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			h.startWith(limit)
			defer h.stop()
			createFleet(t, h.node, 2)
			first, second := device.Ref{Device: "device-0000000"}, device.Ref{Device: "device-0000001"}
			old, err := signIn(t, h.node, first, newPhone())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := signIn(t, h.node, second, newPhone()); !errors.Is(err, device.ErrDeviceLimit) || !errors.Is(err, device.ErrBusy) {
				t.Fatalf("the second device got %v", err)
			}
			if load := h.node.DeviceLoad(); load.Connected != 1 || load.LastRefusal.IsZero() {
				t.Errorf("load %+v, want one device and a refusal", load)
			}
			var renewed string
			h.eventually("a new connection of the first device", func() bool {
				renewed, err = signIn(t, h.node, first, newPhone())
				return err == nil
			})
			h.node.Detach(first, old)
			h.node.Detach(first, renewed)
			h.eventually("room for the second device", func() bool {
				_, err := signIn(t, h.node, second, newPhone())
				return err == nil
			})
		})
	}
}

func TestSessionsSurviveTheMoveOfTheirPartitionsWithoutAnyRecords(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const devices = 1200 // more than one batch for each partition
	s := hubtest.NewCluster(t, "a", "b")
	a := s.Nodes["a"]
	createFleet(t, a, devices)
	records := func() (sum int64) {
		offsets, err := s.Log.Offsets(t.Context(), eventlog.NamesOf("hub").DeviceLog)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range offsets {
			sum += o.High
		}
		return sum
	}
	want := records() + 2*devices // each device connects and fetches its commands
	forFleet(t, devices, func(ref device.Ref) error {
		id, err := signIn(t, a, ref, newPhone())
		a.Ready(ref, id, ingest.FeatureCommands, true)
		return err
	})
	hubtest.Eventually(t, "the records of the sign-ins", func() bool { return records() >= want })
	s.Stop("b")
	s.Settle()
	for i := range devices {
		hubtest.Eventually(t, "an actor for each session", func() bool {
			yes, _ := a.Callable(t.Context(), device.Ref{Device: fmt.Sprintf("device-%07d", i)}, "")
			return yes
		})
	}
	if more := records() - want; more > devices/10 {
		t.Errorf("the move added %d records to the device log", more)
	}
}
