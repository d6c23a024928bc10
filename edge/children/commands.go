package children

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/ingest"
)

// commandPackets is how many MQTT packet IDs commands use. The IDs above are for module inputs.
const commandPackets = 1<<15 - 1

// commandSlot holds the one cloud-to-device message that the hub has locked for a client. The gateway
// stores no commands: a command stays in the hub's queue until the client's outcome reaches the hub.
//
// A command is known by its sequence number, which also survives a reconnect to the hub. So if the
// client's outcome is lost with the connection, the slot repeats the outcome when the hub delivers
// the command again, and the client does not see the command twice.
type commandSlot struct {
	mu      sync.Mutex      // guards the following
	current *uplink.Command // nil if there is none
	offered bool            // the client has been sent current
	ended   bool            // the client has completed or rejected the command with the number last
	last    int64
	outcome device.Outcome
}

func (s *commandSlot) unsettled() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current != nil && s.offered
}

// release forgets a command that the hub has taken back and that the client has not been sent.
func (s *commandSlot) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.offered {
		s.current = nil
	}
}

// takeCommand receives a command from the hub.
func (l *link) takeCommand(c *uplink.Command) {
	s := &l.commands
	s.mu.Lock()
	defer s.mu.Unlock()
	if outcome := s.outcome; s.ended && s.last == c.Sequence {
		l.relay.send(func(ctx context.Context) error { return c.Settle(ctx, outcome) })
		return
	}
	s.current, s.offered = c, false
	l.relay.request(func(*round) {})
}

// offerCommand sends the command that waits to the client, if the client has room for it.
func (l *link) offerCommand() {
	s := &l.commands
	s.mu.Lock()
	c := s.current
	if c == nil || s.offered {
		s.mu.Unlock()
		return
	}
	s.offered = true
	s.mu.Unlock()
	// The session may call Settle before it returns, so the lock is not held.
	if l.session.Command(ingest.Command{
		Lock: strconv.FormatInt(c.Sequence, 10), Bag: c.Bag, Body: c.Body, Packet: uint16(c.Sequence%commandPackets) + 1,
		Again: c.Deliveries > 1, Sequence: c.Sequence, Enqueued: c.Enqueued, Deliveries: c.Deliveries,
	}) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offered = false
}

// Settle implements ingest.Link. It does not wait for the hub.
func (l *link) Settle(lock string, o device.Outcome, done func(error)) {
	s := &l.commands
	s.mu.Lock()
	c := s.current
	if c == nil || lock != strconv.FormatInt(c.Sequence, 10) {
		s.mu.Unlock()
		done(fmt.Errorf("%w: the cloud-to-device message has been returned to the hub's queue and can be received again", device.ErrLockLost))
		return
	}
	s.current, s.offered = nil, false
	s.ended, s.last, s.outcome = o != device.OutcomeAbandon, c.Sequence, o
	s.mu.Unlock()
	l.relay.send(func(ctx context.Context) error { return c.Settle(ctx, o) })
	done(nil)
}
