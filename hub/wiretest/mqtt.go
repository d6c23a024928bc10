package wiretest

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
)

// Hello is a CONNECT as a device's SDK sends it. What is left out is what Node
// sends, with a clean session.
type Hello struct {
	ID        string // client id
	User      string // "": HOST/ID/?api-version=2021-04-12; None: no user name
	Password  string // "": the device's token; None: no password
	Persist   bool
	KeepAlive uint16
	Socket    string            // "": MQTT over TLS; else the request line's target for MQTT over WebSocket
	Headers   map[string]string // of the upgrade, in place of the usual ones
	TLS       *tls.Config       // "": the rig's
	Will      string            // topic
	WillBody  string
}

// Frames is an MQTT 3.1.1 connection of frames made by hand.
type Frames struct {
	t     *testing.T
	ID    string
	Conn  net.Conn
	in    *bufio.Reader
	State tls.ConnectionState
	// Code and Present are what CONNACK said.
	Code    byte
	Present bool
	Parked  []Frame // PUBLISH packets that came while another kind was awaited
}

// Frame is one MQTT packet.
type Frame struct {
	First byte
	Body  []byte
}

// Publication is a PUBLISH that came.
type Publication struct {
	Topic string
	QoS   byte
	id    uint16
	Body  string
}

// Dial opens the stream and answers with CONNACK's code in the frames.
func (n *Client) Dial(h Hello) (*Frames, error) {
	config := h.TLS
	if config == nil {
		config = n.TLS()
	}
	listener := "mqtts"
	if h.Socket != "" {
		listener = "https"
	}
	nc, err := tls.DialWithDialer(&net.Dialer{Timeout: hubtest.Patience}, "tcp", n.Address(listener), config)
	if err != nil {
		return nil, err
	}
	f := &Frames{t: n.T, ID: h.ID, Conn: nc, State: nc.ConnectionState()}
	_ = nc.SetDeadline(time.Now().Add(hubtest.Patience))
	f.in = bufio.NewReader(nc)
	if h.Socket != "" {
		if f.Conn, err = upgrade(nc, f.in, h); err != nil {
			nc.Close()
			return nil, err
		}
		f.in = bufio.NewReader(f.Conn)
	}
	if h.User == "" {
		h.User = Host + "/" + h.ID + "/?api-version=2021-04-12"
	}
	if h.Password == "" {
		h.Password = n.DeviceToken(h.ID)
	}
	flags, tail := byte(0), text(nil, h.ID)
	if !h.Persist {
		flags |= 0x02
	}
	if h.Will != "" {
		flags |= 0x04
		tail = text(text(tail, h.Will), h.WillBody)
	}
	if h.User != None {
		flags |= 0x80
		tail = text(tail, h.User)
	}
	if h.Password != None {
		flags |= 0x40
		tail = text(tail, h.Password)
	}
	head := append(text(nil, "MQTT"), 4, flags, byte(h.KeepAlive>>8), byte(h.KeepAlive))
	if err := f.Write(packet(0x10, head, tail)); err == nil {
		var p Frame
		if p, err = f.read(); err == nil && (p.First != 0x20 || len(p.Body) != 2) {
			err = fmt.Errorf("answer to CONNECT: %x %x", p.First, p.Body)
		}
		if err == nil {
			f.Present, f.Code = p.Body[0] == 1, p.Body[1]
			return f, nil
		}
		nc.Close()
		return nil, fmt.Errorf("no CONNACK: %w", err)
	}
	nc.Close()
	return nil, err
}

// Connect is Dial that expects to be let in.
func (n *Client) Connect(h Hello) *Frames {
	n.T.Helper()
	f := n.Answered(h)
	if f.Code != 0 {
		n.T.Fatalf("%s: CONNACK %d", h.ID, f.Code)
	}
	return f
}

// Answered is Dial that expects a CONNACK.
func (n *Client) Answered(h Hello) *Frames {
	n.T.Helper()
	f, err := n.Dial(h)
	if err != nil {
		n.T.Fatalf("%s: %v", h.ID, err)
	}
	n.T.Cleanup(func() { f.Conn.Close() })
	return f
}

