package amqp

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// takeCommand queues a command for the device that the message is for. A service need not wait for
// one command before it sends the next: those for one device are queued in the order they came.
func (s *serviceSession) takeCommand(del peer.Delivery) {
	m, err := codec.ReadMessage(slices.Clone(del.Payload))
	if err != nil {
		del.Settle(codec.State{Outcome: codec.Rejected, Error: peer.Errorf(peer.Decode, "%v", err)})
		return
	}
	c, err := command(m)
	if err != nil {
		del.Settle(refused(err))
		return
	}
	s.commands.run(identity{c.DeviceID, c.ModuleID}, func() {
		ctx, cancel := context.WithTimeout(context.Background(), serviceTime)
		defer cancel()
		back := s.service(path(commandsAddress))
		if back == nil {
			del.Settle(refused(errNoService))
			return
		}
		del.Settle(outcomeOf(back.SendCommand(ctx, c)))
	})
}

// command makes the hub's form of a message that a service sends to a device.
func command(m *codec.Message) (device.NewCommand, error) {
	parts := path(m.Properties.To)
	var c device.NewCommand
	if len(parts) < 4 || !strings.EqualFold(parts[0], "devices") {
		return c, errors.Join(ingest.ErrNotFound, errors.New("the message's 'to' address must be /devices/ID/messages/devicebound"))
	}
	c.DeviceID = parts[1]
	if strings.EqualFold(parts[2], "modules") {
		c.ModuleID = parts[3]
	}
	one, err := message(m)
	if err != nil {
		return c, err
	}
	props, err := properties(m)
	if err != nil {
		return c, err
	}
	c.Body, c.Bag, c.Size = one.Body, one.Bag, ingest.MessageSize(len(one.Body), props)
	c.MessageID = idText(m.Properties.MessageID)
	ack, _ := codec.Text(m.ApplicationProperties.Get("iothub-ack"))
	if c.Ack, err = device.ParseAck(ack); err != nil {
		return c, err
	}
	if m.Properties.Expiry != 0 {
		c.Expires = m.Properties.Expiry.Time()
	}
	if err := c.TakeTopicProperty(); err != nil {
		return c, err
	}
	return c, c.Validate()
}
