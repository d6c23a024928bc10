package mqtt

import (
	"bytes"
	"errors"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
)

// handlePublish takes a PUBLISH of the client.
func (c *conn) handlePublish(flags byte, b []byte) error {
	qos, dup, retain := flags>>1&3, flags&8 != 0, flags&1 != 0
	d := decoder{b: b}
	topic := d.bytes()
	switch {
	case qos == 3, qos == 0 && dup:
		return errMalformed
	case qos == 2 && !c.s.generic:
		return c.withDetail(errQoS, topic)
	}
	id := uint16(0)
	if qos > 0 {
		id = d.u16()
	}
	if d.bad {
		return errMalformed
	}
	if qos > 0 && id == 0 {
		return errPacketID
	}
	p := publication{topic: topic, id: id, qos: qos, dup: dup, retain: retain}
	if c.level == level5 {
		if err := c.decodePublishProperties(&d, &p); err != nil {
			return err
		}
	}
	if p.body = d.b; len(p.topic) == 0 || !isText(p.topic) {
		return c.withDetail(errMalformed, p.topic)
	}
	if qos == 2 {
		return c.publishOnce(p)
	}
	return c.route(p)
}

// decodePublishProperties reads the properties of an MQTT 5 PUBLISH, and resolves its topic alias.
func (c *conn) decodePublishProperties(d *decoder, p *publication) error {
	if len(d.b) > 0 && d.b[0] == 0 {
		d.b = d.b[1:]
		return nil
	}
	props, err := d.properties(propsOf(typePublish))
	if err != nil {
		return err
	}
	if props.has(propTopicAlias) {
		if c.member == nil {
			return errTopicAlias
		}
		defines := len(p.topic) > 0
		if p.topic, err = c.member.received.resolve(props.topicAlias, p.topic); err != nil {
			return err
		}
		if defines && c.isUser() && !c.charge(&c.member.aliases, c.member.received.size()-freeAliases) {
			return errAliasMemory
		}
	}
	if props.seen != 1<<propTopicAlias {
		p.props = new(props)
	}
	return nil
}

// route handles a message according to its topic.
func (c *conn) route(p publication) error {
	if c.isUser() {
		return c.publishAsUser(p)
	}
	if len(p.topic) > maxTopic {
		return c.refuse(errTopicSize, p)
	}
	switch t := c.id.parseTopic(p.topic); t.kind {
	case topicTelemetry:
		return c.telemetry(t.arg, p)
	case topicTwinGet:
		c.mayWait()
		return c.twinGet(string(t.arg), p)
	case topicTwinPatch:
		c.mayWait()
		return c.twinPatch(string(t.arg), t.version, p)
	case topicMethod:
		c.mayWait()
		return c.methodResponse(string(t.arg), t.status, p)
	case topicCertificate:
		c.mayWait()
		return c.requestCertificate(string(t.arg), p)
	default:
		return c.publishOther(t.kind, p)
	}
}

// publication is a PUBLISH; topic and body point into the packet.
type publication struct {
	topic  []byte // for the log
	id     uint16 // 0 for QoS 0
	qos    byte
	dup    bool
	retain bool
	props  *properties
	body   []byte
}

// telemetry takes a message on the telemetry topic; raw is the property bag in the topic.
func (c *conn) telemetry(raw []byte, p publication) error {
	raw, _ = cutPrefix(raw, "?")
	raw = bytes.TrimSuffix(raw, []byte("/"))
	bag, size := c.bag, c.bagSize
	if p.retain || p.props != nil || string(raw) != bag {
		var err error
		if bag, size, err = buildBag(string(raw), p.retain, p.props, nil); err != nil {
			return c.refuseBag(err, p)
		}
		// Most devices send the same properties each time.
		if len(bag) <= maxCachedBag && len(bag) == len(raw) {
			c.bag, c.bagSize = bag, size
		}
	}
	if size+len(p.body) > ingest.MaxMessage {
		return c.refuse(errMessageSize, p)
	}
	g, err := c.store(ingest.Message{Body: ownCopy(p.body), Bag: bag}, p)
	if err == nil && g.mapped {
		props, _ := ingest.ParseBag(bag) // buildBag has checked it
		g.published = append(g.published, mapping.Publication{Topic: string(p.topic), Payload: p.body, Properties: props})
	}
	return err
}

// refuseBag rejects a message whose properties caused err.
func (c *conn) refuseBag(err error, p publication) error {
	if errors.Is(err, ingest.ErrTooLarge) {
		return c.refuse(errTopicSize, p)
	}
	return c.refuse(errBag, p)
}

// ownCopy returns a copy of a message's body that the hub may keep.
func ownCopy(body []byte) []byte { return append(make([]byte, 0, len(body)), body...) }

