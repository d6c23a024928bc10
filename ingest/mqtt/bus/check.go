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

// Check returns why the broker refuses a message, or nil. The error wraps ingest.ErrInvalid or
// ingest.ErrTooLarge.
func Check(m *Message) error {
	if size := len(m.Payload) + len(m.Properties); size > ingest.MaxMessage {
		return fmt.Errorf("the message has %d bytes; at most %d are allowed%.0w", size, ingest.MaxMessage, ingest.ErrTooLarge)
	}
	if m.QoS > 2 {
		return fmt.Errorf("the QoS is %d, but must be 0, 1 or 2%.0w", m.QoS, ingest.ErrInvalid)
	}
	return CheckTopic(m.Topic)
}
