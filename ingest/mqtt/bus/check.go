package bus

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// CheckTopic returns why the broker passes on no message with this topic, or nil. The error wraps
// ingest.ErrInvalid.
func CheckTopic(topic string) error {
	switch err := mqtttopic.CheckTopic(topic); {
	case err != nil:
		return fmt.Errorf("%w%.0w", err, ingest.ErrInvalid)
	case mqtttopic.IsAzure(topic):
		return fmt.Errorf("the topic follows the conventions of Azure IoT Hub, so only the hub and its device can use it%.0w", ingest.ErrInvalid)
	case strings.HasPrefix(topic, "$share/"), strings.HasPrefix(topic, "$SYS/"):
		return fmt.Errorf("topics that begin with $share/ or $SYS/ are reserved%.0w", ingest.ErrInvalid)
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
