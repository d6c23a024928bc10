//go:build lives

package lives

import (
	"context"
	"crypto/tls"
	"fmt"
	"hash/crc32"
	"net"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/test/lives/model"
)

// The meters with these IDs connect themselves. The sensors s1 and s2 report through the gateway, and their
// first message creates them.
var directMeters = []string{"m1", "m2", "m3"}

const (
	gateway    = "gateway"
	sensorSite = "south"
	deviceKey  = "MDEyMzQ1Njc4OWFiY2RlZg=="

	// answerWithin is how long a device waits for the hub before it connects again.
	answerWithin = 20 * time.Second
)

func isSensor(id string) bool { return strings.HasPrefix(id, "s") }

// fleet is what the devices themselves know, which no restore undoes.
type fleet struct {
	tls      *tls.Config
	member   string // in which the firmware sends the energy
	messages int
	last     map[string]model.Message
	retained map[string]retainedMessage // by the bridges
	resets   map[string][]time.Time     // when each counter has restarted
}

func newFleet() fleet {
	return fleet{member: model.OldMember, last: map[string]model.Message{}, retained: map[string]retainedMessage{}, resets: map[string][]time.Time{}}
}

// measure returns a device's message about a time.
func (l *life) measure(device string, at time.Time) model.Message {
	f := &l.fleet
	f.messages++
	id := fmt.Sprint("r", f.messages)
	noise := int(crc32.ChecksumIEEE([]byte(id)))

	// The counter counts minutes, so that readings in any order agree with each other.
	zero := l.born.Add(-day)
	for _, reset := range f.resets[device] {
		if reset.Before(at) {
			zero = reset
		}
	}

	return model.Message{
		ID: id, Device: device, Measured: at.UTC().Truncate(time.Millisecond), Member: f.member,
		Energy: 1 + noise%999, Counter: int(at.Sub(zero) / time.Minute), Temperature: 25 + noise/1000%11,
	}
}

// measurePast returns messages from the last stretch of time, in no order, but none from before the device
// was created.
func (l *life) measurePast(device string, count int, oldest time.Duration) (messages []model.Message) {
	const newest = 2 * time.Minute // clearly late

	oldest = min(oldest, time.Since(l.model.Devices[device].Created)-time.Second)
	if _, exists := l.model.Devices[device]; !exists || oldest < newest {
		return nil
	}

	for i := range count {
		// The first message is the oldest, and the others are spread by the golden ratio.
		share := time.Duration(1000 - i*618%1000)
		messages = append(messages, l.measure(device, time.Now().Add(-newest-(oldest-newest)/1000*share)))
	}
	return messages
}

func bodyOf(m model.Message) object {
	return object{"id": m.ID, "ts": m.Measured.UnixMilli(), m.Member: m.Energy, "total": m.Counter, "temp": m.Temperature}
}

// canSend reports whether the hub will take a device's messages.
func (l *life) canSend(device string) bool {
	_, exists := l.model.Devices[device]
	return exists || isSensor(device)
}

// ensureDevice tells the model that the next message creates its sensor, unless the device exists.
func (l *life) ensureDevice(id string) {
	if _, exists := l.model.Devices[id]; !exists {
		l.endTrouble() // so that the model knows when the sensor is created
		l.model.CreateDevice(id, sensorSite, time.Now())
	}
}

// deliver publishes messages of one device, and repeats each until the hub acknowledges it.
func (l *life) deliver(messages ...model.Message) {
	var conn net.Conn
	for _, m := range messages {
		l.ensureDevice(m.Device)
		l.insist(func() (err error) {
			if conn == nil {
				if conn, err = l.connect(l.nextNode(), m.Device); err != nil {
					return err
				}
			}
			if err = l.publish(conn, m); err != nil {
				conn.Close()
				conn = nil
			}
			return err
		})
	}

	if conn != nil {
		_, _ = conn.Write(rawmqtt.Disconnect()) // a device does not care
		conn.Close()
	}
}

// connect signs a device or its gateway in, over MQTT with TLS.
func (l *life) connect(n *node, device string) (net.Conn, error) {
	return l.connectAt(rawmqtt.V311, n, device)
}

func (l *life) connectAt(level byte, n *node, device string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), answerWithin)
	defer cancel()
	plain, err := l.outside.DialContext(ctx, "tcp", n.ip()+":8883")
	if err != nil {
		return nil, err
	}

	if isSensor(device) {
		device = gateway
	}
	conn := tls.Client(plain, l.fleet.tls)
	plain.SetDeadline(time.Now().Add(answerWithin))

	var code byte
	if _, err = conn.Write(rawmqtt.Connect{Level: level, ClientID: device, User: device, Password: deviceKey}.Encode()); err == nil {
		code, _, err = rawmqtt.ReadConnack(conn, 0)
	}
	if err == nil && code != 0 {
		err = fmt.Errorf("the hub refuses with the code %d", code)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("%s cannot connect to %s: %w", device, n.name(), err)
	}
	return conn, nil
}

// publish sends a message once, and tells the model whether the hub has acknowledged it.
func (l *life) publish(conn net.Conn, m model.Message) error { return l.publishWith(conn, m, 0) }

func (l *life) publishWith(conn net.Conn, m model.Message, flags byte) error {
	l.note("%s publishes %s, measured at %s", m.Device, jsonOf(bodyOf(m)), m.Measured.Format(time.DateTime))
	l.fleet.last[m.Device] = m

	sent := time.Now()
	err := exchange(conn, m, flags)
	l.model.Deliver(model.Reading{Message: m, Sent: sent, Delivered: time.Now(), Raw: true, Unsure: err != nil})
	if err != nil {
		l.note("the hub has not acknowledged %s", m.ID)
		return fmt.Errorf("%s gets no acknowledgement: %w", m.Device, err)
	}
	return nil
}

// exchange sends a message with QoS 1, and reads its acknowledgement.
func exchange(conn net.Conn, m model.Message, flags byte) error {
	conn.SetDeadline(time.Now().Add(answerWithin))
	packet := rawmqtt.Publish{Flags: rawmqtt.QoS1 | flags, ID: 1, Topic: "meters/" + m.Device, Body: jsonOf(bodyOf(m))}
	if _, err := conn.Write(packet.Encode(0)); err != nil {
		return err
	}

	answer, err := rawmqtt.Read(conn)
	if err == nil {
		_, _, err = answer.Puback()
	}
	return err
}

func (l *life) createGateway() {
	l.run(gemello("device", "create", gateway, "--primary-key", deviceKey, "--secondary-key", deviceKey))
	l.run(gemello("mqtt", "sensors", "apply", "meters", "--via", gateway, "--template", "meters/{deviceId}",
		"--create", "10", "--tag", "kind=meter", "--tag", "site="+sensorSite))
	if l.Broker {
		l.run(gemello("mqtt", "allow", "--devices", "*", "--publish", "meters/#"))
	}
}
