package mqtt

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest"
)

// maxApplicantPacket is how much of a PUBLISH is kept: the largest request, with its topic and
// properties.
const maxApplicantPacket = ingest.MaxRegistrationBytes + maxTopic + 4<<10

// registrationRequestTime is less than the 30 seconds that Azure's SDKs wait for a response.
const registrationRequestTime = 25 * time.Second

// Read reads from the client, and lets the sweep see how long the client has been silent.
func (a *applicant) Read(p []byte) (int, error) {
	if len(a.early) > 0 {
		n := copy(p, a.early)
		a.early = a.early[n:]
		return n, nil
	}
	a.lastSeen.Store(a.s.coarse.Load())
	a.busy.Store(false)
	defer a.busy.Store(true)
	return a.nc.Read(p)
}

// serve handles packets and returns the error that ends the connection.
func (a *applicant) serve() error {
	in := bufio.NewReaderSize(a, idleBufferSize)
	for {
		h, b, err := readApplicantPacket(in)
		switch {
		case a.draining.Load():
			return errStopped
		case err != nil:
			return err
		case a.ctx.Err() != nil: // the connection is closing
			return errLost
		}
		if err := a.handle(h, b); err != nil {
			return err
		}
	}
}

// readApplicantPacket reads the next packet into memory that grows as the bytes arrive. It returns
// only the beginning of a PUBLISH that is too large, so that the request can still be answered:
// a client that loses its connection instead sends the same request for ever.
func readApplicantPacket(in *bufio.Reader) (h header, b []byte, err error) {
	for n, ok := 2, false; !ok; n++ {
		if b, err = in.Peek(n); err != nil {
			return h, nil, err
		}
		if h, ok, err = parseHeader(b); err != nil {
			return h, nil, err
		}
	}
	if h.kind != typePublish && h.length > maxControl {
		return h, nil, errPacketSize
	}
	if _, err = in.Discard(h.size); err != nil {
		return h, nil, err
	}
	if b, err = io.ReadAll(io.LimitReader(in, int64(min(h.length, maxApplicantPacket)))); err != nil {
		return h, nil, err
	}
	_, err = in.Discard(h.length - len(b)) // also fails if the stream ended within the packet
	return h, b, err
}

// handle acts on one packet. An error ends the connection.
func (a *applicant) handle(h header, b []byte) error {
	switch h.kind {
	case typePublish:
		return a.handleRequest(h, b)
	case typePuback: // the SDK for C# also acknowledges QoS 0, with the packet ID 0
		a.unacked = max(a.unacked-1, 0)
		return nil
	case typeSubscribe, typeUnsubscribe:
		return a.handleFilters(h, b)
	case typePingreq, typeConnect:
		return a.conn.handle(h, b)
	case typeDisconnect:
		return errClientDisconnect
	}
	return errProtocol
}

// handleFilters answers SUBSCRIBE and UNSUBSCRIBE. A subscription only sets the QoS of the
// responses: a client that publishes a request gets the response in any case.
func (a *applicant) handleFilters(h header, b []byte) error {
	d := decoder{b: b}
	id, _, err := a.requestHead(h.kind, h.flags, &d)
	if err != nil {
		return err
	}
	var codes []byte
	for len(d.b) > 0 {
		filter, opts := string(d.text()), byte(0)
		if h.kind == typeSubscribe {
			opts = d.u8()
		}
		switch {
		case d.bad || filter == "" || !a.validOptions(opts):
			return errMalformed
		case strings.HasPrefix(filter, topicProvisioning):
			a.qos = min(opts&3, 1)
			codes = append(codes, a.qos)
		case h.kind == typeUnsubscribe:
			codes = append(codes, codeNoSubscription)
		default:
			code := byte(codeUnspecified)
			if a.level == level5 {
				code = errForeignFilter.code
			}
			codes = append(codes, code)
			a.s.metrics.refuse(errForeignFilter.label)
			a.logRefusal("mqtt subscription rejected", errForeignFilter, filter)
		}
	}
	kind := byte(typeSuback)
	if h.kind == typeUnsubscribe {
		if kind = typeUnsuback; a.level != level5 {
			codes = nil
		}
	}
	a.send(filterAck(a.level, kind, id, codes))
	return nil
}

// handleRequest acknowledges a PUBLISH, asks the registrar and sends the response. The SDK for C#
// needs the PUBACK before the response.
func (a *applicant) handleRequest(h header, b []byte) error {
	p, err := a.decodeRequest(h.flags, b)
	if err != nil {
		return err
	}
	request, ok := parseRegistrationTopic(string(p.topic))
	switch {
	case len(p.topic) > maxTopic:
		return a.withDetail(errTopicSize, p.topic)
	case !ok && strings.HasPrefix(string(p.topic), topicProvisioning):
		return a.withDetail(errUnknownTopic, p.topic)
	case !ok:
		return a.withDetail(errForeignTopic, p.topic)
	}
	if p.qos == 1 {
		a.send(appendAck(nil, typePuback, p.id, codeSuccess))
	}
	ctx, cancel := context.WithTimeout(a.ctx, registrationRequestTime)
	defer cancel()
	held := time.After(a.hold)
	var res ingest.RegistrationResponse
	switch {
	case len(b) < h.length || len(p.body) > ingest.MaxRegistrationBytes:
		a.s.metrics.refuse(errMessageSize.label)
		res = ingest.RegistrationTooLarge(a.s.clock())
	case request.poll:
		res = a.s.registrar.Poll(ctx, &a.who, request.operation)
	default:
		res = a.s.registrar.Register(ctx, &a.who, p.body)
	}
	<-held
	a.respond(request.responseTopic(res), res.Body)
	return nil
}

func (a *applicant) decodeRequest(flags byte, b []byte) (p publication, err error) {
	d := decoder{b: b}
	p.qos, p.topic = flags>>1&3, d.text()
	if p.qos > 0 {
		p.id = d.u16()
	}
	switch {
	case d.bad, p.qos == 3:
		return p, errMalformed
	case p.qos == 2:
		return p, a.withDetail(errQoS, p.topic)
	case p.qos == 1 && p.id == 0:
		return p, errPacketID
	}
	if a.level == level5 {
		props, err := d.properties(propsOf(typePublish))
		if err != nil {
			return p, err
		}
		if props.has(propTopicAlias) {
			return p, errTopicAlias
		}
	}
	p.body = d.b
	return p, nil
}

// respond publishes a response, like Azure with the QoS of the subscription. A response is never
// sent again, so QoS 0 will do for a client that has no room for another unacknowledged message.
func (a *applicant) respond(topic string, body []byte) {
	first, head := byte(typePublish<<4), append(appendU16(nil, uint16(len(topic))), topic...)
	acknowledged := a.qos == 1 && a.unacked < a.window
	if acknowledged {
		a.lastID = a.lastID%0xffff + 1
		first, head = first|1<<1, appendU16(head, a.lastID)
	}
	if a.level == level5 {
		head = append(head, 0)
	}
	packet := slices.Concat(appendVarint([]byte{first}, len(head)+len(body)), head, body)
	if len(packet) > a.maxOut { // [MQTT-3.1.2-25]
		a.logRefusal("mqtt response dropped", errPacketSize, topic)
		return
	}
	if acknowledged {
		a.unacked++
	}
	a.send(packet)
}
