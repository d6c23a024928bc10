package bench

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// amqpWire sends messages, or batches of them, as frames that are made once: the generator
// shares the machine with the node.
type amqpWire struct{ batch int }

func (amqpWire) listener() string { return "amqps" }

// Handles of the links of a connection.
const (
	eventsHandle   = 0
	commandsHandle = 1
)

var errLinkEnded = errors.New("the node closed an AMQP link")

// signIn speaks SASL, opens the connection and attaches its links.
func (amqpWire) signIn(c *loadConn, d mqttClient, listen bool) error {
	b := openAMQP(d.host, d.id+"@sas."+d.host, d.password, 2048)
	b = append(b, amqpFrame(codec.FrameAMQP, &codec.Attach{Name: "events", Handle: eventsHandle, Source: &codec.Source{}, Target: &codec.Target{Address: "/devices/" + d.id + "/messages/events"}})...)
	if listen {
		handle, next := uint32(commandsHandle), uint32(0)
		b = append(b, amqpFrame(codec.FrameAMQP, &codec.Attach{Name: "commands", Handle: handle, Receiver: true, Source: &codec.Source{Address: "/devices/" + d.id + "/messages/devicebound"}, Target: &codec.Target{}})...)
		b = append(b, amqpFrame(codec.FrameAMQP, &codec.Flow{NextIncomingID: &next, IncomingWindow: 2048, OutgoingWindow: 2048, Handle: &handle, LinkCredit: 1})...)
	}
	if _, err := c.Write(b); err != nil {
		return err
	}
	awaited := 1
	if listen {
		awaited++
	}
	return awaitAMQP(c, func(body codec.Body) bool {
		switch f := body.(type) {
		case *codec.Attach:
			if f.Handle == commandsHandle {
				awaited--
			}
		case *codec.Flow:
			if f.Handle != nil && *f.Handle == eventsHandle {
				awaited--
			}
		}
		return awaited == 0
	})
}

// openAMQP is what a client begins with: SASL, open and a session.
func openAMQP(host, user, token string, window uint32) []byte {
	b := append([]byte("AMQP\x03\x01\x00\x00"), amqpFrame(codec.FrameSASL, &codec.SASLInit{
		Mechanism: "PLAIN", Response: []byte("\x00" + user + "\x00" + token), Hostname: host,
	})...)
	b = append(b, "AMQP\x00\x01\x00\x00"...)
	b = append(b, amqpFrame(codec.FrameAMQP, &codec.Open{ContainerID: user, Hostname: host, MaxFrameSize: 64 << 10, ChannelMax: 1})...)
	return append(b, amqpFrame(codec.FrameAMQP, &codec.Begin{RemoteChannel: -1, IncomingWindow: window, OutgoingWindow: window, HandleMax: 8191})...)
}

// OpenAMQP signs in with SASL PLAIN, opens the connection, and begins a session on channel 0 whose
// window never fills. It returns the reader for the frames that follow.
func OpenAMQP(conn io.ReadWriter, host, user, token string) (*bufio.Reader, error) {
	if _, err := conn.Write(openAMQP(host, user, token, AMQPWindow)); err != nil {
		return nil, err
	}
	r := bufio.NewReader(conn)
	return r, awaitAMQP(&loadConn{r: r}, func(body codec.Body) bool {
		_, begun := body.(*codec.Begin)
		return begun
	})
}

// AMQPWindow is the window of the session that OpenAMQP begins.
const AMQPWindow = 1 << 30

// awaitAMQP reads the answers to what openAMQP has sent, and to attaches, until done is true.
func awaitAMQP(c *loadConn, done func(codec.Body) bool) error {
	if _, err := c.r.Discard(8); err != nil {
		return err
	}
	for {
		body, err := codec.ReadFrame(c.r)
		if err != nil {
			return err
		}
		switch f := body.(type) {
		case *codec.SASLOutcome:
			if f.Code != codec.SASLOK {
				return fmt.Errorf("SASL authentication failed with code %d", f.Code)
			}
			if _, err := c.r.Discard(8); err != nil {
				return err
			}
		case *codec.Detach:
			return fmt.Errorf("%w: %w", errLinkEnded, f.Error)
		case *codec.Close:
			return fmt.Errorf("%w: %w", errLinkEnded, f.Error)
		default:
			if done(body) {
				return nil
			}
		}
	}
}

func amqpFrame(kind byte, body codec.Body) []byte {
	b, at := codec.BeginFrame(nil, kind, 0)
	return codec.EndFrame(body.Append(b), at)
}

func (l amqpWire) messages(payloads [][]byte) func(mqttClient) func([]byte, uint32) []byte {
	frames := make([]numberedFrame, loadVariants)
	for i := range frames {
		part := make([][]byte, l.batch)
		for j := range part {
			part[j] = payloads[(i*l.batch+j)%len(payloads)]
		}
		frames[i] = l.frame(part)
	}
	return func(d mqttClient) func([]byte, uint32) []byte {
		return func(b []byte, n uint32) []byte { return frames[d.variant(n, len(frames))].append(b, n) }
	}
}

// numberedFrame is a transfer with the places of its delivery id and tag.
type numberedFrame struct {
	bytes   []byte
	id, tag int
}

// append numbers the frame: a number above 255 always takes four bytes.
func (f *numberedFrame) append(b []byte, n uint32) []byte {
	const first = 1 << 16
	from := len(b)
	b = append(b, f.bytes...)
	binary.BigEndian.PutUint32(b[from+f.id:], first+n)
	binary.BigEndian.PutUint32(b[from+f.tag:], first+n)
	return b
}

// frame is a message, or a batch of several.
func (l amqpWire) frame(payloads [][]byte) numberedFrame {
	id := uint32(0xA1B2C3D4)
	mark := binary.BigEndian.AppendUint32(nil, id)
	m, format := codec.Message{Data: payloads}, uint32(codec.FormatMessage)
	if l.batch > 1 {
		m, format = codec.Message{Data: make([][]byte, l.batch)}, codec.FormatBatch
		for i, p := range payloads {
			one := codec.Message{Data: [][]byte{p}}
			m.Data[i] = one.Append(nil)
		}
	}
	frame := amqpFrame(codec.FrameAMQP, &codec.Transfer{Handle: eventsHandle, DeliveryID: &id, DeliveryTag: mark, MessageFormat: format, Payload: m.Append(nil)})
	at := bytes.Index(frame, mark)
	return numberedFrame{frame, at, at + 4 + bytes.Index(frame[at+4:], mark)}
}

func (amqpWire) acked(c *loadConn) (int, error) {
	body, err := codec.ReadFrame(c.r)
	if err != nil {
		return 0, err
	}
	switch f := body.(type) {
	case *codec.Disposition:
		if f.State.Outcome != codec.Accepted {
			return 0, fmt.Errorf("the node did not accept a message (AMQP outcome %d): %w", f.State.Outcome, f.State.Error)
		}
		return int(f.Last-f.First) + 1, nil
	case *codec.Detach:
		return 0, fmt.Errorf("%w: %w", errLinkEnded, f.Error)
	case *codec.End:
		return 0, fmt.Errorf("%w: %w", errLinkEnded, f.Error)
	case *codec.Close:
		return 0, fmt.Errorf("%w: %w", errLinkEnded, f.Error)
	}
	return 0, nil
}
