package pubsub

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
)

// filter matches the topics of all publishers, which a device may use without a rule.
const filter = "tele/+/bench"

func topicOf(clientID string) string { return strings.Replace(filter, "+", clientID, 1) }

// shape is the load of one round.
type shape struct {
	publishers, subscribers int
	messages                int           // of all publishers together
	interval                time.Duration // between two messages; 0: as fast as possible
}

func (o *Options) shapeOf(workload string) shape {
	switch workload {
	case FanIn:
		return shape{o.Publishers, 1, o.Deliveries, 0}
	case FanOut:
		return shape{1, o.Subscribers, max(1, o.Deliveries/o.Subscribers), 0}
	}
	interval := time.Second / time.Duration(o.Rate)
	return shape{o.Publishers, 1, max(1, int(o.Duration/interval)), interval}
}

// exchange is the MQTT side of the clients of one round. It makes their packets, and checks and counts what
// they receive. It does no I/O.
type exchange struct {
	shape
	window, payload int
	clients         []client // the publishers, then the subscribers

	// Of the current phase, which has the messages from first up to end.
	first, end, released int
	acks, deliveries     int // that are still missing
	latencies            bench.Latencies
}

type client struct {
	rest []byte // the start of a packet that has not arrived whole
	out  []byte // not written yet

	// Of a publisher.
	packet   []byte
	next     int // number of its next message
	inFlight int
	id       uint16 // of its newest packet

	expected []int // of a subscriber: the next number from each publisher
}

func newExchange(s shape, o *Options, publishers []bench.Login) *exchange {
	x := &exchange{shape: s, window: o.Window, payload: o.Payload, clients: make([]client, s.publishers+s.subscribers)}
	payload := strings.TrimSuffix(emptyPayload, `"}`) + strings.Repeat("x", o.Payload-minPayload) + `"}`
	for i := range x.clients {
		if c := &x.clients[i]; i < s.publishers {
			c.packet, c.next = bench.Publish(topicOf(publishers[i].DeviceID), 0, []byte(payload)), i
		} else {
			for first := range s.publishers {
				c.expected = append(c.expected, first)
			}
		}
	}
	return x
}

// begin starts a phase with a number of messages.
func (x *exchange) begin(messages int) {
	x.first, x.end = x.end, x.end+messages
	x.acks, x.deliveries, x.latencies = messages, messages*x.subscribers, bench.Latencies{}
}

func (x *exchange) done() bool { return x.acks == 0 && x.deliveries == 0 }

// release lets the publishers send the messages that are due at a time since the start of the phase. It
// calls send for each publisher that may have packets to write.
func (x *exchange) release(now time.Duration, send func(publisher int) error) error {
	from, due := x.released, x.end
	if x.interval > 0 {
		due = min(due, x.first+int(now/x.interval)+1)
	}
	x.released = due
	for n := from; n < min(due, from+x.publishers); n++ {
		x.fill(&x.clients[n%x.publishers])
		if err := send(n % x.publishers); err != nil {
			return err
		}
	}
	return nil
}

// fill publishes as many released messages as the window has room for.
func (x *exchange) fill(c *client) {
	for ; c.inFlight < x.window && c.next < x.released; c.inFlight, c.next = c.inFlight+1, c.next+x.publishers {
		c.out, c.id = append(c.out, c.packet...), c.id%(1<<16-1)+1
		payload := len(c.out) - x.payload
		binary.BigEndian.PutUint16(c.out[payload-2:], c.id)
		var number [4]byte
		binary.BigEndian.PutUint32(number[:], uint32(c.next))
		hex.Encode(c.out[payload+len(payloadStart):], number[:])
	}
}

// receive handles the bytes that a client has read, which begin with its rest, and queues the replies.
func (x *exchange) receive(c *client, b []byte, now time.Duration) error {
	for len(b) >= 2 {
		length, n := binary.Uvarint(b[1:]) // MQTT encodes a length as Go does
		if n < 0 || length > readBuffer/2 {
			return fmt.Errorf("the broker sent a packet that is too long: % .8x", b)
		}
		if n == 0 || len(b) < 1+n+int(length) {
			break
		}
		switch body := b[1+n : 1+n+int(length)]; {
		case b[0] == 0x40 && c.inFlight > 0:
			c.inFlight--
			x.acks--
		case b[0] == 0x32 && c.expected != nil && len(body) >= 4+x.payload:
			if err := x.deliver(c, body[len(body)-x.payload-2:], now); err != nil {
				return err
			}
		default:
			return fmt.Errorf("the broker sent an unexpected packet: % .8x", b)
		}
		b = b[1+n+int(length):]
	}
	c.rest = append(c.rest[:0], b...)
	if c.packet != nil {
		x.fill(c)
	}
	return nil
}

// deliver checks and acknowledges a message, given from its packet ID on.
func (x *exchange) deliver(c *client, b []byte, now time.Duration) error {
	var number [4]byte
	digits, ok := bytes.CutPrefix(b[2:], []byte(payloadStart))
	if _, err := hex.Decode(number[:], digits[:8]); err != nil || !ok {
		return fmt.Errorf("a subscriber got a payload that nobody has published: %.40q", b[2:])
	}
	n := int(binary.BigEndian.Uint32(number[:]))
	expected := &c.expected[n%x.publishers]
	if n != *expected || n >= x.released {
		return fmt.Errorf("a message was lost, repeated or reordered: a subscriber got the number %d instead of %d", n, *expected)
	}
	*expected += x.publishers
	x.deliveries--
	if x.interval > 0 { // from when the message was due, so that a full window hides no delay
		x.latencies.Add(now - time.Duration(n-x.first)*x.interval)
	}
	c.out = append(c.out, 0x40, 2, b[0], b[1])
	return nil
}

// readBuffer is the most that a client reads at a time, in bytes.
const readBuffer = 256 << 10
