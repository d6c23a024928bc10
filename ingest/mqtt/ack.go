package mqtt

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// decodeAck reads a PUBACK, PUBREC, PUBREL or PUBCOMP, which all have the same form.
func (c *conn) decodeAck(b []byte) (id uint16, code byte, err error) {
	d := decoder{b: b}
	id = d.u16()
	if d.bad || c.level == level311 && len(d.b) > 0 {
		return 0, 0, errMalformed
	}
	if len(d.b) > 0 {
		code = d.u8()
	}
	if len(d.b) > 0 {
		if _, err := d.properties(propsOf(typePuback)); err != nil {
			return 0, 0, err
		}
	}
	if len(d.b) > 0 {
		return 0, 0, errMalformed
	}
	if id == 0 {
		return 0, 0, errPacketID
	}
	return id, code, nil
}

// handlePuback takes the acknowledgement of a delivery, a command or an input that was sent with QoS 1,
// which completes it. An unknown id is no reason to close, see takeCommand.
func (c *conn) handlePuback(flags byte, b []byte) error {
	if flags != 0 {
		return errMalformed
	}
	id, _, err := c.decodeAck(b)
	if err != nil || c.acknowledgeDelivery(id, bus.Complete) {
		return err
	}
	c.mayWait()
	if c.ackInput(id) {
		return nil
	}
	lock, ok := c.takeCommand(id)
	if !ok {
		c.s.metrics.refuse("unknown_puback")
		return nil
	}
	c.link.Settle(lock, device.OutcomeComplete, func(error) {})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unblockDeliveriesLocked()
	return nil
}
