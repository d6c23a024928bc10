package amqp

import (
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

func TestACommandHasWhatTheSDKForDotNetReads(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	in, err := s.NewReceiver(r.ctx, "amqps://hub:5671/devices/d1/messages/deviceBound", nil)
	r.must(err)
	l := r.link()
	next(t, l.ready)
	at := time.UnixMilli(1_700_000_000_123)
	if !l.session.Command(ingest.Command{Lock: "a", Bag: "%24.ctime=2023-11-14&%24.schema=s", Sequence: 7, Enqueued: at, Deliveries: 2}) {
		t.Fatal("not sent")
	}
	m, err := in.Receive(r.ctx, nil)
	r.must(err)
	if len(m.DeliveryTag) != 16 {
		t.Errorf("tag %x makes no lock token", m.DeliveryTag)
	}
	enqueued, _ := m.Annotations["iothub-enqueuedtime"].(time.Time)
	if !enqueued.Equal(at) || m.Annotations["x-opt-sequence-number"] != uint64(7) || m.Annotations["iothub-deliverycount"] != uint8(2) {
		t.Errorf("%#v", m.Annotations)
	}
	if p := m.ApplicationProperties; p["iothub-creation-time-utc"] != "2023-11-14" || p["iothub-message-schema"] != "s" {
		t.Errorf("%v", p)
	}
}

// Left under its lock, a command that can't leave at once would come a minute later.
func TestACommandWaitsForItsLinkOrIsGivenBack(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	in, err := s.NewReceiver(r.ctx, "/devices/d1/messages/devicebound", &amqp.ReceiverOptions{Credit: -1})
	r.must(err)
	l := r.link()
	for _, lock := range []string{"a", "b"} {
		if !l.session.Command(ingest.Command{Lock: lock}) {
			t.Fatal("not taken")
		}
	}
	r.must(in.IssueCredit(1))
	m, err := in.Receive(r.ctx, nil)
	r.must(err)
	r.must(in.AcceptMessage(r.ctx, m))
	r.must(in.Close(r.ctx))
	for _, want := range []settled{{"a", device.OutcomeComplete}, {"b", device.OutcomeAbandon}} {
		if got := next(t, l.settled); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
	}
}
