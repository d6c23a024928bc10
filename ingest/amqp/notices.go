package amqp

import (
	"context"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/internal/pause"
)

// Addresses and types of what waits for services until one of them has settled it.
const (
	feedbackAddress = "messages/servicebound/feedback"
	feedbackType    = "application/vnd.microsoft.iothub.feedback.json"
	filesAddress    = "messages/servicebound/filenotifications"
	filesType       = "application/vnd.microsoft.iothub.filenotification.json"
	noticeRetry     = time.Second // when the hub can't say whether there are any
)

// notice is one of them, under a lock.
type notice struct {
	body     []byte
	kind     codec.Symbol // of the body
	enqueued time.Time
	settle   func(context.Context, device.Outcome) error
}

// noticeSource is how the notices of a kind are got.
type noticeSource struct {
	next  func(context.Context, Service) (*notice, error) // nil when none waits
	await func(context.Context, Service) error            // until there may be one
}

// noticesAt has the sources by their addresses.
var noticesAt = map[string]noticeSource{
	feedbackAddress: {nextFeedback, func(ctx context.Context, back Service) error { return back.AwaitFeedback(ctx) }},
	filesAddress:    {nextFile, func(ctx context.Context, back Service) error { return back.AwaitFile(ctx) }},
}

func nextFeedback(ctx context.Context, back Service) (*notice, error) {
	b, err := back.Feedback(ctx)
	if err != nil || b == nil {
		return nil, err
	}
	settle := func(ctx context.Context, o device.Outcome) error { return back.SettleFeedback(ctx, b.Lock, o) }
	return &notice{device.AppendFeedback(nil, b.Records), feedbackType, b.Enqueued, settle}, nil
}

func nextFile(ctx context.Context, back Service) (*notice, error) {
	f, err := back.File(ctx)
	if err != nil || f == nil {
		return nil, err
	}
	body, err := f.AppendBinary(nil)
	if err != nil {
		return nil, err
	}
	settle := func(ctx context.Context, o device.Outcome) error { return back.SettleFile(ctx, f.Lock, o) }
	return &notice{body, filesType, f.Enqueued, settle}, nil
}

// message is the notice from the hub of that name, without which the SDK for .NET takes no feedback.
func (n *notice) message(hub string) []byte {
	m := codec.Message{Data: [][]byte{n.body}}
	m.Properties.ContentType, m.Properties.ContentEncoding = n.kind, "utf-8"
	m.Properties.UserID = []byte(hub)
	m.Properties.Creation = codec.TimestampOf(n.enqueued)
	m.Annotations = codec.Map{{Key: codec.Symbol("iothub-enqueuedtime"), Value: codec.TimestampOf(n.enqueued)}}
	return m.Append(nil)
}

// giveNotices accepts a link that receives notices.
func (s *serviceSession) giveNotices(ctx context.Context, l *peer.Link, from noticeSource, closed func()) {
	out, drains := newSender(l), make(chan signal)
	drain := func(ctx context.Context) {
		empty := newSignal()
		select {
		case drains <- empty:
		case <-ctx.Done():
		}
		select {
		case <-empty:
		case <-ctx.Done():
		}
	}
	if !l.Give(peer.Outbound{Closed: closed, Ready: out.wake, Drain: drain}) {
		closed()
		return
	}
	go s.sendNotices(ctx, out, from, drains)
}

// sendNotices sends the waiting notices as soon as there is credit for them. When it receives a
// signal from drains, it looks for notices again, and raises the signal once it finds none.
func (s *serviceSession) sendNotices(ctx context.Context, out *sender, from noticeSource, drains <-chan signal) {
	address := path(addressOf(out.link.Attach))
	var empty signal // of the drain in progress, or nil
	for {
		out.link.Wake()
		select {
		case <-ctx.Done():
			return
		case <-out.ready:
		}
		if out.link.Credit() == 0 { // the signal was of an earlier time
			continue
		}
		back := s.service(address)
		if back == nil {
			return
		}
		n, err := from.next(ctx, back)
		if n != nil {
			n.give(ctx, out, s.n.s.name)
			continue
		}
		empty.raise()
		empty = waitOrDrain(ctx, drains, func(ctx context.Context) {
			if err != nil {
				pause.For(ctx, noticeRetry)
				return
			}
			_ = from.await(ctx, back) // fails only when ctx ends
		})
	}
}

// waitOrDrain calls wait, and interrupts it when a drain begins. It returns the signal of that
// drain, or nil if wait has returned by itself.
func waitOrDrain(ctx context.Context, drains <-chan signal, wait func(context.Context)) (drain signal) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		wait(ctx)
	}()
	select {
	case drain = <-drains:
		cancel()
		<-done
	case <-done:
	}
	return drain
}

// give sends the notice. It waits with it while the receiver does not read: each notice that is given
// back counts as a delivery, of which it has a few.
func (n *notice) give(ctx context.Context, out *sender, hub string) {
	settle := func(o device.Outcome) {
		ctx, cancel := context.WithTimeout(context.Background(), serviceTime)
		defer cancel()
		_ = n.settle(ctx, o) // what isn't settled comes again when its lock ends
	}
	if !out.send(ctx, peer.Message{Payload: n.message(hub), Done: func(st codec.State) { go settle(outcome(st)) }}) {
		settle(device.OutcomeAbandon)
	}
}
