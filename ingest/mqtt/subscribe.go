package mqtt

var errSubscriptionID = &violation{errProtocol.reason, codeSubscriptionID, "subscription_identifier"}

// filterRequest is one filter of a SUBSCRIBE or an UNSUBSCRIBE.
type filterRequest struct {
	filter   string
	options  byte // of a SUBSCRIBE
	inBroker bool // the broker has the subscription, or had it until an UNSUBSCRIBE
	refused  *violation
}

func (r *filterRequest) qos() byte { return r.options & 3 }

// validRequestFlags checks the flags of SUBSCRIBE, UNSUBSCRIBE and PUBREL. An MQTT 3.1 client sets
// DUP when it sends one of them again.
func (c *conn) validRequestFlags(flags byte) bool {
	return flags == 2 || c.mqtt31 && flags == 8|2
}

// requestHead reads what SUBSCRIBE and UNSUBSCRIBE begin with. subscriptionID is 0 if there is none.
func (c *conn) requestHead(kind, flags byte, d *decoder) (id uint16, subscriptionID uint32, err error) {
	id = d.u16()
	if !c.validRequestFlags(flags) || d.bad {
		return 0, 0, errMalformed
	}
	if id == 0 {
		return 0, 0, errPacketID
	}
	if c.level == level5 {
		p, err := d.properties(propsOf(kind))
		if err != nil {
			return 0, 0, err
		}
		if subscriptionID = p.subscriptionID; subscriptionID != 0 && c.member == nil {
			return 0, 0, errSubscriptionID
		}
	}
	if len(d.b) == 0 {
		return 0, 0, errProtocol
	}
	return id, subscriptionID, nil
}

// decodeFilters reads the rest of a SUBSCRIBE or an UNSUBSCRIBE.
func (c *conn) decodeFilters(kind byte, d *decoder) (all []filterRequest, err error) {
	for len(d.b) > 0 {
		r := filterRequest{filter: string(d.text())}
		if kind == typeSubscribe {
			r.options = d.u8()
		}
		if d.bad || r.filter == "" || !c.validOptions(r.options) {
			return nil, c.withDetail(errMalformed, []byte(r.filter))
		}
		all = append(all, r)
	}
	return all, nil
}

func (c *conn) handleSubscribe(flags byte, b []byte) error {
	d := decoder{b: b}
	id, subscriptionID, err := c.requestHead(typeSubscribe, flags, &d)
	if err != nil {
		return err
	}
	all, err := c.decodeFilters(typeSubscribe, &d)
	if err != nil {
		return err
	}
	if paused, err := c.subscribeInBroker(all, subscriptionID); err != nil {
		return err
	} else if paused {
		defer c.member.session.Resume()
	}
	next := c.subs.clone()
	var asked subscriptions // by this packet alone
	for i := range all {
		r := &all[i]
		if r.refused != nil || c.isUser() {
			continue
		}
		r.refused = c.subscribe(&next, r.filter, min(r.qos(), 1), subscriptionID)
		if c.id.module != "" {
			_ = c.subscribe(&asked, r.filter, 0, 0) // refuses what the call above has refused
		}
	}
	if asked.has(filterInputs) || asked.has(filterModule) {
		defer c.switchInputs()
	}
	return c.applySubscriptions(next, typeSuback, id, c.subscribeCodes(all))
}

// subscribeCodes returns the reason codes of a SUBACK. It logs the refusals, in one line.
func (c *conn) subscribeCodes(all []filterRequest) []byte {
	codes := make([]byte, len(all))
	var first *filterRequest // of those refused
	refused := 0
	for i := range all {
		r := &all[i]
		switch {
		case r.inBroker:
			codes[i] = r.qos()
			continue
		case r.refused == nil:
			codes[i] = min(r.qos(), 1)
			continue
		case c.level == level5:
			codes[i] = r.refused.code
		default:
			codes[i] = codeUnspecified
		}
		c.s.metrics.refuse(r.refused.label)
		if refused++; refused == 1 {
			first = r
		}
	}
	if first != nil {
		c.logRefusal("mqtt subscription rejected", first.refused, first.filter, "filters", refused)
	}
	return codes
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
func (c *conn) subscribe(to *subscriptions, filter string, qos byte, subscriptionID uint32) *violation {
	wants, refused := c.parseFilter(filter)
	for _, w := range wants {
		if w.kind != filterMethod {
			to.add(w.kind, qos, w.prefix, c.id.usualPrefix(w.kind))
		} else if !to.addMethod(w.prefix, qos) {
			return errTooManyMethods
		}
	}
	if refused == nil {
		c.noteFilter(to, filter, qos, subscriptionID)
	}
	return refused
}

// unsubscribe removes what a filter had brought. It is false when that was nothing.
func (c *conn) unsubscribe(from *subscriptions, filter string) bool {
	wants, refused := c.parseFilter(filter)
	found := from.removeFilter(filter) || refused == nil && len(wants) == 0 && c.s.broker == nil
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
	id, _, err := c.requestHead(typeUnsubscribe, flags, &d)
	if err != nil {
		return err
	}
	all, err := c.decodeFilters(typeUnsubscribe, &d)
	if err != nil {
		return err
	}
	if err := c.unsubscribeInBroker(all); err != nil {
		return err
	}
	var codes []byte
	next := c.subs.clone()
	for _, r := range all {
		code := byte(codeNoSubscription)
		if !c.isUser() && c.unsubscribe(&next, r.filter) || r.inBroker {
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
