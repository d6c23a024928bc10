package mqtt

import (
	"fmt"

	"github.com/gemello/gemello/ingest"
)

// reportViolation passes a client's mistake that ended its connection to Options.Refused.
// MQTT 3.1.1 cannot tell the client why it was disconnected, so the operator needs to see
// the cause. The topic is not part of Refusal.Cause, so a device that tries many topics
// still counts as one refusal. about has already passed through visible.
func (c *conn) reportViolation(cause *violation, about string) {
	if c.s.refused == nil {
		return
	}
	if text := c.explainViolation(cause, about); text != "" {
		c.s.tellRefused(c, cause.label, fmt.Errorf("%w because %s", ingest.ErrDisconnected, text))
	}
}

// explainViolation returns the cause and the remedy, or "" if the client made no mistake.
func (c *conn) explainViolation(cause *violation, about string) string {
	switch cause {
	case errReceiveMax:
		return fmt.Sprintf("the client sent more than %d QoS 2 messages without completing them; send fewer at once, or use QoS 1", c.s.limits.ReceiveMaximum)
	case errAliasMemory:
		return "the user's share of the pool mqtt-buffers has no room for its topic aliases; use fewer aliases or fewer connections"
	}
	if c.isUser() && cause != errSlow && cause != errHubBusy {
		return fmt.Sprintf("the client sent an invalid MQTT packet (%s); check the user's MQTT client", cause.label)
	}
	own := c.id.telemetryTopic()
	switch cause {
	case errGenericTopic:
		return fmt.Sprintf(`the device published to the unknown topic "%s"; publish telemetry to %s, or set mqtt.generic: true to accept the device's own topics`, about, own)
	case errUnknownTopic:
		return fmt.Sprintf(`the device published to the unknown topic "%s"; publish telemetry to %s`, about, own)
	case errForeignTopic:
		return fmt.Sprintf(`the device published to "%s", which belongs to another device or module; publish telemetry to %s`, about, own)
	case errQoS:
		return fmt.Sprintf(`the device published to "%s" with QoS 2; use QoS 0 or 1, or set mqtt.generic: true`, about)
	case errBag:
		return fmt.Sprintf(`the message properties in the topic "%s" are invalid; write them as URL-encoded NAME=VALUE pairs joined by &`, about)
	case errMessageSize, errPacketSize:
		return fmt.Sprintf("the device sent a message that is too large; keep the body and properties within %d KiB", ingest.MaxMessage>>10)
	case errTopicSize:
		return "the device published to a topic that is too long; send fewer or shorter message properties"
	case errSlow, errHubBusy:
		return ""
	}
	label := cause.label
	if about != "" {
		label += ": " + about
	}
	return fmt.Sprintf("the device sent an invalid MQTT packet (%s); check the device's MQTT client", label)
}
