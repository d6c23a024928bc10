package definition

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
)

// The ways to set a field.
const (
	Desired = "desired" // a desired property
	Method  = "method"  // a direct method
	Topic   = "topic"   // a cloud-to-device message on an MQTT topic
)

// The placeholders of [Field.Payload] and of a topic.
const (
	valuePlaceholder  = "{{value}}"
	devicePlaceholder = "{{deviceId}}"
)

// Target returns the way to set a field, and the path of the property, the name of the method or the
// topic. The way is empty if the field is not writable.
func (f *Field) Target(deviceID string) (way, name string) {
	way, name, _ = strings.Cut(f.Write, ".")
	if way == Topic {
		name = strings.ReplaceAll(name, devicePlaceholder, deviceID)
	}
	return way, name
}

// NamesDevice reports whether the target of a write has the name of the device.
func (f *Field) NamesDevice() bool { return strings.Contains(f.Write, devicePlaceholder) }

// Content returns what a write sends for a value, which is JSON.
func (f *Field) Content(value []byte) string {
	if f.Payload != "" {
		return strings.ReplaceAll(f.Payload, valuePlaceholder, string(value))
	}
	var text string
	if way, _ := f.Target(""); way == Topic && json.Unmarshal(value, &text) == nil {
		return text // devices with their own topics expect ON, and not "ON"
	}
	return string(value)
}

// checkWrite returns the key of a mistake with the error.
func (f *Field) checkWrite() (key string, err error) {
	way, name := f.Target("id")
	switch {
	case f.Write == "" && f.Payload == "":
		return "", nil
	case !slices.Contains([]string{Desired, Method, Topic}, way) || name == "" || len(name) > maxExpression:
		return "write", fmt.Errorf("invalid value %.60q; write desired.PROPERTY, method.NAME or topic.TOPIC", f.Write)
	case way == Desired && slices.Contains(strings.Split(name, "."), ""):
		return "write", fmt.Errorf("the path %.60q has an empty name", name)
	case way == Topic && strings.ContainsAny(name, "{}"):
		return "write", errors.New("the only placeholder of a topic is " + devicePlaceholder)
	case way == Topic && device.CheckTopic(name) != nil:
		return "write", device.CheckTopic(name)
	case f.Payload == "":
	case !strings.Contains(f.Payload, valuePlaceholder) || len(f.Payload) > maxExpression:
		return "payload", fmt.Errorf("the payload needs the placeholder %s, and can have at most %d bytes", valuePlaceholder, maxExpression)
	case way != Topic && !json.Valid([]byte(f.Content([]byte(`"x"`)))):
		return "payload", errors.New(`the payload must be JSON with the placeholder outside quotes, such as {"level": ` + valuePlaceholder + "}")
	}
	return "", nil
}
