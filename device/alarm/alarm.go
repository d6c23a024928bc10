package alarm

import (
	"encoding/json"
	"time"
)

// Alarm is the state of one rule for one key.
type Alarm struct {
	Rule string `json:"rule"`
	Key  string `json:"key"`
	// DeviceID is the device whose message raised the alarm. It is empty if the message names no device.
	DeviceID string   `json:"deviceId,omitempty"`
	Severity Severity `json:"severity"`
	// State is Raised or Acknowledged while the alarm is active, and Cleared afterwards.
	State State `json:"state"`
	// Since is when the alarm was last raised.
	Since          time.Time `json:"since"`
	Acknowledged   bool      `json:"acknowledged"`
	AcknowledgedAt time.Time `json:"acknowledgedAt,omitzero"`
	AcknowledgedBy string    `json:"acknowledgedBy,omitempty"`
	Note           string    `json:"note,omitempty"`
	ClearedAt      time.Time `json:"clearedAt,omitzero"`
	// Muted says that the alarm or its rule is muted, and MutedUntil says until when.
	Muted      bool      `json:"muted"`
	MutedUntil time.Time `json:"mutedUntil,omitzero"`
	// Flapping says that the alarm was raised at least FlapRaises times within the last FlapWindow.
	Flapping bool `json:"flapping"`
	// Values is a JSON object with the values that raised the alarm.
	Values json.RawMessage `json:"values"`
}

// An alarm is flapping if it was raised FlapRaises times within FlapWindow.
const (
	FlapRaises = 5
	FlapWindow = time.Hour
)

// Limits on the texts of an alarm, in bytes.
const (
	MaxKeyBytes    = 256
	MaxValuesBytes = 2048
	MaxNoteBytes   = 1024
)