func text(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
}

func packet(first byte, parts ...[]byte) []byte {
	body := bytes.Join(parts, nil)
	return append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...)
}

// Write sends bytes, and returns the error of the connection.
func (f *Frames) Write(b []byte) error {
	f.Conn.SetWriteDeadline(time.Now().Add(hubtest.Patience))
	_, err := f.Conn.Write(b)
	return err
}

// Send sends bytes, and fails the test on an error.
func (f *Frames) Send(b []byte) {
	f.t.Helper()
	if err := f.Write(b); err != nil {
		f.t.Fatalf("%s: %v", f.ID, err)
	}
}

func (f *Frames) read() (Frame, error) {
	f.Conn.SetReadDeadline(time.Now().Add(hubtest.Patience))
	first, err := f.in.ReadByte()
	if err != nil {
		return Frame{}, err
	}
	size, err := binary.ReadUvarint(f.in)
	if err != nil {
		return Frame{}, err
	}
	p := Frame{first, make([]byte, size)}
	_, err = io.ReadFull(f.in, p.Body)
	return p, err
}

// Frame is one MQTT packet.
func (f *Frames) Expect(kind byte) Frame {
	f.t.Helper()
	if kind == 3 && len(f.Parked) > 0 {
		p := f.Parked[0]
		f.Parked = f.Parked[1:]
		return p
	}
	for {
		p, err := f.read()
		if err != nil {
			f.t.Fatalf("%s: no packet of type %d: %v", f.ID, kind, err)
		}
		if p.First>>4 == kind {
			return p
		}
		if p.First>>4 != 3 {
			f.t.Fatalf("%s: packet %x %.80q, want type %d", f.ID, p.First, p.Body, kind)
		}
		f.Parked = append(f.Parked, p)
	}
}

// PublishPacket encodes a PUBLISH.
func PublishPacket(flags byte, topic string, id uint16, body string) []byte {
	var ids []byte
	if flags&6 != 0 {
		ids = binary.BigEndian.AppendUint16(nil, id)
	}
	return packet(0x30|flags, text(nil, topic), ids, []byte(body))
}

// Flags of a PUBLISH.
const (
	QoS0 = 0x00
	QoS1 = 0x02
	Dup  = 0x08
)

// Publish sends a message with QoS 1 and waits for its PUBACK.
func (f *Frames) Publish(topic, body string) {
	f.t.Helper()
	f.Send(PublishPacket(QoS1, topic, 7, body))
	f.Acked(7)
}

// Acked expects the PUBACK of a packet ID.
func (f *Frames) Acked(id uint16) {
	f.t.Helper()
	if p := f.Expect(4); binary.BigEndian.Uint16(p.Body) != id {
		f.t.Fatalf("%s: PUBACK %x, want %d", f.ID, p.Body, id)
	}
}

// Subscribe returns the codes of SUBACK.
func (f *Frames) Subscribe(qos byte, filters ...string) []byte {
	f.t.Helper()
	b := []byte{0, 9}
	for _, s := range filters {
		b = append(text(b, s), qos)
	}
	f.Send(packet(0x82, b))
	return f.Expect(9).Body[2:]
}

// Received returns the next PUBLISH and acknowledges it.
func (f *Frames) Received() (m Publication) {
	f.t.Helper()
	p := f.Expect(3)
	m.QoS = p.First >> 1 & 3
	size := 2 + int(binary.BigEndian.Uint16(p.Body))
	m.Topic = string(p.Body[2:size])
	if m.QoS > 0 {
		m.id = binary.BigEndian.Uint16(p.Body[size:])
		size += 2
		f.Send([]byte{0x40, 2, byte(m.id >> 8), byte(m.id)})
	}
	m.Body = string(p.Body[size:])
	return m
}

// Ping makes sure that all before it has been handled.
func (f *Frames) Ping() {
	f.t.Helper()
	f.Send([]byte{0xc0, 0})
	f.Expect(13)
}

