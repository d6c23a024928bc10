package bus

import (
	"fmt"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// CheckTopic returns why the broker passes on no message with this topic, or nil. The error wraps
// ingest.ErrInvalid.
func CheckTopic(topic string) error {
	if err := mqtttopic.CheckGeneric(topic); err != nil {
		return fmt.Errorf("%w%.0w", err, ingest.ErrInvalid)
	}
	return nil
}

// MaxMessage is the highest [Limit]. Such a message fits into one record of the log with its topic and
// its sender.
const MaxMessage = 960 << 10

// Limit says how many bytes of payload and properties a new message may have (the setting
// mqtt.max_message). Zero stands for ingest.MaxMessage, which is the lowest limit.
type Limit int

// Bytes returns the limit.
func (l Limit) Bytes() int { return max(int(l), ingest.MaxMessage) }

// Allows reports whether a message may have size bytes.
func (l Limit) Allows(size int) bool { return size <= l.Bytes() }

// Check is [Limit.Check] with the highest limit.
func Check(m *Message) error { return Limit(MaxMessage).Check(m) }

// Check returns why the broker refuses a message, or nil. The error wraps ingest.ErrInvalid or
// ingest.ErrTooLarge.
func (l Limit) Check(m *Message) error {
	if size := len(m.Payload) + len(m.Properties); !l.Allows(size) {
		return fmt.Errorf("the message has %d bytes; at most %d are allowed (mqtt.max_message)%.0w", size, l.Bytes(), ingest.ErrTooLarge)
	}
	if m.QoS > 2 {
		return fmt.Errorf("the QoS is %d, but must be 0, 1 or 2%.0w", m.QoS, ingest.ErrInvalid)
	}
	return CheckTopic(m.Topic)
}
