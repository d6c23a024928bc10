package mqtt

// maxUnreleased bounds the packet IDs that a connection remembers. A message beyond the bound is
// stored all the same, but a repeat of that message is not recognized.
const maxUnreleased = 1024

// unreleased holds the packet IDs of QoS 2 messages whose PUBREL has not arrived yet.
//
// A QoS 2 message takes the same path as a QoS 1 message, and gets a PUBREC instead of a PUBACK when
// it is durable. Without a broker, the IDs belong to the connection, so a message that the client resends
// after it reconnects can be stored twice. A broker keeps the IDs with the session when the connection
// ends, so a message is stored twice only if the node dies. To prevent that too, the ID would have to be
// committed atomically with the message.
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

// publishOnce handles a QoS 2 message.
func (c *conn) publishOnce(p publication) error {
	c.mu.Lock()
	repeat := c.unreleased.repeats(p.id, p.dup)
	open := len(c.unreleased)
	c.mu.Unlock()
	if repeat {
		return c.acknowledge(p, codeSuccess)
	}
	var err error
	// A message counts toward the Receive Maximum until it is released. A client may have forgotten the
	// messages of its earlier connections, so those do not count.
	if m := c.member; m != nil && c.level == level5 && open > c.s.limits.ReceiveMaximum+m.inherited {
		err = errReceiveMax
	} else {
		err = c.route(p)
	}
	if err != nil {
		c.forgetUnreleased(p.id)
	}
	return err
}

func (c *conn) forgetUnreleased(id uint16) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.unreleased, id)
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
	id, _, err := c.decodeAck(b)
	if err != nil {
		return err
	}
	c.forgetUnreleased(id)
	c.send(appendAck(nil, typePubcomp, id, codeSuccess))
	return nil
}
