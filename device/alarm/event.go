package alarm

import (
	"encoding/json"
	"time"
)

// DefaultEventsTopic is the topic of alarm events, unless the hub was given another name for it.
const DefaultEventsTopic = "alarm-events"

// OriginHeader is the record header that has [Event.Origin] in decimal. It decides which limited users can
// see the event, whatever the rule's name and the device's ID mean later.
const OriginHeader = "alarm-origin"

// State is a step in the life of an alarm.
type State string

// An alarm is raised, may be acknowledged once, and is cleared. It can then be raised again.
const (
	Raised       State = "raised"
	Acknowledged State = "acknowledged"
	Cleared      State = "cleared"
)

// Reason says why an alarm was raised or cleared although no message did that.
type Reason string

// NoData is the reason of an alarm that Rule.NoData has raised, until the event that clears the alarm.
const NoData Reason = "no-data"

// NoDataDescription takes the place of the rule's description in the events of an alarm about missing data.
const NoDataDescription = "This alarm is about missing data, without which the rule cannot check its condition. If no data arrives, check the device and its gateway."

// The reasons for clearing an alarm.
const (
	DeviceDeleted  Reason = "device-deleted"
	DeviceLeft     Reason = "device-not-selected" // the device does not match Rule.Devices any more
	DeviceDisabled Reason = "device-disabled"     // only for alarms about silence or missing data
	RuleDeleted    Reason = "rule-deleted"
	RuleChanged    Reason = "rule-changed" // an edit gave the rule another topic or key, or removed NoData
	Manual         Reason = "manual"       // a user has cleared the alarm
	TimedOut       Reason = "timed-out"    // the raising condition was not seen for Rule.ClearAfter
)

// Event is one change of an alarm. Its JSON is a row of the topic of alarm events.
type Event struct {
	Rule string `json:"rule"`
	Key  string `json:"key"`
	// DeviceID is null if the alarm belongs to no device.
	DeviceID *string `json:"deviceId"`
	// Time is when the change happened, in the rule's time. It never decreases for one alarm.
	Time     time.Time `json:"time"`
	State    State     `json:"state"`
	Severity Severity  `json:"severity"`
	// Muted says that the alarm or its rule was muted, so that only the sinks of an [Audience] get the event.
	Muted    bool `json:"muted"`
	Flapping bool `json:"flapping"`
	// Since is when the alarm was raised. With Rule and Key, it identifies the events of one incident.
	Since time.Time `json:"since"`
	// Values is a JSON object. It has the values of the message that cleared the alarm if there is such
	// a message, and otherwise the values that raised the alarm.
	Values json.RawMessage `json:"values"`
	// By has acknowledged the alarm, or ClearedBy has cleared it. Note is what that user has written.
	By        string `json:"acknowledgedBy,omitempty"`
	ClearedBy string `json:"clearedBy,omitempty"`
	Note      string `json:"note,omitempty"`
	Reason    Reason `json:"reason,omitempty"`
	// NoData marks all events of an alarm about missing data, including the event that clears it.
	NoData bool `json:"noData,omitempty"`
	// Notify and Description are those of the rule at the time of the change, but see [NoDataDescription].
	Notify      []string `json:"notify,omitempty"`
	Description string   `json:"description,omitempty"`
	// Reminder, from 1, and Escalated mark the repetitions of a raise that sinks get because nobody has
	// acknowledged the alarm. No row of the topic has them. The Time of a reminder is when it was due.
	Reminder  int  `json:"reminder,omitempty"`
	Escalated bool `json:"escalated,omitempty"`
	// Present and PresentAt are as in [Alarm]. Only announcements have them, and no row of the topic.
	Present   json.RawMessage `json:"present,omitempty"`
	PresentAt time.Time       `json:"presentAt,omitzero"`
	// Origin is when the alarm was raised, in Unix milliseconds of the hub's time. It is 0 unless the alarm
	// depends on one device alone. The record has it in [OriginHeader].
	Origin int64 `json:"-"`
	// Audience is nil for most events. The record has it in [AudienceHeader].
	Audience *Audience `json:"-"`
}
