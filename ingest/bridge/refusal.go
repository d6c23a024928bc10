package bridge

import (
	"errors"

	"github.com/gemello/gemello/ingest"
)

// Reason says why a message was refused; it is a label of the metric.
type Reason string

// Reasons of refusals.
const (
	ReasonTopic         Reason = "topic"          // the topic does not fit the template
	ReasonDeviceID      Reason = "device_id"      // what it names can't be a device id
	ReasonNameCollision Reason = "name_collision" // the device ID belongs to another name
	ReasonTooLarge      Reason = "too_large"      // body and properties exceed the limit
	ReasonProperties    Reason = "properties"     // the properties can't be a property bag
	ReasonUnknownDevice Reason = "unknown_device" // the hub has no such device
	ReasonNotAuthorized Reason = "not_authorized" // the device is disabled
	ReasonInvalid       Reason = "invalid"        // the hub refuses the message
)

var reasons = []Reason{ReasonTopic, ReasonDeviceID, ReasonNameCollision, ReasonTooLarge, ReasonProperties,
	ReasonUnknownDevice, ReasonNotAuthorized, ReasonInvalid}

// Refusal is a message that is refused for good. Body belongs to the receiver.
type Refusal struct {
	Topic    string
	DeviceID string // or the name, if it maps to no ID; "" if the topic does not fit the template
	Body     []byte
	Reason   Reason
	Err      error
}

// refusalOf tells an error that stands from one that passes.
func refusalOf(err error) (Reason, bool) {
	switch {
	case errors.Is(err, ErrNameCollision):
		return ReasonNameCollision, true
	case errors.Is(err, ingest.ErrTooLarge):
		return ReasonTooLarge, true
	case errors.Is(err, ingest.ErrNotFound):
		return ReasonUnknownDevice, true
	case errors.Is(err, ingest.ErrUnauthorized):
		return ReasonNotAuthorized, true
	case errors.Is(err, ingest.ErrInvalid):
		return ReasonInvalid, true
	}
	return "", false
}
