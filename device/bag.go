package device

import (
	"net/url"
	"strings"
)

// Bag is the properties of a message in the canonical form of the device log (azure-iot-wire 2.3).
type Bag string

// Property returns an application property, or a system property such as $.mid.
func (b Bag) Property(name string) (value string, ok bool) {
	for pair := range strings.SplitSeq(string(b), "&") {
		if key, value, _ := strings.Cut(pair, "="); unescapeBag(key) == name {
			return unescapeBag(value), true
		}
	}
	return "", false
}

// HasTopic reports whether the bag may have the MQTT topic of its message. Unlike [Bag.Topic], it allocates nothing.
func (b Bag) HasTopic() bool { return strings.Contains(string(b), "topic=") }

// Topic returns the MQTT topic of a message, or "" if the message came in another way.
func (b Bag) Topic() string {
	if !b.HasTopic() {
		return ""
	}

	topic, _ := b.Property("topic")
	return topic
}

// EachApplicationProperty calls yield for each application property, until yield returns false.
func (b Bag) EachApplicationProperty(yield func(name, value string) bool) {
	for pair := range strings.SplitSeq(string(b), "&") {
		key, value, _ := strings.Cut(pair, "=")
		if key = unescapeBag(key); key != "" && !strings.HasPrefix(key, "$.") && !yield(key, unescapeBag(value)) {
			return
		}
	}
}

// IDs returns the message id and the correlation id. Nearly all bags have neither.
func (b Bag) IDs() (message, correlation string) {
	if !strings.Contains(string(b), ".mid=") && !strings.Contains(string(b), ".cid=") {
		return "", ""
	}
	for pair := range strings.SplitSeq(string(b), "&") {
		switch name, value, _ := strings.Cut(pair, "="); name {
		case "$.mid", "%24.mid":
			message = unescapeBag(value)
		case "$.cid", "%24.cid":
			correlation = unescapeBag(value)
		}
	}
	return message, correlation
}

// unescapeBag decodes percent-encoding, and returns malformed text unchanged.
func unescapeBag(s string) string {
	if v, err := url.PathUnescape(s); err == nil {
		return v
	}
	return s
}
