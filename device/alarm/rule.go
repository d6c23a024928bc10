package alarm

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/duration"
)

// TooOld is the age at which a measurement becomes unusable for a rule without NoData. A device that reports
// once a day stays within it.
const TooOld = 26 * time.Hour

// Rule is an alarm rule as a user wrote it. Exactly one of When and Silent is set.
//
// The YAML names are the keys in the configuration file. A field with a usage is also a flag of
// "gemello alarm apply".
type Rule struct {
	Name        string   `json:"name" yaml:"name"`
	When        string   `json:"when,omitempty" yaml:"when" usage:"SQL condition that raises the alarm, such as 'temperature > 30'"`
	Clear       string   `json:"clear,omitempty" yaml:"clear" usage:"SQL condition that clears the alarm (default: the raising condition is false)"`
	For         string   `json:"for,omitempty" yaml:"for" usage:"how long the raising condition must hold before the alarm is raised, such as 5m (default: 0)"`
	Remember    string   `json:"remember,omitempty" yaml:"remember" usage:"give a field that a message lacks the device's last value, if that value is at most this old, such as 1h or forever"`
	NoData      string   `json:"noData,omitempty" yaml:"no_data" usage:"also raise the alarm when a device has given the condition no usable value for this long, such as 15m"`
	ClearFor    string   `json:"clearFor,omitempty" yaml:"clear_for" usage:"how long the clearing condition must hold before the alarm is cleared, such as 5m (default: 0)"`
	ClearAfter  string   `json:"clearAfter,omitempty" yaml:"clear_after" usage:"also clear the alarm when no message has met the raising condition for this long, such as 10m"`
	Silent      string   `json:"silent,omitempty" yaml:"silent" usage:"raise the alarm when a device has sent nothing for this long, such as 10m"`
	Severity    Severity `json:"severity,omitempty" yaml:"severity" usage:"severity of the alarms: critical, major, minor, warning or info (default: warning)"`
	Devices     string   `json:"devices,omitempty" yaml:"devices" limit:"nonempty" usage:"device query condition that selects the devices, such as \"tags.site = 'milan'\" (default: all devices)"`
	Topic       string   `json:"topic,omitempty" yaml:"topic" usage:"topic whose rows the rule reads (default: the messages of devices)"`
	Key         string   `json:"key,omitempty" yaml:"key" usage:"field or SQL expression for whose values the rule has one alarm each (default: deviceId)"`
	TimestampBy string   `json:"timestampBy,omitempty" yaml:"timestamp_by" usage:"field or SQL expression that holds the event time of a message (default: the arrival time)"`
	OutOfOrder  string   `json:"outOfOrder,omitempty" yaml:"out_of_order" usage:"how long a rule with event times waits for messages that arrive out of order (default: 0)"`
	Notify      []string `json:"notify,omitempty" yaml:"notify" usage:"alarm sinks that deliver the rule's events"`
	Remind      string   `json:"remind,omitempty" yaml:"remind" usage:"repeat the notification at this interval until somebody acknowledges the alarm, such as 1h"`
	Escalate    string   `json:"escalate,omitempty" yaml:"escalate" usage:"notify another alarm sink if nobody has acknowledged the alarm in time, such as 30m=manager"`
	Description string   `json:"description,omitempty" yaml:"description" usage:"what the alarm means and what to do about it, for notifications and the console"`
}

// DeviceKey is the key of a rule that has one alarm for each device.
const DeviceKey = "deviceId"

// Forever is the value of Remember that sets no limit.
const Forever = "forever"

// foreverSpan outlasts every hub, and can still be added to a time.
const foreverSpan = 200 * 365 * 24 * time.Hour

// KeyExpression returns the expression whose values tell the rule's alarms apart.
func (r *Rule) KeyExpression() string { return cmp.Or(r.Key, DeviceKey) }

// ReadsDevices reports whether the rule reads the messages of devices, and not a topic.
func (r *Rule) ReadsDevices() bool { return r.Topic == "" }

// PerDevice reports whether the keys of the rule's alarms are device IDs.
func (r *Rule) PerDevice() bool { return r.KeyExpression() == DeviceKey }

// WatchesDevices reports whether the rule reads the messages of devices, and has an alarm for each device.
func (r *Rule) WatchesDevices() bool { return r.ReadsDevices() && r.PerDevice() }

// WatchesSilence reports whether the rule raises an alarm for a key from which nothing arrives.
func (r *Rule) WatchesSilence() bool { return r.Silent != "" || r.NoData != "" }

// Condition says in one line when the rule raises an alarm, such as "temperature > 30 for 5m".
func (r *Rule) Condition() string {
	text := r.When
	switch {
	case r.Silent != "":
		text = "silent for " + r.Silent
	case r.For != "":
		text += " for " + r.For
	}
	return strings.Join(strings.Fields(text), " ")
}

// EscalationSink returns the sink that Escalate names, or "".
func (r *Rule) EscalationSink() string {
	_, sink, _ := strings.Cut(r.Escalate, "=")
	return sink
}

// Sinks returns the sinks of Notify, followed by the sink of Escalate.
func (r *Rule) Sinks() []string {
	if r.Escalate == "" {
		return r.Notify
	}
	return append(slices.Clip(r.Notify), r.EscalationSink())
}

// Spans holds the parsed durations of a rule.
type Spans struct{ For, Silent, NoData, OutOfOrder, Remember, ClearFor, ClearAfter, Remind, Escalate time.Duration }

// Spans returns the durations of a valid rule. A duration that is not set is 0.
func (r *Rule) Spans() Spans {
	parse := func(text string) time.Duration {
		if text == Forever {
			return foreverSpan
		}
		d, _ := duration.Parse(text)
		return d
	}
	escalate, _, _ := strings.Cut(r.Escalate, "=")
	return Spans{
		For: parse(r.For), Silent: parse(r.Silent), NoData: parse(r.NoData), OutOfOrder: parse(r.OutOfOrder), Remember: parse(r.Remember),
		ClearFor: parse(r.ClearFor), ClearAfter: parse(r.ClearAfter), Remind: parse(r.Remind), Escalate: parse(escalate),
	}
}

// Stored is a rule as the hub's settings hold it.
type Stored struct {
	Rule
	// Created is when a rule with this name was first applied. A rule that is deleted and applied
	// again has a new time, and does not inherit the earlier rule's alarms.
	Created time.Time `json:"created"`
	// Applied is when this version of the rule was applied. It increases with each edit.
	Applied time.Time `json:"applied"`
	// Start has, for each partition of the rule's source, the first offset that this version reads.
	Start []int64 `json:"start,omitempty"`
	// SQLRules has no effect in this release. It is part of the rule's ETag, and release 0.7 needs it in
	// order to give the rule the present meaning.
	SQLRules uint32 `json:"sqlRules"`
	// MutedUntil, if not zero, mutes the rule when this version takes effect, so that the mute covers
	// the version's first alarms. Later changes of the mute are not stored here.
	MutedUntil time.Time `json:"mutedUntil,omitzero"`
}
