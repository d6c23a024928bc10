package mqtt

var errSubscriptionID = &violation{errProtocol.reason, codeSubscriptionID, "subscription_identifier"}

// validRequestFlags checks the flags of SUBSCRIBE, UNSUBSCRIBE and PUBREL. An MQTT 3.1 client sets
// DUP when it sends one of them again.
func (c *conn) validRequestFlags(flags byte) bool {
	return flags == 2 || c.mqtt31 && flags == 8|2
}

// requestHead reads what SUBSCRIBE and UNSUBSCRIBE begin with.
func (c *conn) requestHead(kind, flags byte, d *decoder) (uint16, error) {
	id := d.u16()
	if !c.validRequestFlags(flags) || d.bad {
		return 0, errMalformed
	}
	if id == 0 {
		return 0, errPacketID
	}
	if c.level == level5 {
		p, err := d.properties(propsOf(kind))
		if err != nil {
			return 0, err
		}
		if p.has(propSubscriptionID) {
			return 0, errSubscriptionID
		}
	}
	if len(d.b) == 0 {
		return 0, errProtocol
	}
	return id, nil
}

func (c *conn) handleSubscribe(flags byte, b []byte) error {
	d := decoder{b: b}
	id, err := c.requestHead(typeSubscribe, flags, &d)
	if err != nil {
		return err
	}
	var codes []byte
	var first *violation // of those refused; a packet is one line in the log
	about, refused := "", 0
	next := c.subs.clone()
	var asked subscriptions // by this packet alone
	for len(d.b) > 0 {
		filter := string(d.text())
		opts := d.u8()
		if d.bad || filter == "" || !c.validOptions(opts) {
			return c.withDetail(errMalformed, []byte(filter))
		}
		b := c.subscribe(&next, filter, min(opts&3, 1))
		if c.id.module != "" {
			_ = c.subscribe(&asked, filter, 0) // refuses what the call above has refused
		}
		switch {
		case b == nil:
			codes = append(codes, min(opts&3, 1))
			continue
		case c.level == level5:
			codes = append(codes, b.code)
		default:
			codes = append(codes, codeUnspecified)
		}
		c.s.metrics.refuse(b.label)
		if refused++; refused == 1 {
			first, about = b, filter
		}
	}
	if refused > 0 {
		c.logRefusal("mqtt subscription rejected", first, about, "filters", refused)
	}
	if asked.has(filterInputs) || asked.has(filterModule) {
		defer c.switchInputs()
	}
	return c.applySubscriptions(next, typeSuback, id, codes)
}

// validOptions checks the options byte of a filter: level 4 has the QoS alone.
func (c *conn) validOptions(opts byte) bool {
	if opts&3 == 3 {
		return false
	}
	if c.level == level5 {
		return opts&0xc0 == 0 && opts>>4&3 != 3
	}
	return opts&^3 == 0
}

// subscribe adds a filter, or returns why not.
func (c *conn) subscribe(to *subscriptions, filter string, qos byte) *violation {
	wants, refused := c.parseFilter(filter)
	for _, w := range wants {
		if w.kind != filterMethod {
			to.add(w.kind, qos, w.prefix, c.id.usualPrefix(w.kind))
		} else if !to.addMethod(w.prefix, qos) {
			return errTooManyMethods
		}
	}
	if refused == nil {
		c.noteFilter(to, filter, qos, 0)
	}
	return refused
}

// unsubscribe removes what a filter had brought. It is false when that was nothing.
func (c *conn) unsubscribe(from *subscriptions, filter string) bool {
	wants, refused := c.parseFilter(filter)
	found := from.removeFilter(filter) || refused == nil && len(wants) == 0
	for _, w := range wants {
		if w.kind == filterMethod {
			found = from.removeMethod(w.prefix) || found
		} else if from.has(w.kind) {
			from.remove(w.kind)
			found = true
		}
	}
	return found
}

func (c *conn) handleUnsubscribe(flags byte, b []byte) error {
	d := decoder{b: b}
	id, err := c.requestHead(typeUnsubscribe, flags, &d)
	if err != nil {
		return err
	}
	var codes []byte
	next := c.subs.clone()
	for len(d.b) > 0 {
		filter := string(d.text())
		if d.bad || filter == "" {
			return c.withDetail(errMalformed, []byte(filter))
		}
		code := byte(codeNoSubscription)
		if c.unsubscribe(&next, filter) {
			code = codeSuccess
		}
		codes = append(codes, code)
	}
	if c.level != level5 {
		codes = nil
	}
	if !next.has(filterInputs) && !next.has(filterModule) {
		defer c.switchInputs()
	}
	return c.applySubscriptions(next, typeUnsuback, id, codes)
}

// applySubscriptions makes the subscriptions those of the session, then answers SUBSCRIBE or
// UNSUBSCRIBE.
func (c *conn) applySubscriptions(next subscriptions, kind byte, id uint16, codes []byte) error {
	if err := c.storeSubscriptions(&next); err != nil {
		return err
	}
	before := c.features()
	ack := filterAck(c.level, kind, id, codes)
	c.mu.Lock()
	c.subs = next
	c.outHeld = true // until announce lets it go
	c.sendLocked(ack)
	c.mu.Unlock()
	c.announce(before)
	return nil
}

// filterAck returns a SUBACK or an UNSUBACK.
func filterAck(level, kind byte, id uint16, codes []byte) []byte {
	n := 2 + len(codes)
	if level == level5 {
		n++
	}
	p := append(make([]byte, 0, 3+n), kind<<4)
	p = appendVarint(p, n)
	p = appendU16(p, id)
	if level == level5 {
		p = append(p, 0)
	}
	return append(p, codes...)
}
