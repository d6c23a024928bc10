package state

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Message is a published message as a record.
type Message struct {
	bus.Message
	// Conn is the connection that published a retained message or left a will. It is 0 for other
	// messages, and if the publisher has no stored session.
	Conn uint64
	// Joined orders the connections of one client: it is the log's position when the connection that
	// published a retained message began, plus 1. It is 0 for other messages.
	Joined int64
	Will   bool
}

// Bits of a message's flags. The two lowest bits are the QoS.
const (
	flagRetain = 4 << iota
	flagExpires
	flagConn
	flagWill
	flagJoined
)

// MaxOverhead is the most that AppendMessage adds to the texts and bytes of a message.
const MaxOverhead = 56

// AppendMessage appends the value of a message's record. Offset and Time are not part of the value.
func AppendMessage(b []byte, m *Message) []byte {
	flags := m.QoS
	if m.Retain {
		flags |= flagRetain
	}
	if m.Expires {
		flags |= flagExpires
	}
	if m.Conn != 0 {
		flags |= flagConn
	}
	if m.Joined != 0 {
		flags |= flagJoined
	}
	if m.Will {
		flags |= flagWill
	}
	b = append(b, version1, kindMessage, flags, byte(m.From.Kind))
	if m.Expires {
		b = binary.BigEndian.AppendUint32(b, m.Expiry)
	}
	if m.Conn != 0 {
		b = binary.BigEndian.AppendUint64(b, m.Conn)
	}
	if m.Joined != 0 {
		b = binary.BigEndian.AppendUint64(b, uint64(m.Joined))
	}
	for _, length := range [...]int{len(m.From.Name), len(m.ClientID), len(m.Topic), len(m.Properties)} {
		b = binary.AppendUvarint(b, uint64(length))
	}
	b = append(append(append(b, m.From.Name...), m.ClientID...), m.Topic...)
	return append(append(b, m.Properties...), m.Payload...)
}

var errMessage = errors.New("the record of a message is damaged")

func decodeMessage(b []byte) (*Message, error) {
	if len(b) < 4 || b[0] != version1 || b[1] != kindMessage || b[2]&3 == 3 || b[2] >= flagJoined<<1 {
		return nil, errMessage
	}
	flags, m := b[2], &Message{}
	m.QoS, m.Retain, m.Expires, m.Will = flags&3, flags&flagRetain != 0, flags&flagExpires != 0, flags&flagWill != 0
	m.From.Kind, b = bus.Kind(b[3]), b[4:]
	if m.Expires {
		if len(b) < 4 {
			return nil, errMessage
		}
		m.Expiry, b = binary.BigEndian.Uint32(b), b[4:]
	}
	if flags&flagConn != 0 {
		if len(b) < 8 {
			return nil, errMessage
		}
		m.Conn, b = binary.BigEndian.Uint64(b), b[8:]
	}
	if flags&flagJoined != 0 {
		if len(b) < 8 {
			return nil, errMessage
		}
		m.Joined, b = int64(binary.BigEndian.Uint64(b)), b[8:]
	}
	var ends [4]int // of the name, the client ID, the topic and the properties
	end := 0
	for i := range ends {
		length, n := binary.Uvarint(b)
		if n <= 0 || length > math.MaxInt32/4 {
			return nil, errMessage
		}
		end += int(length)
		ends[i], b = end, b[n:]
	}
	if end > len(b) {
		return nil, errMessage
	}
	texts := string(b[:ends[2]])
	m.From.Name, m.ClientID, m.Topic = texts[:ends[0]], texts[ends[0]:ends[1]], texts[ends[1]:]
	m.Properties, m.Payload = b[ends[2]:end:end], b[end:len(b):len(b)]
	return m, nil
}

// messageOverhead is the memory that a message takes besides its texts and bytes.
const messageOverhead = 224

// SizeOf returns the memory that a message takes.
func SizeOf(m *bus.Message) int64 {
	return int64(messageOverhead + len(m.From.Name) + len(m.ClientID) + len(m.Topic) + len(m.Properties) + len(m.Payload))
}
