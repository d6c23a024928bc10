package mqtttest

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/rawmqtt"
)

// The client waits for each acknowledgement, so it can reuse its packet IDs.
const (
	publishID   = 7
	subscribeID = 9
)

// Client is one MQTT connection. It has no goroutine and never reconnects, so it reads and writes only
// when the test says so. Methods that return no error fail the test, and belong on its goroutine.
type Client struct {
	T       testing.TB
	Conn    net.Conn
	Timeout time.Duration // of each read and write; required
	// If Park is set, a PUBLISH that arrives before an expected packet waits in Parked. Otherwise
	// that PUBLISH fails the test.
	Park   bool
	Parked []rawmqtt.Packet

	// Connect sets these fields. Code and Present come from the CONNACK.
	ID      string
	Level   byte
	Code    byte
	Present bool
}

// Connect sends a CONNECT and reads the CONNACK. A refusal sets Code and is not an error. After an
// error, the connection is closed.
func (c *Client) Connect(hello rawmqtt.Connect) error {
	c.ID, c.Level = hello.ClientID, hello.Level
	err := c.Write(hello.Encode())
	if err == nil {
		c.Conn.SetReadDeadline(time.Now().Add(c.Timeout))
		c.Code, c.Present, err = rawmqtt.ReadConnack(c.Conn, c.Level)
	}
	if err != nil {
		c.Conn.Close()
		return fmt.Errorf("no CONNACK: %w", err)
	}
	return nil
}

// Write sends the packets in one write.
func (c *Client) Write(packets ...[]byte) error {
	c.Conn.SetWriteDeadline(time.Now().Add(c.Timeout))
	_, err := c.Conn.Write(slices.Concat(packets...))
	return err
}

// Read returns the next packet from the connection.
func (c *Client) Read() (rawmqtt.Packet, error) {
	c.Conn.SetReadDeadline(time.Now().Add(c.Timeout))
	return rawmqtt.Read(c.Conn)
}

// Send is like [Client.Write], but fails the test on an error.
func (c *Client) Send(packets ...[]byte) {
	c.T.Helper()
	if err := c.Write(packets...); err != nil {
		c.fatalf("%v", err)
	}
}

// Expect returns the next packet, which must have the given type.
func (c *Client) Expect(packetType byte) rawmqtt.Packet {
	c.T.Helper()
	if packetType == rawmqtt.TypePublish && len(c.Parked) > 0 {
		p := c.Parked[0]
		c.Parked = c.Parked[1:]
		return p
	}
	for {
		p, err := c.Read()
		switch {
		case err != nil:
			c.fatalf("no packet of type %d: %v", packetType, err)
		case p.Type() == packetType:
			return p
		case p.Type() != rawmqtt.TypePublish || !c.Park:
			c.fatalf("packet %x %.80q, want type %d", p.First, p.Body, packetType)
		}
		c.Parked = append(c.Parked, p)
	}
}

// Publish sends a message with QoS 1 and waits for its PUBACK.
func (c *Client) Publish(topic, body string) {
	c.T.Helper()
	c.Send(rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: publishID, Topic: topic, Body: body}.Encode(c.Level))
	c.Acked(publishID)
}

// Acked expects the PUBACK for a packet ID, and returns its reason code.
func (c *Client) Acked(id uint16) byte {
	c.T.Helper()
	got, code, err := c.Expect(rawmqtt.TypePuback).Puback()
	if err != nil || got != id {
		c.fatalf("PUBACK %d (%v), want %d", got, err, id)
	}
	return code
}

// Subscribe subscribes to the filters, and returns the codes of the SUBACK.
func (c *Client) Subscribe(qos byte, filters ...string) []byte {
	c.T.Helper()
	c.Send(rawmqtt.Subscribe(c.Level, subscribeID, qos, filters...))
	p := c.Expect(rawmqtt.TypeSuback)
	id, codes, err := p.Suback(c.Level)
	const idAndEmptyProperties = 3
	if err != nil || id != subscribeID || len(p.Body) > idAndEmptyProperties+len(codes) {
		c.fatalf("SUBACK %x, want the ID %d and no properties", p.Body, subscribeID)
	}
	return codes
}

// Next returns the next PUBLISH without acknowledging it.
func (c *Client) Next() rawmqtt.Publish {
	c.T.Helper()
	m, err := c.Expect(rawmqtt.TypePublish).Publish(c.Level)
	if err != nil {
		c.fatalf("%v", err)
	}
	return m
}

// Received returns the next PUBLISH, and acknowledges it if its QoS requires that.
func (c *Client) Received() rawmqtt.Publish {
	c.T.Helper()
	m := c.Next()
	if m.QoS() > 0 {
		c.Send(rawmqtt.Puback(m.ID))
	}
	return m
}

// Ping waits for a PINGRESP, which shows that the server has handled all earlier packets.
func (c *Client) Ping() {
	c.T.Helper()
	c.Send(rawmqtt.Pingreq())
	if p := c.Expect(rawmqtt.TypePingresp); p.First != rawmqtt.TypePingresp<<4 {
		c.fatalf("PINGRESP with the first byte %x", p.First)
	}
}

// ExpectEnd waits for the server to end the connection. Only packets of the allowed types may arrive
// until then. ExpectEnd returns the last of them, or the zero value.
func (c *Client) ExpectEnd(allowed ...byte) (last rawmqtt.Packet) {
	c.T.Helper()
	for {
		p, err := c.Read()
		var netErr net.Error
		switch {
		case errors.As(err, &netErr) && netErr.Timeout(), errors.Is(err, rawmqtt.ErrTooLarge):
			c.fatalf("the connection is still open: %v", err)
		case err != nil:
			return last
		case !slices.Contains(allowed, p.Type()):
			c.fatalf("packet %x %.80q, want the end", p.First, p.Body)
		}
		last = p
	}
}

// Ended is like [Client.ExpectEnd], and allows the messages and PUBACKs that are still in flight.
func (c *Client) Ended() {
	c.T.Helper()
	c.ExpectEnd(rawmqtt.TypePublish, rawmqtt.TypePuback)
}

// Leave sends a DISCONNECT and waits until the server has closed the connection.
func (c *Client) Leave() {
	c.T.Helper()
	c.Send(rawmqtt.Disconnect())
	c.Ended()
	c.Conn.Close()
}

func (c *Client) fatalf(format string, args ...any) {
	c.T.Helper()
	c.T.Fatalf("MQTT client %q: %s", c.ID, fmt.Sprintf(format, args...))
}
