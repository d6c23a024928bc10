package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
)

// keptSession is an MQTT 3.1.1 connection of the device fleet-4 without CleanSession. Only this
// version of MQTT has sessions that never expire, and the MQTT client of the tests lacks it.
type keptSession struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

// First bytes of MQTT packets.
const (
	mqttConnect   = 0x10
	mqttSubscribe = 0x82
)

// resumeSession connects and reports whether the hub had a session for the device.
func resumeSession(t *testing.T, h *killedHub, key credential.Key) (s *keptSession, present bool) {
	t.Helper()
	info, _ := h.at()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", info.Listen["mqtt"][0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(testWithin)); err != nil {
		t.Fatal(err)
	}
	s = &keptSession{t, conn, bufio.NewReader(conn)}
	const level, userAndPassword, keepAlive = 4, 0xc0, 60
	body := append(appendMQTTText(nil, "MQTT"), level, userAndPassword, 0, keepAlive)
	body = appendMQTTText(body, "fleet-4")
	body = appendMQTTText(body, info.Hostnames[0]+"/fleet-4/?api-version=2021-04-12")
	body = appendMQTTText(body, credential.Sign(info.Hostnames[0]+"/devices/fleet-4", time.Now().Add(time.Hour), key, ""))
	s.send(mqttConnect, body)
	ack := s.receive()
	if len(ack) != 2 || ack[1] != 0 {
		t.Fatalf("CONNACK %x", ack)
	}
	return s, ack[0] == 1
}

func appendMQTTText(dst []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(text))), text...)
}

func (s *keptSession) send(first byte, body []byte) {
	s.t.Helper()
	if _, err := s.conn.Write(append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...)); err != nil {
		s.t.Fatal(err)
	}
}

// receive returns the next packet without its fixed header.
func (s *keptSession) receive() []byte {
	s.t.Helper()
	if _, err := s.in.ReadByte(); err != nil {
		s.t.Fatal(err)
	}
	length, err := binary.ReadUvarint(s.in)
	if err != nil {
		s.t.Fatal(err)
	}
	body := make([]byte, length)
	if _, err := io.ReadFull(s.in, body); err != nil {
		s.t.Fatal(err)
	}
	return body
}

// writeReleasedSession leaves a session that is subscribed to desired properties.
func writeReleasedSession(t *testing.T, h *killedHub, key credential.Key) {
	t.Helper()
	s, _ := resumeSession(t, h, key)
	const packetID, qos = 1, 0
	s.send(mqttSubscribe, append(appendMQTTText([]byte{0, packetID}, "$iothub/twin/PATCH/properties/desired/#"), qos))
	if ack := s.receive(); !bytes.Equal(ack, []byte{0, packetID, qos}) {
		t.Fatalf("SUBACK %x", ack)
	}
	s.conn.Close()
}

// checkReleasedSession expects a change of desired properties without subscribing to them.
func checkReleasedSession(t *testing.T, h *killedHub, key credential.Key) {
	t.Helper()
	s, present := resumeSession(t, h, key)
	defer s.conn.Close()
	if !present {
		t.Fatal("the MQTT session of fleet-4 is gone")
	}
	mark := fmt.Sprint("at ", time.Now().UnixNano())
	h.must("PATCH", "/twins/fleet-4", map[string]any{"properties": map[string]any{"desired": map[string]any{"mark": mark}}}, nil)
	if got := s.receive(); !bytes.Contains(got, []byte(mark)) {
		t.Errorf("the resumed session got %q", got)
	}
}
