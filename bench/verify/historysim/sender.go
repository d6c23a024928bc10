package historysim

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
)

// meanPause is the average time between two messages of a sender.
const meanPause = 60 * time.Millisecond

// sender is a device or a module.
type sender struct {
	device, module string
	client         *simhub.Device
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

// send sends messages until ctx ends or the sender has reached its limit.
func (s *sender) send(ctx context.Context, l *ledger) {
	s.client.Send(ctx, simhub.Script{
		Random: s.random,
		Pause:  func() time.Duration { return time.Duration(s.random.Int64N(int64(2 * meanPause))) },
		Next: func() (simhub.Message, bool) {
			m := l.next(s)
			if m == nil {
				return simhub.Message{}, false
			}
			return simhub.Message{Bag: m.bag(), Body: m.body, Acknowledged: func() { l.acknowledge(m) }}, true
		},
	})
}
