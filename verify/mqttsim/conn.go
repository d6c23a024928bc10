package mqttsim

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/verify"
)

const (
	// connectTimeout limits the wait for a CONNACK or a SUBACK.
	connectTimeout = 15 * time.Second
	// A client pings every pingEvery, and leaves a node that has been silent for maxSilence. That is
	// shorter than a long freeze, so a frozen node wakes up with the packets of clients that have moved on.
	pingEvery  = 250 * time.Millisecond
	maxSilence = 1500 * time.Millisecond
)

// The first bytes of packets.
const (
	packetConnect   = 0x10
	packetConnack   = 0x20
	packetPublish   = 0x30
	packetPuback    = 0x40
	packetSubscribe = 0x82
	packetSuback    = 0x90
	packetPing      = 0xC0
	packetEnd       = 0xE0

	flagRetain = 1
	flagQoS1   = 2
)

var errMalformed = errors.New("the node has sent a malformed packet")

// login is the content of a CONNECT packet.
type login struct {
	clientID, user, password string
	v5                       bool
	persistent               bool
	willTopic                string // empty: no will
}

// event is a received PUBLISH, PUBACK or SUBACK.
type event struct {
	kind           byte
	id             uint16 // 0 in a PUBLISH with QoS 0
	topic, payload string
	retained       bool
	failed         bool // the acknowledgement has a reason code of failure
}

// conn is a connection with MQTT 3.1.1 or 5. Client libraries hide which packets were acknowledged
// before a connection broke, and the test must know that.
type conn struct {
	net.Conn
	v5      bool
	resumed bool       // the CONNACK has reported a stored session
	events  chan event // closed when the connection has ended

	cancel  context.CancelFunc
	running sync.WaitGroup
}

// dial connects and signs in. The connection ends with ctx at the latest.
func dial(ctx context.Context, address string, l login) (*conn, error) {
	socket, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: socket, v5: l.v5, events: make(chan event)}
	ctx, c.cancel = context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { socket.Close() })
	r := bufio.NewReader(socket)
	c.send(packetConnect, l.packet())
	socket.SetReadDeadline(time.Now().Add(connectTimeout))
	first, body, err := verify.ReadPacket(r)
	if err == nil && (first != packetConnack || len(body) < 2 || body[1] != 0) {
		err = fmt.Errorf("the node has refused the connection with the packet %x %.2x", first, body)
	}
	if err != nil {
		c.drop()
		return nil, err
	}
	c.resumed = body[0]&1 != 0
	c.running.Go(func() { c.read(ctx, r) })
	c.running.Go(func() {
		for pause.For(ctx, pingEvery) {
			c.send(packetPing, nil)
		}
	})
	return c, nil
}

func (l *login) packet() []byte {
	version, flags := byte(4), byte(0xC0) // a user name and a password
	if !l.persistent {
		flags |= 0x02
	}
	if l.willTopic != "" {
		flags |= 0x0C // a will with QoS 1
	}
	var properties, willProperties []byte
	if l.v5 {
		version, properties, willProperties = 5, []byte{0}, []byte{0}
		if l.persistent {
			properties = []byte{8, 0x11, 0, 1, 0, 0, 0x21, 0, 50} // the session lasts 18 hours; 50 messages in flight
		}
	}
	b := append(verify.AppendText(nil, "MQTT"), version, flags, 0, 60)
	b = verify.AppendText(append(b, properties...), l.clientID)
	if l.willTopic != "" {
		b = verify.AppendText(verify.AppendText(append(b, willProperties...), l.willTopic), willPayload)
	}
	return verify.AppendText(verify.AppendText(b, l.user), l.password)
}

// drop ends the connection without DISCONNECT.
func (c *conn) drop() {
	c.cancel()
	c.Close()
	c.running.Wait()
}

// send writes a packet. A failure ends the connection, which the caller learns from events.
func (c *conn) send(first byte, body []byte) {
	c.SetWriteDeadline(time.Now().Add(connectTimeout))
	if _, err := c.Write(verify.Packet(first, body)); err != nil {
		c.Close()
	}
}

// appendID appends a packet ID and empty properties.
func (c *conn) appendID(b []byte, id uint16) []byte {
	if b = binary.BigEndian.AppendUint16(b, id); c.v5 {
		b = append(b, 0)
	}
	return b
}

// publish sends a retained message with QoS 1.
func (c *conn) publish(id uint16, topic, payload string) {
	c.send(packetPublish|flagQoS1|flagRetain, append(c.appendID(verify.AppendText(nil, topic), id), payload...))
}

// subscribe asks for a subscription with QoS 1.
func (c *conn) subscribe(filter string) {
	c.send(packetSubscribe, append(verify.AppendText(c.appendID(nil, 1), filter), 1))
}

func (c *conn) acknowledge(e event) {
	if e.id != 0 {
		c.send(packetPuback, binary.BigEndian.AppendUint16(nil, e.id))
	}
}

func (c *conn) read(ctx context.Context, r *bufio.Reader) {
	defer close(c.events)
	for {
		c.SetReadDeadline(time.Now().Add(maxSilence))
		first, body, err := verify.ReadPacket(r)
		if err != nil || first == packetEnd {
			return
		}
		if kind := first & 0xF0; kind != packetPublish && kind != packetPuback && kind != packetSuback {
			continue
		}
		e, err := parse(first, body, c.v5)
		if err != nil {
			return
		}
		select {
		case c.events <- e:
		case <-ctx.Done():
			return
		}
	}
}

// parse reads a PUBLISH, a PUBACK or a SUBACK.
func parse(first byte, body []byte, v5 bool) (event, error) {
	e := event{kind: first & 0xF0, retained: first&flagRetain != 0}
	if len(body) < 2 {
		return e, errMalformed
	}
	number, rest := binary.BigEndian.Uint16(body), body[2:]
	switch e.kind {
	case packetPuback:
		e.id, e.failed = number, len(rest) > 0 && rest[0] >= 0x80
		return e, nil
	case packetSuback:
		e.id, e.failed = number, len(rest) == 0 || rest[len(rest)-1] != 1
		return e, nil
	}
	if len(rest) < int(number) {
		return e, errMalformed
	}
	e.topic, rest = string(rest[:number]), rest[number:]
	if first&6 != 0 {
		if len(rest) < 2 {
			return e, errMalformed
		}
		e.id, rest = binary.BigEndian.Uint16(rest), rest[2:]
	}
	if v5 {
		length, n := binary.Uvarint(rest)
		if n <= 0 || length > uint64(len(rest)-n) {
			return e, errMalformed
		}
		rest = rest[n+int(length):]
	}
	e.payload = string(rest)
	return e, nil
}
