package amqp

import (
	"context"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Command implements ingest.Session. The device's outcome settles the command.
func (d *deviceSession) Command(c ingest.Command) bool {
	q := d.queue(devicebound)
	if q == nil {
		return false
	}
	props, err := ingest.ParseBag(c.Bag)
	if err != nil {
		return false
	}
	m := fromBag(props, "/devices/"+d.id.String()+"/messages/deviceBound", c.Body)
	if !c.Enqueued.IsZero() { // the SDK for .NET looks for exactly these types
		m.Annotations = append(m.Annotations,
			codec.Pair{Key: codec.Symbol("x-opt-sequence-number"), Value: uint64(c.Sequence)},
			codec.Pair{Key: codec.Symbol("iothub-enqueuedtime"), Value: codec.TimestampOf(c.Enqueued)},
			codec.Pair{Key: codec.Symbol("iothub-deliverycount"), Value: uint8(c.Deliveries)})
	}
	sent := q.Send(peer.Message{Payload: m.Append(nil), Done: func(s codec.State) {
		d.unsettled.Add(-1)
		d.link.Settle(c.Lock, outcome(s), func(error) { d.wakeDrain() })
	}})
	if sent {
		d.unsettled.Add(1)
		d.wakeDrain()
	}
	d.pauseCommands(q.Link)
	return sent
}

// wakeDrain has a drain that is in progress look at the device's queue again.
func (d *deviceSession) wakeDrain() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.commandsMoved.raise() // does nothing for a nil signal
}

// How long a drain waits for the device to settle a command, and for the hub to deliver a command.
// The hub delivers none if the queued commands are locked by another connection of the device.
const (
	drainSettleTime  = time.Second
	drainCommandTime = 5 * time.Second
)

// drainCommands waits until the device has been sent all commands in its queue. The hub delivers
// the next command only after the device has settled the previous one, so the drain also ends if
// the device does not settle.
func (d *deviceSession) drainCommands(ctx context.Context) {
	d.mu.Lock()
	if d.commandsMoved == nil {
		d.commandsMoved = newSignal()
	}
	moved := d.commandsMoved
	d.mu.Unlock()
	for d.n.s.queued != nil {
		queued, err := d.n.s.queued(ctx, device.Ref{Device: d.id.device, Module: d.id.module})
		unsettled := int(d.unsettled.Load())
		if err != nil || queued <= unsettled {
			return
		}
		timeout := drainCommandTime
		if unsettled > 0 {
			timeout = drainSettleTime
		}
		select {
		case <-moved:
		case <-time.After(timeout):
			if unsettled > 0 && d.unsettled.Load() == 0 { // settled, but the log has not confirmed it yet
				continue
			}
			return
		case <-ctx.Done():
			return
		}
	}
}

// pauseCommands reports whether the link is out of credit, and then has no command locked until it
// has some again.
func (d *deviceSession) pauseCommands(l *peer.Link) bool {
	if l.Credit() > 0 {
		return false
	}
	d.link.Ready(ingest.FeatureCommands, false)
	l.Wake()
	return true
}

// outcome is what a device's answer means for a command. One without an answer, as when the link
// ends, comes again.
func outcome(s codec.State) device.Outcome {
	switch s.Outcome {
	case codec.Accepted:
		return device.OutcomeComplete
	case codec.Rejected:
		return device.OutcomeReject
	}
	return device.OutcomeAbandon
}

// fromBag makes a message of AMQP from one of the hub.
func fromBag(props []ingest.Property, to string, body []byte) *codec.Message {
	m := &codec.Message{Data: [][]byte{body}}
	m.Properties.To = to
	for _, p := range props {
		switch p.Key {
		case "$.mid":
			m.Properties.MessageID = p.Value
		case "$.cid":
			m.Properties.CorrelationID = p.Value
		case "$.uid":
			m.Properties.UserID = []byte(p.Value)
		case "$.ct":
			m.Properties.ContentType = codec.Symbol(p.Value)
		case "$.ce":
			m.Properties.ContentEncoding = codec.Symbol(p.Value)
		case "$.exp":
			if t, err := time.Parse(time.RFC3339Nano, p.Value); err == nil {
				m.Properties.Expiry = codec.TimestampOf(t)
			}
		case "$.ctime":
			m.ApplicationProperties = append(m.ApplicationProperties, codec.Pair{Key: creationTime, Value: p.Value})
		case "$.schema":
			m.ApplicationProperties = append(m.ApplicationProperties, codec.Pair{Key: messageSchema, Value: p.Value})
		case "$.to":
		default:
			if name, system := ingest.SystemName(p.Key); system {
				m.Annotations = append(m.Annotations, codec.Pair{Key: codec.Symbol(name), Value: p.Value})
			} else {
				m.ApplicationProperties = append(m.ApplicationProperties, codec.Pair{Key: p.Key, Value: p.Value})
			}
		}
	}
	return m
}
