package amqp

import (
	"context"
	"errors"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
)

// fakeServices admits each token for the address that it holds, and takes commands.
type fakeServices struct {
	commands chan device.NewCommand
	files    chan *device.FileDelivery // that wait; settled ones come to settled
	settled  chan settled
	revoked  *atomic.Bool
	waits    chan struct{} // gets a token when a service waits for files, which looks again then
}

func (f fakeServices) Admit(token string, audience []string, _ netip.AddrPort) (Service, error) {
	if token == "bad" || slices.Contains(audience, managementAddress) && token != audience[0] {
		return nil, ingest.ErrUnauthorized
	}
	return fakeService{f, strings.Split(token, "/")}, nil
}

// AdmitKey admits the policy "service" with the key "key", for all addresses.
func (f fakeServices) AdmitKey(policy, key string, _ netip.AddrPort) (Service, error) {
	if policy != "service" || key != "key" {
		return nil, ingest.ErrUnauthorized
	}
	return fakeService{fakeServices: f}, nil
}

type fakeService struct {
	fakeServices
	within []string
}

func (s fakeService) Expires() time.Time { return time.Now().Add(time.Hour) }

func (s fakeService) Revoked() bool { return s.revoked != nil && s.revoked.Load() }

func (s fakeService) Covers(address []string) bool {
	return len(address) >= len(s.within) && slices.Equal(address[:len(s.within)], s.within)
}

func (s fakeService) SendCommand(_ context.Context, c device.NewCommand) error {
	s.commands <- c
	return nil
}

func (fakeService) Feedback(context.Context) (*device.FeedbackBatch, error) { return nil, nil }

func (fakeService) AwaitFeedback(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func (s fakeService) AwaitFile(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case s.waits <- struct{}{}:
		return nil
	}
}

func (fakeService) SettleFeedback(context.Context, string, device.Outcome) error { return nil }

func (s fakeService) File(context.Context) (*device.FileDelivery, error) {
	select {
	case f := <-s.files:
		return f, nil
	default:
		return nil, nil
	}
}

func (s fakeService) SettleFile(_ context.Context, lock string, o device.Outcome) error {
	s.settled <- settled{lock, o}
	return nil
}

// A service hears of files, and says whether it is done with each.
func TestServicesAreToldOfFiles(t *testing.T) {
	services := fakeServices{files: make(chan *device.FileDelivery, 2), settled: make(chan settled, 2), waits: make(chan struct{})}
	r := newServicesRig(t, nil, services)
	if got := r.signIn(r.session(), "messages", "hub/messages"); got[0] != 200 {
		t.Fatalf("a token for messages: %d", got[0])
	}
	for _, lock := range []string{"l1", "l2"} {
		services.files <- &device.FileDelivery{Lock: lock, FileNotice: device.FileNotice{DeviceID: "d1", BlobName: "d1/a.txt", Size: 7}}
	}
	in, err := r.session().NewReceiver(r.ctx, "/messages/serviceBound/filenotifications", nil)
	r.must(err)
	for _, want := range []settled{{"l1", device.OutcomeComplete}, {"l2", device.OutcomeAbandon}} {
		m, err := in.Receive(r.ctx, nil)
		r.must(err)
		var n device.FileNotice
		if err := n.UnmarshalBinary(m.GetData()); err != nil || n.BlobName != "d1/a.txt" || n.Size != 7 || *m.Properties.ContentType != filesType {
			t.Errorf("%s of %s, %v", m.GetData(), *m.Properties.ContentType, err)
		}
		if len(m.DeliveryTag) != 16 || string(m.Properties.UserID) != "hub" {
			t.Errorf("the SDK for .NET takes no notice with tag %x from %q", m.DeliveryTag, m.Properties.UserID)
		}
		if want.Outcome == device.OutcomeComplete {
			r.must(in.AcceptMessage(r.ctx, m))
		} else {
			r.must(in.ReleaseMessage(r.ctx, m))
		}
		if got := next(t, services.settled); got != want {
			t.Errorf("settled %+v, want %+v", got, want)
		}
	}
	// A link that has found nothing waits until it is told, and looks again.
	next(t, services.waits)
	services.files <- &device.FileDelivery{Lock: "l3", FileNotice: device.FileNotice{DeviceID: "d1", BlobName: "d1/b.txt"}}
	go func() {
		select {
		case <-services.waits:
		case <-r.ctx.Done():
		}
	}()
	m, err := in.Receive(r.ctx, nil)
	r.must(err)
	r.must(in.AcceptMessage(r.ctx, m))
	if got, want := next(t, services.settled), (settled{"l3", device.OutcomeComplete}); got != want {
		t.Errorf("settled %+v, want %+v", got, want)
	}
}

