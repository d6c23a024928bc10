package historysim

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/verify"
	"github.com/gemello/gemello/verify/simhub"
)

const (
	// meanPause is the average time between two messages of a sender.
	meanPause = 60 * time.Millisecond
	// maxUnacknowledged limits the messages of a sender that wait for their PUBACK.
	maxUnacknowledged = 4
	// ackTimeout is how long a sender waits for a PUBACK before it leaves a node that may be frozen.
	ackTimeout = time.Second
)

// sender is a device or a module.
type sender struct {
	device, module string
	key            credential.Key
	random         *rand.Rand
	limit          int // the sender falls silent after this many messages; 0 means never

	// The ledger's lock guards the following fields.
	messages []*message // the index is the sequence number
	byBody   map[string]*message
}

func (s *sender) String() string {
	if s.module == "" {
		return s.device
	}
	return s.device + "/" + s.module
}

// send sends messages until ctx ends, and connects to any ready node after each failure.
func (s *sender) send(ctx context.Context, hub *simhub.Hub, l *ledger) {
	for silent := false; !silent && pause.For(ctx, 50*time.Millisecond); {
		address, err := hub.Address("mqtt", s.random.IntN)
		if err != nil {
			continue
		}
		if p, err := verify.DialPublisher(ctx, address, hub.Host, s.String(), s.key); err == nil {
			silent = s.sendOn(ctx, p, l)
			p.Close()
		}
	}
}

// sendOn sends messages on one connection, and reports whether the sender has reached its limit.
func (s *sender) sendOn(ctx context.Context, p *verify.Publisher, l *ledger) bool {
	waiting := make(chan struct{}, maxUnacknowledged)
	for pause.For(ctx, time.Duration(s.random.Int64N(int64(2*meanPause)))) {
		select {
		case <-p.Done():
			return false
		default:
		}
		select {
		case waiting <- struct{}{}:
		case <-p.Done():
			return false
		case <-time.After(ackTimeout):
			return false
		}
		m := l.next(s)
		if m == nil {
			return true
		}
		acked := func() {
			l.acknowledge(m)
			<-waiting
		}
		if p.PublishWith(m.bag(), []byte(m.body), acked) != nil {
			return false
		}
	}
	return false
}
