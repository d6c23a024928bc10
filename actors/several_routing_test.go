package actors_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// A change of routes holds for the devices of all nodes once it is made, and any node tells
// what has become of their messages.
func TestRoutesHoldForDevicesOfAllNodes(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a := harnessAt(s.T, s.Nodes["a"])
	var err error
	if a.log, err = eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.Addr}}); err != nil {
		t.Fatal(err)
	}
	defer a.log.Close()
	if err := a.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "narrow", Partitions: 4, MaxMessageBytes: 10}); err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		s.Put(a.node, fmt.Sprintf("d%d", i))
	}
	route := func(node string) {
		t.Helper()
		if err := s.Nodes[node].ChangeRouting(t.Context(), "put", "routes/x", device.Audit{}, func(r *devices.Routing) error {
			r.Routes = []devices.Route{{Name: "all", Source: devices.SourceTelemetry, Endpoints: []string{"topic:narrow"}}}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	send := func() {
		rows := make([]map[string]any, 20)
		for i := range rows {
			rows[i] = map[string]any{"deviceId": fmt.Sprintf("d%d", i)}
		}
		a.produce("hub.device-log", rows...)
	}
	has := func(what string, suspended []string) {
		t.Helper()
		for name, n := range s.Nodes {
			a.eventually(what+" at "+name, func() bool {
				st, err := n.RoutingStatus(t.Context())
				return err == nil && slices.Equal(slices.Sorted(maps.Keys(st.Suspended)), suspended) && st.Figures.Unmatched+st.Figures.Fallback == 0
			})
		}
	}
	route("a")
	send() // all of them go by the route already
	has("the topic that refuses", []string{"topic:narrow"})
	// A core that reported its refusal after the next change would suspend the endpoint again.
	a.eventually("the refusals of all cores", func() bool {
		st, err := a.node.RoutingStatus(t.Context())
		return err == nil && st.Figures.Suspended == 20
	})
	if err := a.log.DeleteTopics(t.Context(), "narrow"); err != nil {
		t.Fatal(err)
	}
	route("b") // which makes the topic, and has all nodes try it again
	has("no trouble", nil)
	send()
	a.rows("narrow", 20)
	for name, n := range s.Nodes {
		if all := n.Answering(t.Context()); slices.Contains(all, false) {
			t.Errorf("at %s partitions do not answer: %v", name, all)
		}
	}
}

func TestAnyNodeReadsTheFeedbackOfAllDevices(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a, b := s.Nodes["a"], s.Nodes["b"]
	want := map[string]bool{}
	for i := range 12 {
		ref := device.Ref{Device: fmt.Sprintf("d%d", i)}
		s.Put(a, ref.Device)
		if _, err := a.SendCommand(t.Context(), device.NewCommand{DeviceID: ref.Device, MessageID: "m-" + ref.Device, Ack: device.AckFull}); err != nil {
			t.Fatal(err)
		}
		if _, err := b.PurgeCommands(t.Context(), ref, device.Audit{}); err != nil {
			t.Fatal(err)
		}
		want["m-"+ref.Device] = true
	}
	for len(want) > 0 {
		batch, err := b.ReceiveFeedback(t.Context(), device.Audit{})
		if err != nil || batch == nil {
			t.Fatalf("%+v, %v; still to come: %v", batch, err, want)
		}
		for _, f := range batch.Records {
			delete(want, f.MessageID)
		}
		if err := a.SettleFeedback(t.Context(), batch.Lock, device.OutcomeComplete, device.Audit{}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnyNodeIsToldOfFeedbackAndFiles(t *testing.T) {
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	a, b := s.Nodes["a"], s.Nodes["b"]
	// told waits at a node for what is caused meanwhile, until it has got it.
	told := func(await func(context.Context) error, cause func(), got func() (bool, error)) {
		t.Helper()
		ended := make(chan error, 1)
		wait := func() { ended <- await(t.Context()) }
		go wait()
		cause()
		for {
			if err := <-ended; err != nil {
				t.Fatal(err)
			}
			if ok, err := got(); err != nil {
				t.Fatal(err)
			} else if ok {
				return
			}
			go wait()
		}
	}
	for i := range 6 {
		ref := device.Ref{Device: fmt.Sprintf("d%d", i)}
		s.Put(a, ref.Device)
		told(b.AwaitFeedback, func() {
			if _, err := a.SendCommand(t.Context(), device.NewCommand{DeviceID: ref.Device, MessageID: "m", Ack: device.AckFull}); err != nil {
				t.Fatal(err)
			}
			if _, err := a.PurgeCommands(t.Context(), ref, device.Audit{}); err != nil {
				t.Fatal(err)
			}
		}, func() (bool, error) {
			batch, err := b.ReceiveFeedback(t.Context(), device.Audit{})
			if err != nil || batch == nil {
				return false, err
			}
			return true, b.SettleFeedback(t.Context(), batch.Lock, device.OutcomeComplete, device.Audit{})
		})
		told(a.AwaitFile, func() {
			if err := b.NotifyFile(t.Context(), device.FileNotice{DeviceID: ref.Device, BlobName: "x"}, time.Hour, device.Audit{}); err != nil {
				t.Fatal(err)
			}
		}, func() (bool, error) {
			f, err := a.ReceiveFile(t.Context(), device.Audit{})
			if err != nil || f == nil {
				return false, err
			}
			return true, a.SettleFile(t.Context(), f.Lock, device.OutcomeComplete, device.Audit{})
		})
	}
}
