package wiretest

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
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

// Frames is an MQTT 3.1.1 connection over TLS.
type Frames struct {
	mqtttest.Client
	State tls.ConnectionState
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
	f := &Frames{mqtttest.Client{T: n.T, Conn: nc, Timeout: hubtest.Patience, Park: true}, nc.ConnectionState()}
	if h.Socket != "" {
		_ = nc.SetDeadline(time.Now().Add(hubtest.Patience))
		if f.Conn, err = upgrade(nc, bufio.NewReader(nc), h); err != nil {
			nc.Close()
			return nil, err
		}
	}
	if h.User == "" {
		h.User = Host + "/" + h.ID + "/?api-version=2021-04-12"
	}
	if h.Password == "" {
		h.Password = n.DeviceToken(h.ID)
	}
	hello := rawmqtt.Connect{ClientID: h.ID, Persist: h.Persist, KeepAlive: h.KeepAlive, WillTopic: h.Will, WillBody: h.WillBody}
	if h.User != None {
		hello.User = h.User
	}
	if h.Password != None {
		hello.Password = h.Password
	}
	if err := f.Connect(hello); err != nil {
		return nil, err
	}
	return f, nil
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

// PublishPacket encodes a PUBLISH for MQTT 3.1.1.
func PublishPacket(flags byte, topic string, id uint16, body string) []byte {
	return rawmqtt.Publish{Flags: flags, ID: id, Topic: topic, Body: body}.Encode(rawmqtt.V311)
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
