package amqp

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
)

// poller is a receiver that gives credit only together with a drain, as JMS does without prefetch.
type poller struct {
	*frames
	handle uint32
	count  uint32 // the link's delivery count
	settle bool   // accept each message when it arrives
}

func (f *frames) poller(address string) *poller {
	f.t.Helper()
	p := &poller{frames: f, handle: 2}
	f.send(&codec.Attach{Name: "poll", Handle: p.handle, Receiver: true, Source: &codec.Source{Address: address}, Target: &codec.Target{}})
	await[*codec.Attach](f)
	return p
}

// poll drains some credit, and returns the number of messages that arrive before the drain ends.
func (p *poller) poll(credit uint32) (messages int) {
	p.t.Helper()
	p.send(&codec.Flow{Handle: &p.handle, IncomingWindow: 1000, OutgoingWindow: 1000, DeliveryCount: p.count, LinkCredit: credit, Drain: true})
	for {
		switch b := await[codec.Body](p.frames).(type) {
		case *codec.Transfer:
			messages++
			if p.settle {
				p.send(&codec.Disposition{Receiver: true, First: *b.DeliveryID, Last: *b.DeliveryID, Settled: true, State: accepted})
			}
		case *codec.Flow:
			if p.count += credit; !b.Drain || b.LinkCredit != 0 || b.DeliveryCount != p.count {
				p.t.Fatalf("the drain ended with %+v, want the delivery count %d and no credit", b, p.count)
			}
			return messages
		}
	}
}

// wantPolls polls with the same credit once for each of the expected numbers of messages.
func (p *poller) wantPolls(credit uint32, want ...int) {
	p.t.Helper()
	var got []int
	for range want {
		got = append(got, p.poll(credit))
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("drains of %d delivered %v messages, want %v", credit, got, want)
	}
}

// soleEvents is fakeEvents on a hub without other nodes.
type soleEvents struct{ fakeEvents }

func (soleEvents) ShowReaders(context.Context, []ingest.EventReader) []ingest.EventReader { return nil }

func TestADrainDeliversTheWaitingEvents(t *testing.T) {
	f := openFramesTo(t, Options{Services: fakeServices{}, Events: soleEvents{}}, "hub", "sb://hub/hub")
	f.poller("hub/ConsumerGroups/g/Partitions/0").wantPolls(4, 4, 4, 2, 0)
}

func TestADrainDeliversTheWaitingNotices(t *testing.T) {
	services := fakeServices{files: make(chan *device.FileDelivery, 3), settled: make(chan settled, 4)}
	add := func() {
		services.files <- &device.FileDelivery{Lock: "l", FileNotice: device.FileNotice{DeviceID: "d1", BlobName: "d1/a"}}
	}
	add()
	add()
	add()
	p := openFrames(t, services, "messages", "hub/messages").poller(filesAddress)
	p.wantPolls(2, 2, 1, 0)
	add() // the link is not told of this notice, so the drain must look for it
	p.wantPolls(2, 1, 0)
	openFrames(t, services, "messages", "hub/messages").poller(feedbackAddress).wantPolls(2, 0)
}

// The test runs in simulated time, because a drain waits only a second for each settlement.
func TestADrainDeliversTheWaitingCommands(t *testing.T) { synctest.Test(t, testDrainOfCommands) }

func testDrainOfCommands(t *testing.T) {
	// Like the hub, the queue delivers its next command only after the previous one is settled.
	var l *fakeLink
	sent := 0
	queued := func(context.Context, device.Ref) (int, error) {
		settled := len(l.settled)
		if sent == settled && sent < 3 {
			sent++
			l.session.Command(ingest.Command{Lock: "l"})
		}
		return 3 - settled, nil
	}
	f := openFramesTo(t, Options{Queued: queued}, "good", "hub/devices/d1")
	p := f.poller("devices/d1/messages/devicebound")
	p.settle = true
	l = next(t, f.hub.links)
	p.wantPolls(5, 3)
	for next(t, l.ready) { // the link has no credit now, so the hub must be told to lock no more commands
	}
}

func TestAReaderGetsNoEventFromBeforeAFutureStartTime(t *testing.T) {
	r := newServerRig(t, Options{Services: fakeServices{}, Events: soleEvents{}})
	r.must(r.connect(&amqp.ConnOptions{SASLType: amqp.SASLTypePlain("service", "key")}))
	in, err := r.read("x-opt-enqueued-time > '17000'", -1) // event n is enqueued at second n; the search returns 15
	r.must(err)
	m, err := in.Receive(r.ctx, nil)
	r.must(err)
	if got := m.Annotations["x-opt-offset"]; got != "18" {
		t.Errorf("the first event has offset %v, want 18", got)
	}
}

func TestLinksMayAskForTheSettleModeSecond(t *testing.T) {
	r := newRig(t, nil)
	s := r.session()
	r.signIn(s, "good", "hub/devices/d1")
	in, err := s.NewReceiver(r.ctx, "devices/d1/messages/devicebound", &amqp.ReceiverOptions{SettlementMode: amqp.ReceiverSettleModeSecond.Ptr()})
	r.must(err)
	l := r.link()
	l.session.Command(ingest.Command{Lock: "a"})
	m, err := in.Receive(r.ctx, nil)
	r.must(err)
	r.must(in.AcceptMessage(r.ctx, m))
	if got, want := next(t, l.settled), (settled{"a", device.OutcomeComplete}); got != want {
		t.Errorf("settled %+v, want %+v", got, want)
	}
}
