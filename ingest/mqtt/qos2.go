package mqtt

// maxUnreleased bounds the packet IDs that a connection remembers. A message beyond the bound is
// stored all the same, but a repeat of that message is not recognized.
const maxUnreleased = 1024

// unreleased holds the packet IDs of QoS 2 messages whose PUBREL has not arrived yet.
//
// A QoS 2 message takes the same path as a QoS 1 message, and gets a PUBREC instead of a PUBACK when
// it is durable. The IDs belong to the connection, not to the session, so a message that the client
// resends after it reconnects can be stored twice. To prevent that, the ID would have to be
// committed atomically with the message, and be known to the node that the client reconnects to.
type unreleased map[uint16]struct{}

// repeats records a QoS 2 message and reports whether the connection has already received it. Only
// a message with the DUP flag can be a repeat: an MQTT 5 client reuses the ID of a rejected message
// without sending PUBREL.
func (u *unreleased) repeats(id uint16, dup bool) bool {
	if _, known := (*u)[id]; known {
		return dup
	}
	if *u == nil {
		*u = unreleased{}
	}
	if len(*u) < maxUnreleased {
		(*u)[id] = struct{}{}
	}
	return false
}

// handlePubrel completes a QoS 2 exchange. An unknown packet ID is completed too, because the
// message may have arrived on an earlier connection.
func (c *conn) handlePubrel(flags byte, b []byte) error {
	if !c.s.generic {
		return errProtocol
	}
	if !c.validRequestFlags(flags) {
		return errMalformed
	}
	id, err := c.decodeAck(b)
	if err != nil {
		return err
	}
	delete(c.unreleased, id)
	c.send(appendAck(nil, typePubcomp, id, codeSuccess))
	return nil
}
