package device

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/plainjson"
)

// TopicProperty is the application property by which a sender of the service API gives a
// cloud-to-device message an MQTT topic. The device does not receive the property.
const TopicProperty = "gemello-mqtt-topic"

// CheckTopic returns why a message or request cannot have an MQTT topic, or nil. The error wraps
// ErrArgument.
func CheckTopic(topic string) error {
	if err := mqtttopic.CheckGeneric(topic); err != nil {
		return fmt.Errorf("%w: cannot use the MQTT topic %.80q: %w", ErrArgument, topic, err)
	}
	return nil
}

// TakeTopicProperty moves the property [TopicProperty] from the message's bag to its Topic. The error
// wraps ErrArgument.
func (n *NewCommand) TakeTopicProperty() error {
	var kept []string
	found := false
	for pair := range strings.SplitSeq(n.Bag, "&") {
		key, value, _ := strings.Cut(pair, "=")
		if !strings.EqualFold(unescapeBag(key), TopicProperty) {
			kept = append(kept, pair)
			continue
		}
		if n.Topic != "" {
			return fmt.Errorf("%w: the message has more than one MQTT topic; remove the property %s", ErrArgument, TopicProperty)
		}
		n.Topic, found = unescapeBag(value), true
		if err := CheckTopic(n.Topic); err != nil {
			return err
		}
		n.Size -= len(TopicProperty)
	}
	if found {
		n.Bag = strings.Join(kept, "&")
	}
	return nil
}

// Receiver says which commands of a queue a client takes. The zero Receiver takes the commands
// without an MQTT topic.
type Receiver struct {
	Topics     []string // of the commands that it also takes
	OnlyTopics bool     // it takes no command without a topic
}

// Takes reports whether the client takes a command.
func (r Receiver) Takes(c *Command) bool {
	if c.Topic == "" {
		return !r.OnlyTopics
	}
	return slices.Contains(r.Topics, c.Topic)
}

// QueuedCommand is a command in the listing of a queue.
type QueuedCommand struct {
	Command
	// Waits says why the device does not get the command now. It is empty if nothing is known to hinder
	// the delivery.
	Waits string
}

// jobTopic returns the MQTT topic of a job for one device. An ID contains no slash, and [CheckTopic]
// refuses the result if the ID contains a wildcard.
func jobTopic(topic string, ref Ref) string {
	return strings.ReplaceAll(topic, "{{deviceId}}", ref.Device)
}

// checkJobTopics refuses a placeholder that [jobTopic] has not replaced.
func checkJobTopics(topics ...string) error {
	for _, topic := range topics {
		if strings.Contains(topic, "{{") || strings.Contains(topic, "{id}") || strings.Contains(topic, "{deviceId}") {
			return fmt.Errorf("%w: the job's MQTT topic has an unknown placeholder; only {{deviceId}} is replaced", ErrArgument)
		}
	}
	return nil
}

// checkTopics checks the topics of a call that has at least one of them.
func (c *MethodCall) checkTopics() error {
	if c.Topic == "" || c.ResponseTopic == "" {
		return fmt.Errorf("%w: a direct method call on MQTT topics needs both a topic and a response topic", ErrArgument)
	}
	if err := CheckTopic(c.Topic); err != nil {
		return err
	}
	return CheckTopic(c.ResponseTopic)
}

// TopicRequest returns what a call publishes on its MQTT topic: the text of a JSON string, nothing for
// null, and any other payload as it is.
func (c *MethodCall) TopicRequest() []byte {
	var text string
	if json.Unmarshal(c.Payload, &text) == nil {
		return []byte(text)
	}
	return c.Payload
}

// TopicResponse returns a device's message on a response topic as the JSON payload of a method's
// result. JSON is kept, other text becomes a string, and binary data becomes {"base64":"..."}.
func TopicResponse(body []byte) []byte {
	var value any = string(body)
	switch {
	case !utf8.Valid(body):
		value = map[string][]byte{"base64": body}
	case len(body) == 0, json.Valid(JSONText(body)):
		return body
	}
	return append(plainjson.Encode(value), '\n')
}
