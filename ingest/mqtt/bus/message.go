package bus

import "time"

// Kind says how a [Principal] signs in.
type Kind uint8

// The kinds of principal. The numbers are stored.
const (
	Device Kind = 1
	User   Kind = 2
	Sink   Kind = 3
	Login  Kind = 4 // a shared login, whose clients have sessions like those of a user
)

// String returns "device", "user", "sink" or "login".
func (k Kind) String() string {
	switch k {
	case Device:
		return "device"
	case User:
		return "user"
	case Sink:
		return "sink"
	case Login:
		return "login"
	}
	return "unknown"
}

// Principal is whoever publishes or subscribes. The name of a module is DEVICE/MODULE.
type Principal struct {
	Kind Kind
	Name string
}

// String returns the kind and the name, such as "device plug-1".
func (p Principal) String() string { return p.Kind.String() + " " + p.Name }

// Message is an application message. Nobody changes a Message after the broker has delivered it.
type Message struct {
	Topic   string
	Payload []byte
	// Properties are the MQTT 5 properties that subscribers get unchanged, encoded as in a packet but
	// without the length: payload format, content type, response topic, correlation data and user properties.
	Properties []byte
	// Expiry is the message's lifetime in seconds. It counts only if Expires is set.
	Expiry  uint32
	Expires bool
	QoS     byte
	Retain  bool

	// The broker sets the following fields.
	From     Principal
	ClientID string // of a user's connection; a sink sets this field itself, to the topic that it reads
	Offset   int64  // position in the broker's log
	Time     int64  // of the publication, in Unix milliseconds
}

// Remaining returns how many seconds of the message's lifetime are left, and false if it has expired.
func (m *Message) Remaining(now time.Time) (seconds uint32, alive bool) {
	if !m.Expires {
		return 0, true
	}
	// Whole seconds, so that a message with a lifetime of 0 still reaches connected subscribers.
	waited := max(0, now.UnixMilli()-m.Time) / 1000
	if waited >= max(int64(m.Expiry), 1) {
		return 0, false
	}
	return m.Expiry - uint32(waited), true
}

// Will is the message that the broker publishes if a client's connection ends without DISCONNECT.
type Will struct {
	Message Message
	Delay   uint32 // seconds
	// Bag is the property bag of the will as a device's telemetry, and Telemetry is its body if that
	// differs from the payload. The server stores that telemetry itself, unless its node is killed.
	Bag       string
	Telemetry []byte
}

// Subscription is a topic filter with its options.
type Subscription struct {
	// Filter is the text that the client sent, with the prefix $share/GROUP/ if it has one.
	Filter            string
	ID                uint32 // subscription identifier; 0 is none
	QoS               byte
	NoLocal           bool
	RetainAsPublished bool
	RetainHandling    byte // 0 sends retained messages, 1 only for a new subscription, 2 never
}

// Delivery is a PUBLISH for a subscriber, or a PUBREL if Message is nil.
type Delivery struct {
	Message  *Message
	IDs      []uint32 // subscription identifiers
	Expiry   uint32   // remaining seconds, if Message.Expires is set
	PacketID uint16   // at least FirstPacketID; 0 with QoS 0
	QoS      byte
	Retain   bool
	Dup      bool
	// TooLarge is set by [Outlet.Send] if it has dropped the message because the client takes no packet
	// of that size [MQTT-3.1.2-25].
	TooLarge bool
}

// FirstPacketID is the lowest packet ID of a [Delivery]. Cloud-to-device messages on the same
// connection count from 1, so the two rarely want the same ID.
const FirstPacketID = 1 << 15
