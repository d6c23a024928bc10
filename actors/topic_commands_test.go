package actors_test

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// plug is a session that takes method calls on MQTT topics.
type plug struct {
	*phone
	requests chan ingest.TopicRequest
}

func (p plug) Request(r ingest.TopicRequest) bool {
	p.requests <- r
	return true
}

func TestTopicsReachADeviceOnAnotherNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s, ref := hubtest.NewCluster(t, "a", "b"), device.Ref{Device: "d"}
	owner, gateway := "a", s.Nodes["b"]
	if gateway.Owns(gateway.PartitionOf(ref.Device)) {
		owner, gateway = "b", s.Nodes["a"]
	}
	s.Put(gateway, ref.Device)
	p, session := plug{newPhone(), make(chan ingest.TopicRequest, 8)}, newSession(gateway, 0)
	if err := gateway.Attach(t.Context(), ref, deviceactor.Attachment{ID: session, Client: checked{p, anyCredential}}); err != nil {
		t.Fatal(err)
	}
	gateway.Presence(t.Context(), registry.Connection{Ref: ref, Session: session, Connected: true})
	send := func(topic string) {
		t.Helper()
		if _, err := gateway.SendCommand(t.Context(), device.NewCommand{DeviceID: ref.Device, Topic: topic}); err != nil {
			t.Fatal(err)
		}
	}
	receive := func(topic string) {
		t.Helper()
		c := await(t, p.commands, "the command on "+topic)
		done := make(chan error, 1)
		gateway.SettleDelivery(ref, session, c.Lock, device.OutcomeComplete, device.Audit{}, func(err error) { done <- err })
		if err := await(t, done, "the end of the delivery"); err != nil || c.Topic != topic {
			t.Fatalf("received a command on %q, want %q: %v", c.Topic, topic, err)
		}
	}
	send("")
	send("other")
	send("cmnd/1")
	filters, _ := mqtttopic.Set("").With(mqtttopic.Subscription{Filter: "cmnd/#"})
	gateway.SetFilters(ref, session, filters)
	receive("cmnd/1")

	// Calls with one response topic take turns, and a call with another response topic passes them.
	call := func(responseTopic string) <-chan outcome {
		done := make(chan outcome, 1)
		go func() {
			r, err := gateway.InvokeMethod(t.Context(), ref, device.MethodCall{Topic: "cmnd/x", ResponseTopic: responseTopic, ResponseTimeout: time.Minute})
			done <- outcome{r, err}
		}()
		return done
	}
	answer := func(r ingest.TopicRequest, responseTopic string, call <-chan outcome) {
		t.Helper()
		gateway.MethodResponse(ref, r.RID, 200, []byte(r.RID+"!"))
		if got := await(t, call, "the result"); r.ResponseTopic != responseTopic || got.err != nil || string(got.Payload) != `"`+r.RID+`!"` {
			t.Fatalf("the request %+v ended with %s, %v", r, got.Payload, got.err)
		}
	}
	first := call("r")
	request := await(t, p.requests, "the first request")
	second, third := call("r"), call("r2")
	answer(await(t, p.requests, "the third request"), "r2", third)
	if len(p.requests) > 0 {
		t.Error("two requests wait for one response topic")
	}
	answer(request, "r", first)
	answer(await(t, p.requests, "the second request"), "r", second)

	// The next owner of the partition learns the filters.
	s.Stop(owner)
	s.Settle()
	send("cmnd/2")
	receive("cmnd/2")
	queue, err := gateway.QueuedCommands(t.Context(), ref)
	if err != nil || len(queue) != 2 || queue[0].Deliveries+queue[1].Deliveries != 0 || queue[0].Waits != "" || queue[1].Waits == "" {
		t.Errorf("the queue is %+v, %v", queue, err)
	}
}

func TestAReplacedConnectionLocksNoTopicMessage(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s, ref := hubtest.NewCluster(t, "a"), device.Ref{Device: "d"}
	n := s.Nodes["a"]
	s.Put(n, ref.Device)
	hubtest.Eventually(t, "the end of the upgrade", func() bool { return n.TopicsReady() == nil })
	filters, _ := mqtttopic.Set("").With(mqtttopic.Subscription{Filter: "cmnd"})
	connect := func() (*phone, string) {
		p, session := newPhone(), newSession(n, 0)
		if err := n.Attach(t.Context(), ref, deviceactor.Attachment{ID: session, Client: checked{p, anyCredential}}); err != nil {
			t.Fatal(err)
		}
		n.Presence(t.Context(), registry.Connection{Ref: ref, Session: session, Connected: true})
		n.SetFilters(ref, session, filters)
		return p, session
	}
	for range 30 {
		if _, err := n.SendCommand(t.Context(), device.NewCommand{DeviceID: ref.Device, Topic: "cmnd"}); err != nil {
			t.Fatal(err)
		}
		connect() // replaced while its topics are being matched
		p, session := connect()
		c := await(t, p.commands, "the command")
		done := make(chan error, 1)
		n.SettleDelivery(ref, session, c.Lock, device.OutcomeComplete, device.Audit{}, func(err error) { done <- err })
		if err := await(t, done, "the end of the delivery"); err != nil {
			t.Fatal(err)
		}
		n.Detach(ref, session)
	}
}
