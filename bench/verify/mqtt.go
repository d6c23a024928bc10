package verify

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/rawmqtt"
)

// mqttWire is one MQTT 3.1.1 connection of a device. It is written here rather
// than taken from a library because the run must know exactly what was handed
// to the network and what was acknowledged before a connection broke.
type mqttWire struct {
	conn net.Conn
	of   *session

	write sync.Mutex // serialises packets

	mu      sync.Mutex // guards the following
	next    uint16
	pubacks map[uint16]func()
}

const (
	keepAlive       = 60 // seconds; a round is shorter
	twinAnswers     = "$iothub/twin/res/#"
	desiredChanges  = "$iothub/twin/PATCH/properties/desired/"
	twinRequest     = "$iothub/twin/GET/?$rid="
	reportedRequest = "$iothub/twin/PATCH/properties/reported/?$rid="
	methodRequests  = "$iothub/methods/POST/"
	methodResponse  = "$iothub/methods/res/"
	commandTopic    = "/messages/devicebound/"
)

// dialMQTT subscribes a device to the answers of its twin and to what it hears.
func dialMQTT(conn net.Conn, s *session, e *endpoint, id, token string) error {
	m := &mqttWire{conn: conn, of: s, pubacks: map[uint16]func(){}}
	s.wire = m
	return m.begin(e, id, token)
}

func (m *mqttWire) begin(e *endpoint, id, token string) error {
	m.conn.SetDeadline(time.Now().Add(dialTimeout))
	hello := rawmqtt.Connect{ClientID: id, User: e.host + "/" + id + "/?api-version=2021-04-12", Password: token, KeepAlive: keepAlive}
	if err := m.send(hello.Encode()); err != nil {
		return err
	}
	r := bufio.NewReader(m.conn)
	p, err := rawmqtt.Read(r)
	if err != nil {
		return err
	}
	if p.Type() != rawmqtt.TypeConnack || len(p.Body) < 2 || p.Body[1] != 0 {
		return fmt.Errorf("%w: expected a successful MQTT CONNACK, but received a packet with the body %x", errRefused, p.Body)
	}
	filters := append(rawmqtt.AppendText([]byte{0, 1}, twinAnswers), 0)
	if m.of.hears.desired != nil {
		filters = append(rawmqtt.AppendText(filters, desiredChanges+"#"), 0)
	}
	if m.of.hears.method != nil {
		filters = append(rawmqtt.AppendText(filters, methodRequests+"#"), 0)
	}
	if m.of.hears.command != nil {
		filters = append(rawmqtt.AppendText(filters, "devices/"+id+commandTopic+"#"), 1)
	}
	if err := m.send(rawmqtt.Frame(rawmqtt.TypeSubscribe<<4|rawmqtt.QoS1, filters)); err != nil {
		return err
	}
	if p, err = rawmqtt.Read(r); err != nil || p.Type() != rawmqtt.TypeSuback {
		return fmt.Errorf("cannot subscribe: expected an MQTT SUBACK, but received packet type %d: %w", p.Type(), errors.Join(errRefused, err))
	}
	m.next = 1
	m.conn.SetDeadline(time.Time{})
	go m.read(r)
	return nil
}

// read handles what comes until the connection ends.
func (m *mqttWire) read(r *bufio.Reader) {
	defer close(m.of.done)
	defer m.conn.Close()
	for {
		p, err := rawmqtt.Read(r)
		if err != nil {
			return
		}
		switch p.Type() {
		case rawmqtt.TypePuback:
			id, _, err := p.Puback()
			if err != nil {
				return
			}
			m.take(id)
		case rawmqtt.TypePublish:
			message, err := p.Publish(rawmqtt.V311)
			if err != nil {
				return
			}
			if message.QoS() == 0 {
				m.heard(message.Topic, []byte(message.Body))
			} else if _, bag, ok := strings.Cut(message.Topic, commandTopic); ok && m.of.hears.command != nil {
				properties, _ := url.ParseQuery(bag) // without an id it is no command of this run
				m.of.hears.command(m.of, message.ID, properties.Get("$.mid"))
			}
		}
	}
}

func (m *mqttWire) take(id uint16) {
	m.mu.Lock()
	done := m.pubacks[id]
	delete(m.pubacks, id)
	m.mu.Unlock()
	if done != nil {
		done()
	}
}

// heard handles $iothub/twin/res/STATUS/?$rid=ID&$version=N,
// $iothub/twin/PATCH/properties/desired/?$version=N and
// $iothub/methods/POST/NAME/?$rid=ID.
func (m *mqttWire) heard(topic string, body []byte) {
	kind, query, ok := strings.Cut(topic, "?")
	values, err := url.ParseQuery(query)
	if !ok || err != nil {
		return
	}
	version, _ := strconv.ParseInt(values.Get("$version"), 10, 64)
	if kind == desiredChanges {
		if m.of.hears.desired != nil {
			m.of.hears.desired(version, body)
		}
		return
	}
	if name, ok := strings.CutPrefix(kind, methodRequests); ok {
		if m.of.hears.method != nil {
			m.of.hears.method(m.of, values.Get("$rid"), strings.TrimSuffix(name, "/"), body)
		}
		return
	}
	status, _ := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(kind, "$iothub/twin/res/"), "/"))
	m.of.answered(values.Get("$rid"), status, version, body)
}

func (m *mqttWire) publish(id string, payload []byte, again bool, acked func()) error {
	return m.publishWith(id, "", payload, again, acked)
}

// publishWith sends telemetry with a property bag.
func (m *mqttWire) publishWith(id, bag string, payload []byte, again bool, acked func()) error {
	m.mu.Lock()
	m.next++
	if m.next == 0 {
		m.next = 1
	}
	number := m.next
	m.pubacks[number] = acked
	m.mu.Unlock()
	message := rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: number, Topic: resourceOf(id) + "/messages/events/" + bag, Body: string(payload)}
	if again {
		message.Flags |= rawmqtt.Dup
	}
	return m.send(message.Encode(rawmqtt.V311))
}

func (m *mqttWire) ask(topic, rid string, body []byte) error {
	return m.send(rawmqtt.Publish{Topic: topic + rid, Body: string(body)}.Encode(rawmqtt.V311))
}

func (m *mqttWire) answer(rid string, status int, payload []byte) error {
	topic := fmt.Sprintf("%s%d/?$rid=%s", methodResponse, status, url.QueryEscape(rid))
	return m.send(rawmqtt.Publish{Topic: topic, Body: string(payload)}.Encode(rawmqtt.V311))
}

func (m *mqttWire) settle(packet uint16) error { return m.send(rawmqtt.Puback(packet)) }

func (m *mqttWire) close() { m.conn.Close() }

func (m *mqttWire) send(packet []byte) error {
	m.write.Lock()
	defer m.write.Unlock()
	_, err := m.conn.Write(packet)
	return err
}
