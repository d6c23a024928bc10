package uplink

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

const (
	commandsResource = "messages/devicebound"
	commandCredit    = 64
)

// Command is a cloud-to-device message, which stays locked at the hub until it is settled.
type Command struct {
	Bag        string // canonical
	Body       []byte
	Sequence   int64 // rises with each command of a device
	Enqueued   time.Time
	Deliveries int // including this delivery

	session   *Session
	receiver  *amqp.Receiver
	message   *amqp.Message
	unsettled *atomic.Int32 // commands of the receiver
}

// ReceiveCommands passes the identity's cloud-to-device messages to handle. The hub sends the next
// command after the previous one is settled or its lock has expired. A nil handle stops the commands,
// and the hub puts an unsettled command back into the queue. ReceiveCommands returns when the hub
// has attached or detached the link.
func (s *Session) ReceiveCommands(ctx context.Context, handle func(*Command)) error {
	if handle == nil {
		return s.subscribe(ctx, &s.commands, commandsResource, 0, nil)
	}
	// An unsettled command holds one credit. The rest lets the hub deliver again after a lock expires.
	// A command whose lock has expired never returns its credit, so a new link is needed in the end.
	unsettled := new(atomic.Int32)
	return s.subscribe(ctx, &s.commands, commandsResource, commandCredit, func(r *amqp.Receiver, m *amqp.Message) {
		if unsettled.Add(1) == commandCredit {
			s.end(fmt.Errorf("the gateway closes its hub connection for device %s, which has left %d cloud-to-device messages unacknowledged%.0w", s.ref, commandCredit-1, device.ErrUnavailable))
			return
		}
		enqueued, _ := m.Annotations["iothub-enqueuedtime"].(time.Time)
		handle(&Command{
			Bag: bagOf(m), Body: m.GetData(), Sequence: integer(m.Annotations["x-opt-sequence-number"]), Enqueued: enqueued.UTC(),
			Deliveries: int(integer(m.Annotations["iothub-deliverycount"])), session: s, receiver: r, message: m, unsettled: unsettled,
		})
	})
}

// Settle sends the outcome of the command to the hub. Call it once for each command. The hub does
// not confirm the outcome; if the outcome is lost, the command is delivered again.
func (c *Command) Settle(ctx context.Context, o device.Outcome) error {
	n := c.session.conn
	c.unsettled.Add(-1)
	return n.do(ctx, func() (err error) {
		switch o {
		case device.OutcomeComplete:
			err = c.receiver.AcceptMessage(n.ctx, c.message)
		case device.OutcomeReject:
			err = c.receiver.RejectMessage(n.ctx, c.message, nil)
		default:
			err = c.receiver.ReleaseMessage(n.ctx, c.message)
		}
		if err != nil {
			return n.failure(err)
		}
		return nil
	})
}

// bagOf restores the property bag from which the hub built the message.
func bagOf(m *amqp.Message) string {
	var bag []byte
	add := func(key string, value any) {
		if p, ok := value.(*string); ok && p != nil {
			value = *p
		}
		if text, ok := value.(string); ok {
			bag = ingest.AppendBag(bag, ingest.Property{Key: key, Value: text})
		}
	}
	if p := m.Properties; p != nil {
		add("$.mid", p.MessageID)
		add("$.to", p.To)
		add("$.cid", p.CorrelationID)
		if len(p.UserID) > 0 {
			add("$.uid", string(p.UserID))
		}
		if p.AbsoluteExpiryTime != nil {
			add("$.exp", p.AbsoluteExpiryTime.UTC().Format("2006-01-02T15:04:05.000Z"))
		}
		add("$.ct", p.ContentType)
		add("$.ce", p.ContentEncoding)
	}
	for _, key := range []string{"$.on", "$.sub", "$.ifid", "$.cdid", "$.cmid", "$.diagid", "$.diagctx"} {
		name, _ := ingest.SystemName(key)
		add(key, m.Annotations[name])
	}
	for _, name := range slices.Sorted(maps.Keys(m.ApplicationProperties)) {
		key := name
		switch name {
		case "iothub-creation-time-utc":
			key = "$.ctime"
		case "iothub-message-schema":
			key = "$.schema"
		}
		add(key, m.ApplicationProperties[name])
	}
	return string(bag)
}
