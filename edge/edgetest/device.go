package edgetest

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
)

// Device is an MQTT 3.1.1 client that hides nothing: it does not reconnect, and it acknowledges a
// message only when the test says so. Its methods are for the test's goroutine.
type Device struct {
	t      *testing.T
	conn   net.Conn
	serial uint16

	mu      sync.Mutex // guards the following
	packets []Message  // that the test has not taken
	ended   bool
	changed chan struct{}
}

// Message is a packet that a Device has received.
type Message struct {
	Topic, Body string
	kind        byte
	id          uint16
}

// The first bytes of MQTT packets.
const (
	connect   = 0x10
	connack   = 0x20
	publish   = 0x30
	puback    = 0x40
	subscribe = 0x82
	suback    = 0x90
)

// Dial connects a device or module, as "d1" or "d1/m1", to the node's MQTT port. It returns the
// code of the CONNACK, which is 0 if the client was accepted.
func (n *Node) Dial(t *testing.T, id, token string) (*Device, int) {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", n.Addr("mqtt"))
	if err != nil {
		t.Fatal(err)
	}
	return signIn(t, conn, id, token)
}

// DialTLS is Dial over TLS, for a client whose configuration may have a certificate. The token may be "".
func (n *Node) DialTLS(t *testing.T, id, token string, config *tls.Config) (*Device, int) {
	t.Helper()
	conn, err := (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", n.Addr("mqtts"))
	if err != nil {
		t.Fatal(err)
	}
	return signIn(t, conn, id, token)
}

func signIn(t *testing.T, conn net.Conn, id, token string) (*Device, int) {
	t.Helper()
	d := &Device{t: t, conn: conn, changed: make(chan struct{})}
	var reader sync.WaitGroup
	reader.Go(d.read)
	t.Cleanup(func() { d.Close(); reader.Wait() })
	d.write(connect, text("MQTT"), []byte{4, 0xc2, 0, 0}, text(id), text("127.0.0.1/"+id+"/?api-version=2021-04-12"), text(token))
	return d, int(d.take("CONNACK", func(m Message) bool { return m.kind == connack }).id & 0xff)
}

// Connect connects a device or module with the rig's key. It tries again while the node is unavailable.
func (r *Rig) Connect(t *testing.T, n *Node, id string) (d *Device) {
	t.Helper()
	const unavailable = 3
	hubtest.Eventually(t, "a connection of "+id, func() bool {
		var code int
		if d, code = n.Dial(t, id, r.Token("devices/"+strings.Replace(id, "/", "/modules/", 1))); code != 0 && code != unavailable {
			t.Fatalf("%s was refused with the code %d", id, code)
		}
		return code == 0
	})
	return d
}

// Resumed reports whether the connection has resumed an earlier TLS session.
func (d *Device) Resumed() bool {
	conn, ok := d.conn.(*tls.Conn)
	return ok && conn.ConnectionState().DidResume
}

// Close breaks the connection.
func (d *Device) Close() { d.conn.Close() }

// Subscribe subscribes with QoS 1 and waits for the SUBACK.
func (d *Device) Subscribe(filters ...string) {
	d.t.Helper()
	id, parts := d.nextID()
	for _, f := range filters {
		parts = append(append(parts, text(f)...), 1)
	}
	d.write(subscribe, parts)
	d.take("SUBACK", func(m Message) bool { return m.kind == suback && m.id == id })
}

// Publish sends a message with QoS 1 and waits for the PUBACK.
func (d *Device) Publish(topic, body string) {
	d.t.Helper()
	id, encoded := d.nextID()
	d.write(publish|2, text(topic), encoded, []byte(body))
	d.take("PUBACK", func(m Message) bool { return m.kind == puback && m.id == id })
}

// Receive returns the oldest message whose topic has the prefix.
func (d *Device) Receive(prefix string) Message {
	d.t.Helper()
	return d.take("a message on "+prefix, func(m Message) bool { return m.kind == publish && strings.HasPrefix(m.Topic, prefix) })
}

// Ack sends the PUBACK for a message.
func (d *Device) Ack(m Message) { d.write(puback, binary.BigEndian.AppendUint16(nil, m.id)) }

// Twin returns the twin as the device reads it.
func (d *Device) Twin() string {
	d.t.Helper()
	d.Publish("$iothub/twin/GET/?$rid=1", "")
	return d.Receive("$iothub/twin/res/").Body
}

// Report patches the reported properties, and returns the status and the new version. With an
// ifVersion above 0, the patch depends on that version.
func (d *Device) Report(patch string, ifVersion int) (status, version int) {
	d.t.Helper()
	topic := "$iothub/twin/PATCH/properties/reported/?$rid=1"
	if ifVersion > 0 {
		topic += "&$version=" + strconv.Itoa(ifVersion)
	}
	d.Publish(topic, patch)
	_, _ = fmt.Sscanf(d.Receive("$iothub/twin/res/").Topic, "$iothub/twin/res/%d/?$rid=1&$version=%d", &status, &version) // an error has no version
	return status, version
}

// Answer waits for a call of a method, answers it, and returns the call's payload.
func (d *Device) Answer(method string, status int, payload string) string {
	d.t.Helper()
	call := d.Receive("$iothub/methods/POST/" + method + "/")
	_, rid, _ := strings.Cut(call.Topic, "$rid=")
	d.Publish(fmt.Sprintf("$iothub/methods/res/%d/?$rid=%s", status, rid), payload)
	return call.Body
}

// Ended reports whether the connection has ended.
func (d *Device) Ended() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ended
}

