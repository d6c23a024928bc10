package mqtt

// maxUnreleased is the Receive Maximum of a server with a broker, and bounds the packet IDs that a session
// stores.
//
// The server slows a burst down by not reading, which works for any number of QoS 1 messages. A QoS 2
// message stays open until its PUBREL, which is behind the whole burst if the client ignores the Receive
// Maximum. So the server must read on, and the limit must be larger than such a burst.
const maxUnreleased = 10_000

// unreleased holds the packet IDs of QoS 2 messages whose PUBREL has not arrived yet.
//
// A QoS 2 message takes the same path as a QoS 1 message, and gets a PUBREC instead of a PUBACK when
// it is durable. Without a broker, the IDs belong to the connection, so a message that the client resends
// after it reconnects can be stored twice. A broker keeps the IDs with the session when the connection
// ends, so a message is stored twice only if the node dies. To prevent that too, the ID would have to be
// committed atomically with the message.
type unreleased struct {
	bits []uint64 // one for each ID, so at most 8 KiB
	n    int
}

func (u *unreleased) has(id uint16) bool {
	return int(id/64) < len(u.bits) && u.bits[id/64]&(1<<(id%64)) != 0
}

// repeats records a QoS 2 message and reports whether the session has already received the message. The
// packet ID alone decides, because some clients resend without the DUP flag [MQTT-4.3.3-2].
func (u *unreleased) repeats(id uint16) bool {
	if u.has(id) {
		return true
	}
	if missing := int(id/64) + 1 - len(u.bits); missing > 0 {
		u.bits = append(u.bits, make([]uint64, missing)...)
	}
	u.bits[id/64] |= 1 << (id % 64)
	u.n++
	return false
}

func (u *unreleased) remove(id uint16) {
	if u.has(id) {
		u.bits[id/64] &^= 1 << (id % 64)
		u.n--
	}
}

// sorted returns at most maxUnreleased IDs.
func (u *unreleased) sorted() (ids []uint16) {
	for id := uint16(0); len(ids) < min(u.n, maxUnreleased); id++ {
		if u.has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// shrink frees the memory of an empty set.
func (u *unreleased) shrink() {
	if u.n == 0 {
		u.bits = nil
	}
}

// publishOnce handles a QoS 2 message.
func (c *conn) publishOnce(p publication) error {
	c.mu.Lock()
	repeat := c.unreleased.repeats(p.id)
	open := c.unreleased.n
	c.mu.Unlock()
	if repeat {
		return c.acknowledge(p, codeSuccess)
	}
	var err error
	// A message counts toward the Receive Maximum until it is released. A client may have forgotten the
	// messages of its earlier connections, so those do not count.
	if m := c.member; m != nil && c.level == level5 && open > c.s.limits.ReceiveMaximum+m.inherited {
		c.mayWait()
		c.drain() // with the PUBRECs of the stored messages, the client goes on after it reconnects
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
	c.unreleased.remove(id)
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
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unreleased.remove(id)
	if !c.closing {
		c.ensureOutLocked()
		c.out = appendAck(c.out, typePubcomp, id, codeSuccess)
		c.limitBytesLocked()
	}
	return nil
}
