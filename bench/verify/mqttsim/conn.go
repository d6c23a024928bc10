package mqttsim

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const (
	// connectTimeout limits the wait for a CONNACK or a SUBACK.
	connectTimeout = 15 * time.Second
	// A client pings every pingEvery, and leaves a node that has been silent for maxSilence. That is
	// shorter than a long freeze, so a frozen node wakes up with the packets of clients that have moved on.
	pingEvery  = 250 * time.Millisecond
	maxSilence = 1500 * time.Millisecond
)

// login is the content of a CONNECT packet.
type login struct {
	clientID, user, password string
	v5                       bool
	persistent               bool
	willTopic                string // empty: no will
}

// event is a received PUBLISH, PUBACK or SUBACK.
type event struct {
	kind           byte   // the packet type
	id             uint16 // 0 in a PUBLISH with QoS 0
	topic, payload string
	retained       bool
	failed         bool // the acknowledgement has a reason code of failure
}

// conn is a connection with MQTT 3.1.1 or 5. Client libraries hide which packets were acknowledged
// before a connection broke, and the test must know that.
type conn struct {
	net.Conn
	level   byte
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
	hello := l.packet()
	c := &conn{Conn: socket, level: hello.Level, events: make(chan event)}
	ctx, c.cancel = context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { socket.Close() })
	r := bufio.NewReader(socket)
	c.send(hello.Encode())
	socket.SetReadDeadline(time.Now().Add(connectTimeout))
	code, resumed, err := rawmqtt.ReadConnack(r, c.level)
	if err == nil && code != 0 {
		err = fmt.Errorf("the node has refused the connection with the code %#x", code)
	}
	if err != nil {
		c.drop()
		return nil, err
	}
	c.resumed = resumed
	c.running.Go(func() { c.read(ctx, r) })
	c.running.Go(func() {
		for pause.For(ctx, pingEvery) {
			c.send(rawmqtt.Pingreq())
		}
	})
	return c, nil
}

func (l *login) packet() rawmqtt.Connect {
	p := rawmqtt.Connect{ClientID: l.clientID, User: l.user, Password: l.password, Persist: l.persistent, KeepAlive: 60}
	if l.willTopic != "" {
		p.WillTopic, p.WillBody, p.Flags = l.willTopic, willPayload, rawmqtt.WillQoS1
	}
	if l.v5 {
		p.Level = rawmqtt.V5
		if l.persistent {
			p.Properties = []byte{0x11, 0, 1, 0, 0, 0x21, 0, 50} // the session lasts 18 hours; 50 messages in flight
		}
	}
	return p
}

// drop ends the connection without DISCONNECT.
func (c *conn) drop() {
	c.cancel()
	c.Close()
	c.running.Wait()
}

// send writes a packet. A failure ends the connection, which the caller learns from events.
func (c *conn) send(packet []byte) {
	c.SetWriteDeadline(time.Now().Add(connectTimeout))
	if _, err := c.Write(packet); err != nil {
		c.Close()
	}
}

// publish sends a retained message with QoS 1.
func (c *conn) publish(id uint16, topic, payload string) {
	c.send(rawmqtt.Publish{Flags: rawmqtt.QoS1 | rawmqtt.Retain, ID: id, Topic: topic, Body: payload}.Encode(c.level))
}

// subscribe asks for a subscription with QoS 1.
func (c *conn) subscribe(filter string) {
	c.send(rawmqtt.Subscribe(c.level, 1, 1, filter))
}

func (c *conn) acknowledge(e event) {
	if e.id != 0 {
		c.send(rawmqtt.Puback(e.id))
	}
}

func (c *conn) read(ctx context.Context, r *bufio.Reader) {
	defer close(c.events)
	for {
		c.SetReadDeadline(time.Now().Add(maxSilence))
		p, err := rawmqtt.Read(r)
		if err != nil || p.Type() == rawmqtt.TypeDisconnect {
			return
		}
		e := event{kind: p.Type()}
		switch e.kind {
		case rawmqtt.TypePublish:
			var m rawmqtt.Publish
			m, err = p.Publish(c.level)
			e.id, e.topic, e.payload, e.retained = m.ID, m.Topic, m.Body, m.Flags&rawmqtt.Retain != 0
		case rawmqtt.TypePuback:
			var code byte
			e.id, code, err = p.Puback()
			e.failed = code >= 0x80
		case rawmqtt.TypeSuback:
			var codes []byte
			e.id, codes, err = p.Suback(c.level)
			e.failed = len(codes) != 1 || codes[0] != 1
		default:
			continue
		}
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