// store gathers the telemetry that p stands for, and returns its batch.
func (c *conn) store(msg ingest.Message, p publication) (*gathered, error) {
	g, err := c.reserve(p)
	if err != nil {
		return nil, err
	}
	g.telemetry = append(g.telemetry, msg)
	m := c.s.metrics
	m.received[p.qos].Inc()
	m.bytes.Add(float64(len(p.body)))
	return g, nil
}

// maxCachedBag bounds what an idle connection remembers, in bytes.
const maxCachedBag = 256

// push queues a message for its acknowledgement. It blocks while the connection
// has too many in flight: the socket is not read, the client feels it.
func (c *conn) push(e entry) (uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.queue.n >= c.s.limits.InFlight {
		c.mu.Unlock()
		c.mayWait()
		c.mu.Lock()
	}
	for c.queue.n >= c.s.limits.InFlight && !c.closing {
		c.space.Wait()
	}
	if c.closing {
		return 0, errLost
	}
	if e.start == 0 {
		e.start = c.s.now()
	}
	return c.queue.push(e), nil
}

// complete takes the hub's answer to n messages, beginning with the sequence number first. PUBACKs
// leave in the order of the messages [MQTT-4.6.0-2].
func (c *conn) complete(first uint64, n int, err error) {
	now := c.s.now()
	if c.replay != nil {
		c.replay.Worked(now)
	}
	var refused *violation
	c.mu.Lock()
	for i := range uint64(n) {
		e := c.queue.at(first + i)
		if e == nil || e.done {
			continue
		}
		e.done = true
		c.s.metrics.ack.Observe((now - e.start).Seconds())
		if err != nil && e.qos == 2 {
			c.unreleased.remove(e.id) // the message is not stored, so the next one with its ID is no repeat
		}
		if err != nil && !c.closing {
			refused = c.failLocked(e, err)
		}
	}
	c.ackLocked()
	c.mu.Unlock()
	if refused != nil {
		c.logRefusal("mqtt message rejected", refused, err.Error())
	}
}

// failLocked decides what becomes of a message that the hub refused. It returns the
// violation if the connection stays open.
func (c *conn) failLocked(e *entry, err error) *violation {
	b := errHubBusy
	switch {
	case errors.Is(err, ingest.ErrTooLarge):
		b = errMessageSize
	case errors.Is(err, ingest.ErrInvalid):
		b = errRefused
	}
	if b == errHubBusy || !c.mayAnswer(e.id, e.dup) {
		c.detail = visible(err.Error())
		c.closeLocked(b)
		return nil
	}
	c.s.metrics.refuse(b.label)
	if c.level == level5 {
		e.code = b.code
	}
	return b
}

// ackLocked sends the PUBACKs and PUBRECs that are due.
func (c *conn) ackLocked() {
	sent := false
	for {
		e, ok := c.queue.pop()
		if !ok {
			break
		}
		if e.id == 0 {
			continue
		}
		if e.qos == 2 && e.code >= codeUnspecified {
			c.unreleased.remove(e.id) // no PUBREL follows a refusal
		}
		if !c.closing {
			c.ensureOutLocked()
			kind := byte(typePuback)
			if e.qos == 2 {
				kind = typePubrec
			}
			c.out = appendAck(c.out, kind, e.id, e.code)
			sent = true
		}
	}
	c.space.Signal()
	if sent {
		c.limitBytesLocked()
	}
}

// acknowledge acknowledges a message that waits for nobody.
func (c *conn) acknowledge(p publication, code byte) error {
	if p.id == 0 {
		return nil
	}
	c.submit()
	if _, err := c.push(entry{id: p.id, qos: p.qos, done: true, code: code}); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ackLocked()
	return nil
}

// refuse answers a message that can never be accepted. A client of level 5 is
// told by the reason code of the PUBACK. One of level 4 loses its connection,
// which is all that MQTT 3.1.1 has to say no; clients then send the message
// again, marked as a duplicate, and some would do so for ever, so the
// duplicate is acknowledged and dropped. The counter refused_total has both.
func (c *conn) refuse(b *violation, p publication) error {
	c.mayWait()
	if !c.mayAnswer(p.id, p.dup) {
		return c.withDetail(b, p.topic)
	}
	c.s.metrics.refuse(b.label)
	if c.level == level5 {
		c.logRefusal("mqtt message rejected", b, string(p.topic))
		return c.acknowledge(p, b.code)
	}
	c.logRefusal("mqtt message rejected again and dropped", b, string(p.topic))
	return c.acknowledge(p, codeSuccess)
}

func (c *conn) mayAnswer(id uint16, dup bool) bool {
	return id != 0 && (c.level == level5 || dup)
}
