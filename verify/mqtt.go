package verify

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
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
	packetConnack   = 2
	packetPublish   = 3
	packetPuback    = 4
	packetSuback    = 9
	maxPacket       = 1 << 20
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
	var b []byte
	b = AppendText(b, "MQTT")
	b = append(b, 4, 0xC2, 0, keepAlive) // 3.1.1; user name, password, clean session
	for _, v := range []string{id, e.host + "/" + id + "/?api-version=2021-04-12", token} {
		b = AppendText(b, v)
	}
	if err := m.send(0x10, b); err != nil {
		return err
	}
	r := bufio.NewReader(m.conn)
	kind, body, err := ReadPacket(r)
	if err != nil {
		return err
	}
	if kind>>4 != packetConnack || len(body) < 2 || body[1] != 0 {
		return fmt.Errorf("%w: expected a successful MQTT CONNACK, but received a packet with the body %x", errRefused, body)
	}
	filters := append(AppendText([]byte{0, 1}, twinAnswers), 0)
	if m.of.hears.desired != nil {
		filters = append(AppendText(filters, desiredChanges+"#"), 0)
	}
	if m.of.hears.method != nil {
		filters = append(AppendText(filters, methodRequests+"#"), 0)
	}
	if m.of.hears.command != nil {
		filters = append(AppendText(filters, "devices/"+id+commandTopic+"#"), 1)
	}
	if err := m.send(0x82, filters); err != nil {
		return err
	}
	if kind, _, err = ReadPacket(r); err != nil || kind>>4 != packetSuback {
		return fmt.Errorf("cannot subscribe: expected an MQTT SUBACK, but received packet type %d: %w", kind>>4, errors.Join(errRefused, err))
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
		kind, body, err := ReadPacket(r)
		if err != nil {
			return
		}
		switch kind >> 4 {
		case packetPuback:
			if len(body) < 2 {
				return
			}
			m.take(binary.BigEndian.Uint16(body))
		case packetPublish:
			if len(body) < 2 || len(body) < 2+int(binary.BigEndian.Uint16(body)) {
				return
			}
			end := 2 + binary.BigEndian.Uint16(body)
			topic, rest := string(body[2:end]), body[end:]
			if kind&6 == 0 {
				m.heard(topic, rest)
			} else if _, bag, ok := strings.Cut(topic, commandTopic); ok && len(rest) >= 2 && m.of.hears.command != nil {
				properties, _ := url.ParseQuery(bag) // without an id it is no command of this run
				m.of.hears.command(m.of, binary.BigEndian.Uint16(rest), properties.Get("$.mid"))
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
	flags := byte(0x32)
	if again {
		flags |= 8
	}
	b := AppendText(nil, resourceOf(id)+"/messages/events/"+bag)
	b = binary.BigEndian.AppendUint16(b, number)
	return m.send(flags, append(b, payload...))
}

func (m *mqttWire) ask(topic, rid string, body []byte) error {
	return m.send(0x30, append(AppendText(nil, topic+rid), body...))
}

func (m *mqttWire) answer(rid string, status int, payload []byte) error {
	return m.send(0x30, append(AppendText(nil, fmt.Sprintf("%s%d/?$rid=%s", methodResponse, status, url.QueryEscape(rid))), payload...))
}

func (m *mqttWire) settle(packet uint16) error {
	return m.send(0x40, binary.BigEndian.AppendUint16(nil, packet))
}

func (m *mqttWire) close() { m.conn.Close() }

func (m *mqttWire) send(first byte, body []byte) error {
	m.write.Lock()
	defer m.write.Unlock()
	_, err := m.conn.Write(Packet(first, body))
	return err
}

// Packet returns the MQTT packet with a first byte and a body.
func Packet(first byte, body []byte) []byte {
	return append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...)
}

// ReadPacket returns the first byte and the body of the next MQTT packet.
func ReadPacket(r *bufio.Reader) (kind byte, body []byte, err error) {
	if kind, err = r.ReadByte(); err != nil {
		return 0, nil, err
	}
	length, err := binary.ReadUvarint(r) // the same coding
	if err != nil {
		return 0, nil, err
	}
	if length > maxPacket {
		return 0, nil, fmt.Errorf("the received MQTT packet is too large (%d bytes)", length)
	}
	body = make([]byte, length)
	_, err = io.ReadFull(r, body)
	return kind, body, err
}

// AppendText appends a string as MQTT encodes it.
func AppendText(b []byte, s string) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(s)))
	return append(b, s...)
}