// Ended expects the node to end the stream.
func (f *Frames) Ended() {
	f.t.Helper()
	for {
		p, err := f.read()
		var timeout net.Error
		switch {
		case err == nil && p.First>>4 == 3, err == nil && p.First>>4 == 4:
			continue
		case err == nil:
			f.t.Fatalf("%s: packet %x, want the end", f.ID, p.First)
		case errors.As(err, &timeout) && timeout.Timeout():
			f.t.Fatalf("%s: the connection lives on", f.ID)
		}
		return
	}
}

// Leave says goodbye and waits until the node has closed.
func (f *Frames) Leave() {
	f.t.Helper()
	f.Send([]byte{0xe0, 0})
	f.Ended()
	f.Conn.Close()
}

// SocketTarget is where WebSockets are opened.
const SocketTarget = "/$iothub/websocket"

// upgrade makes a WebSocket of a stream; in reads it.
func upgrade(nc net.Conn, in *bufio.Reader, h Hello) (net.Conn, error) {
	headers := map[string]string{
		"Host": Host, "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
		"Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==", "Sec-WebSocket-Protocol": "mqtt",
	}
	for k, v := range h.Headers {
		headers[k] = v
	}
	request := "GET " + h.Socket + " HTTP/1.1\r\n"
	for k, v := range headers {
		request += k + ": " + v + "\r\n"
	}
	if _, err := nc.Write([]byte(request + "\r\n")); err != nil {
		return nil, err
	}
	res, err := http.ReadResponse(in, nil)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close() // an upgrade has no body, so the connection stays open
	if res.StatusCode != http.StatusSwitchingProtocols || !strings.EqualFold(res.Header.Get("Sec-WebSocket-Protocol"), "mqtt") {
		return nil, fmt.Errorf("upgrade: %s", res.Status)
	}
	return &socket{Conn: nc, in: in}, nil
}

// socket is the client's side of a WebSocket: each write is a binary message.
type socket struct {
	net.Conn
	in   *bufio.Reader
	left int // of the frame that is being read
}

func (s *socket) Write(p []byte) (int, error) {
	b := []byte{0x82}
	switch n := len(p); {
	case n <= 125:
		b = append(b, 0x80|byte(n))
	case n < 1<<16:
		b = binary.BigEndian.AppendUint16(append(b, 0x80|126), uint16(n))
	default:
		b = binary.BigEndian.AppendUint64(append(b, 0x80|127), uint64(n))
	}
	mask := [4]byte{1, 0x82, 3, 0xf4}
	b = append(b, mask[:]...)
	for i := range p {
		b = append(b, p[i]^mask[i&3])
	}
	if _, err := s.Conn.Write(b); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (s *socket) Read(p []byte) (int, error) {
	for s.left == 0 {
		var head [2]byte
		if _, err := io.ReadFull(s.in, head[:]); err != nil {
			return 0, err
		}
		size := make([]byte, map[byte]int{126: 2, 127: 8}[head[1]])
		if _, err := io.ReadFull(s.in, size); err != nil {
			return 0, err
		}
		if head[0]&0x0f == 8 {
			return 0, io.EOF
		}
		switch len(size) {
		case 2:
			s.left = int(binary.BigEndian.Uint16(size))
		case 8:
			s.left = int(binary.BigEndian.Uint64(size))
		default:
			s.left = int(head[1])
		}
	}
	n, err := s.in.Read(p[:min(len(p), s.left)])
	s.left -= n
	return n, err
}

// Connected makes a device, unless it is there, and connects it; the twin says so.
func (n *Client) Connected(id string) *Frames {
	n.T.Helper()
	if n.Ask("GET", "/devices/"+id+ServiceVersion, "").Status == 404 {
		n.Device(id)
	}
	c := n.Connect(Hello{ID: id})
	c.Subscribe(0, "$iothub/twin/res/#")
	hubtest.Eventually(n.T, "connection of "+id, func() bool { return n.Twin(id).Member(n.T, "connectionState") == "Connected" })
	return c
}

// EventsOf returns the topic to which a device or module publishes its messages.
func EventsOf(id string) string {
	return "devices/" + strings.Replace(id, "/", "/modules/", 1) + "/messages/events/"
}