func (d *Device) nextID() (uint16, []byte) {
	d.serial = d.serial%65535 + 1
	return d.serial, binary.BigEndian.AppendUint16(nil, d.serial)
}

func text(s string) []byte { return append(binary.BigEndian.AppendUint16(nil, uint16(len(s))), s...) }

func (d *Device) write(first byte, parts ...[]byte) {
	d.t.Helper()
	body := slices.Concat(parts...)
	if _, err := d.conn.Write(append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...)); err != nil {
		d.t.Fatal(err)
	}
}

func (d *Device) read() {
	for in, ended := bufio.NewReader(d.conn), false; !ended; {
		m, err := readMessage(in)
		d.mu.Lock()
		if ended = err != nil; !ended {
			d.packets = append(d.packets, m)
		}
		d.ended = ended
		close(d.changed)
		d.changed = make(chan struct{})
		d.mu.Unlock()
	}
}

func readMessage(in *bufio.Reader) (m Message, err error) {
	first, err := in.ReadByte()
	if err != nil {
		return m, err
	}
	size, err := binary.ReadUvarint(in)
	if err != nil {
		return m, err
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(in, b); err != nil {
		return m, err
	}
	if m.kind = first & 0xf0; m.kind == publish {
		end := 2 + binary.BigEndian.Uint16(b)
		m.Topic, b = string(b[2:end]), b[end:]
	}
	if m.kind != publish || first&6 != 0 {
		m.id, b = binary.BigEndian.Uint16(b), b[2:]
	}
	m.Body = string(b)
	return m, nil
}

// take waits for a packet and removes it from the list.
func (d *Device) take(what string, match func(Message) bool) Message {
	d.t.Helper()
	deadline := time.After(hubtest.Patience)
	for {
		d.mu.Lock()
		at, ended, changed := slices.IndexFunc(d.packets, match), d.ended, d.changed
		if at >= 0 {
			defer d.mu.Unlock()
			m := d.packets[at]
			d.packets = slices.Delete(d.packets, at, at+1)
			return m
		}
		d.mu.Unlock()
		if ended {
			d.t.Fatalf("the connection ended before %s", what)
		}
		select {
		case <-changed:
		case <-deadline:
			d.t.Fatalf("%s: not within %v", what, hubtest.Patience)
		}
	}
}