// A token opens the links of its audience, and no others.
func TestATokenOfAServiceIsForItsAudience(t *testing.T) {
	services := fakeServices{commands: make(chan device.NewCommand, 1)}
	r := newServicesRig(t, nil, services)
	s := r.session()
	refused := func(address string) {
		t.Helper()
		_, err := s.NewSender(r.ctx, address, nil)
		var e *amqp.Error
		if !errors.As(err, &e) || e.Condition != amqp.ErrCondUnauthorizedAccess {
			t.Errorf("%s: %v", address, err)
		}
	}
	refused("messages/devicebound")
	if got := r.signIn(r.session(), "bad", "hub/messages/devicebound"); got[0] != 401 {
		t.Errorf("a wrong token: %d", got[0])
	}
	if got := r.signIn(r.session(), "hub/ConsumerGroups", "sb://hub/hub/ConsumerGroups/g/Partitions/0"); got[0] != 200 {
		t.Fatalf("a token for events: %d", got[0])
	}
	refused("messages/devicebound")
	if got := r.signIn(r.session(), "messages/devicebound", "hub/messages/devicebound"); got[0] != 200 {
		t.Fatalf("a token for commands: %d", got[0])
	}
	out, err := s.NewSender(r.ctx, "messages/devicebound", nil)
	r.must(err)
	to := "/devices/d1/messages/devicebound"
	r.must(out.Send(r.ctx, &amqp.Message{Properties: &amqp.MessageProperties{To: &to}, Data: [][]byte{[]byte("x")}}, nil))
	if c := next(t, services.commands); c.DeviceID != "d1" || string(c.Body) != "x" {
		t.Errorf("%+v", c)
	}
}

// A notice waits for a receiver that does not read: given back, it would soon have been delivered too often.
func TestNoticesWaitForAReceiverThatDoesNotRead(t *testing.T) {
	const count = 3 // of which two fill what may be queued
	services := fakeServices{files: make(chan *device.FileDelivery, count), settled: make(chan settled, count), waits: make(chan struct{})}
	for range count {
		services.files <- &device.FileDelivery{Lock: "l", FileNotice: device.FileNotice{DeviceID: "d1", BlobName: strings.Repeat("x", 40_000)}}
	}
	f := openFrames(t, services, "messages", "hub/messages")
	handle := uint32(2)
	f.send(&codec.Attach{Name: "files", Handle: handle, Receiver: true, Source: &codec.Source{Address: "/" + filesAddress}, Target: &codec.Target{}})
	await[*codec.Attach](f)
	f.send(&codec.Flow{Handle: &handle, IncomingWindow: 1000, OutgoingWindow: 1000, LinkCredit: 10})
	for began := time.Now(); len(services.files) > 0; runtime.Gosched() {
		if time.Since(began) > patience {
			t.Fatalf("%d notices were not taken", len(services.files))
		}
	}
	for got := 0; got < count; {
		if !await[*codec.Transfer](f).More {
			got++
		}
	}
	if len(services.settled) > 0 {
		t.Errorf("settled without an answer: %+v", <-services.settled)
	}
}

func TestARevokedServiceLosesItsLinks(t *testing.T) {
	services := fakeServices{revoked: new(atomic.Bool)}
	r := newServicesRig(t, nil, services)
	r.signIn(r.session(), "messages", "hub/messages")
	in, err := r.session().NewReceiver(r.ctx, feedbackAddress, nil)
	r.must(err)
	services.revoked.Store(true)
	var e *amqp.Error
	if _, err := in.Receive(r.ctx, nil); !errors.As(err, &e) || e.Condition != amqp.ErrCondUnauthorizedAccess {
		t.Errorf("%v", err)
	}
}
