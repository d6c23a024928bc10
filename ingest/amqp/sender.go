package amqp

import (
	"context"

	"github.com/gemello/gemello/ingest/amqp/peer"
)

// signal wakes one goroutine. Signals that are raised while the goroutine is busy count as one.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// sender sends by a link whose peer may take nothing for a while.
type sender struct {
	link  *peer.Link
	ready signal // raised after the peer has begun to take messages again
}

func newSender(l *peer.Link) *sender { return &sender{l, newSignal()} }

// wake is for [peer.Outbound.Ready].
func (s *sender) wake() { s.ready.raise() }

// send returns when the message is on its way; false when ctx ended before.
func (s *sender) send(ctx context.Context, m peer.Message) bool {
	for !s.link.Send(m) {
		select {
		case <-s.ready:
		case <-ctx.Done():
			return false
		}
	}
	return true
}
