package mqtt

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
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
	var props *properties
	if c.level == level5 {
		if len(d.b) > 0 && d.b[0] == 0 {
			d.b = d.b[1:]
		} else {
			p, err := d.properties(propsOf(typePublish))
			if err != nil {
				return err
			}
			if p.has(propTopicAlias) {
				return errTopicAlias
			}
			props = &p
		}
	}
	if len(topic) == 0 || !isText(topic) {
		return c.withDetail(errMalformed, topic)
	}
	p := publication{topic: topic, id: id, qos: qos, dup: dup, retain: retain, props: props, body: d.b}
	if qos == 2 && c.unreleased.repeats(id, dup) {
		return c.acknowledge(p, codeSuccess)
	}
	if len(topic) > maxTopic {
		return c.refuse(errTopicSize, p)
	}
	switch t := c.id.parseTopic(topic); t.kind {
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
	return c.store(bag, size, p)
}

// refuseBag rejects a message whose properties caused err.
func (c *conn) refuseBag(err error, p publication) error {
	if errors.Is(err, ingest.ErrTooLarge) {
		return c.refuse(errTopicSize, p)
	}
	return c.refuse(errBag, p)
}

// store hands telemetry to the hub. size is what the bag counts for in ingest.MessageSize.
func (c *conn) store(bag string, size int, p publication) error {
	if size+len(p.body) > ingest.MaxMessage {
		return c.refuse(errMessageSize, p)
	}
	// The copy is the message's own memory, so that the hub may keep it.
	msg := ingest.Message{Body: append(make([]byte, 0, len(p.body)), p.body...), Bag: bag}
	if err := c.gather(entry{id: p.id, qos: p.qos, dup: p.dup}, msg); err != nil {
		return err
	}
	m := c.s.metrics
	m.received[p.qos].Inc()
	m.bytes.Add(float64(len(p.body)))
	return nil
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
	if e.id != 0 {
		if c.level == level5 && c.qos1 >= c.s.limits.ReceiveMaximum {
			return 0, errReceiveMax
		}
		c.qos1++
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
	var refused *violation
	c.mu.Lock()
	for i := range uint64(n) {
		e := c.queue.at(first + i)
		if e == nil || e.done {
			continue
		}
		e.done = true
		c.s.metrics.ack.Observe((now - e.start).Seconds())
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
		c.qos1--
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
		c.limitOutLocked()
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

// maxSkipped is the size of the largest packet that is read and discarded to give it an answer.
const maxSkipped = 16 << 20

// skipOversized deals with a packet that is greater than the connection may send; b is what has
// come of it after its fixed header. A reported patch gets the status 413, because an SDK would
// otherwise reconnect and send it again. Other messages follow the rule of refuse. ok is false
// while too little has come to decide.
func (c *conn) skipOversized(h header, b []byte) (ok bool, err error) {
	p := publication{qos: h.flags >> 1 & 3, dup: h.flags&8 != 0}
	validQoS := p.qos < 2 || p.qos == 2 && c.s.generic
	if h.kind != typePublish || c.level == level5 || !validQoS || h.length > maxSkipped && !p.dup {
		return false, errPacketSize
	}
	d := decoder{b: b}
	p.topic = d.bytes()
	if p.qos > 0 {
		p.id = d.u16()
	}
	if d.bad {
		return false, nil
	}
	if p.qos > 0 && p.id == 0 {
		return false, errPacketID
	}
	if t := c.id.parseTopic(p.topic); t.kind == topicTwinPatch && len(p.topic) <= maxTopic && isText(p.topic) {
		return true, c.refusePatch(string(t.arg), p, fmt.Errorf("%w: the patch has about %d bytes; reported properties can have at most %d", ingest.ErrTooLarge, h.length, device.MaxReportedSize))
	}
	return true, c.refuse(errPacketSize, p)
}

// buildBag makes the canonical bag of a message: what the topic carries, as
// sent, and behind it the MQTT 5 properties and extra. size is what the bag
// counts for in ingest.MessageSize.
func buildBag(raw string, retain bool, p *properties, extra []ingest.Property) (bag string, size int, err error) {
	raw = ingest.TrimBag(raw)
	if size, err = ingest.CheckBag(raw); err != nil {
		return "", 0, err
	}
	var add []ingest.Property
	if retain {
		add = append(add, ingest.Property{Key: "mqtt-retain", Value: "true"})
	}
	if p != nil {
		more, err := fromProperties(raw, p)
		if err != nil {
			return "", 0, err
		}
		add = append(add, more...)
	}
	add = append(add, extra...)
	if len(add) == 0 {
		return raw, size, nil
	}
	b := ingest.AppendBag([]byte(raw), add...)
	if len(b) > ingest.MaxBag {
		return "", 0, ingest.ErrTooLarge
	}
	return string(b), size + ingest.MessageSize(0, add), nil
}

// fromProperties maps MQTT 5 properties to the bag's. What the topic says wins.
// Correlation data that is no text is written as base64.
func fromProperties(raw string, p *properties) ([]ingest.Property, error) {
	have, err := ingest.ParseBag(raw)
	if err != nil {
		return nil, err
	}
	var add []ingest.Property
	system := func(key, value string) {
		if !slices.ContainsFunc(have, func(h ingest.Property) bool { return h.Key == key }) {
			add = append(add, ingest.Property{Key: key, Value: value})
		}
	}
	if p.has(propContentType) {
		system("$.ct", string(p.contentType))
	}
	if p.has(propCorrelation) {
		v := string(p.correlation)
		if !isText(p.correlation) {
			v = base64.StdEncoding.EncodeToString(p.correlation)
		}
		system("$.cid", v)
	}
	for _, u := range p.user {
		if u.Key == "" {
			return nil, ingest.ErrInvalid
		}
		add = append(add, u)
	}
	return add, nil
}
