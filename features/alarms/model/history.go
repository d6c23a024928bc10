package model

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
)

// Millis is a span in milliseconds, or a Unix time in milliseconds.
type Millis int64

// Spans of time.
const (
	Second Millis = 1000
	Minute        = 60 * Second
	Hour          = 60 * Minute
	// Forever is the Remember without a limit.
	Forever = 1_000_000 * Hour
)

// Time converts a Unix time.
func (m Millis) Time() time.Time { return time.UnixMilli(int64(m)).UTC() }

// MillisOf converts a time.
func MillisOf(t time.Time) Millis { return Millis(t.UnixMilli()) }

// Rule is a version of a rule. It has either When or Silent.
type Rule struct {
	Name                    string
	When, Clear             Condition
	For, Silent, OutOfOrder Millis
	BySite                  bool // the key is the field "site"
	EventTime               bool // the time is the field "ts"
	Severity                alarm.Severity

	Remember, ClearFor, ClearAfter, NoData Millis
	// A rule that Notifies has the sink Team, and escalates to the sink Boss.
	Notifies         bool
	Remind, Escalate Millis
}

// The names of the sinks.
const Team, Boss = "team", "boss"

// Written returns the rule as a user would write it.
func (r *Rule) Written() alarm.Rule {
	span := func(m Millis) string {
		if m == 0 {
			return ""
		} else if m == Forever {
			return alarm.Forever
		}
		return fmt.Sprint(int64(m), "ms")
	}
	w := alarm.Rule{
		Name: r.Name, When: r.When.sql(), Clear: r.Clear.sql(), Severity: r.Severity,
		For: span(r.For), Silent: span(r.Silent), OutOfOrder: span(r.OutOfOrder),
		Remember: span(r.Remember), ClearFor: span(r.ClearFor), ClearAfter: span(r.ClearAfter), Remind: span(r.Remind), NoData: span(r.NoData),
	}
	if r.Notifies {
		w.Notify = []string{Team}
	}
	if r.Escalate > 0 {
		w.Escalate = span(r.Escalate) + "=" + Boss
	}
	if r.BySite {
		w.Key = "site"
	}
	if r.EventTime {
		w.TimestampBy = "ts"
	}
	return w
}

// Wait returns how long the rule waits for a message or a value before it raises an alarm, or 0.
func (r *Rule) Wait() Millis { return r.Silent + r.NoData }

// Message is a device's telemetry. A field that is missing or zero is not sent.
type Message struct {
	Fields map[string]int
	Site   string
	Time   Millis
	// Unfit has the fields without a usable value, which Fields lacks. They are null unless the device is Typed.
	Unfit []string
	Typed bool
}

// JSON returns the payload.
func (m *Message) JSON() []byte {
	object := map[string]any{}
	for name, value := range m.Fields {
		object[name] = value
	}
	for _, name := range m.Unfit {
		if !m.Typed {
			object[name] = nil
		}
	}
	if m.Site != "" {
		object["site"] = m.Site
	}
	if m.Time != 0 {
		object["ts"] = m.Time.Time()
	}
	return encode(object)
}

// Readings returns what the device's type makes of the message, or nil if that makes no difference.
func (m *Message) Readings() device.Readings {
	if m.Unfit == nil || !m.Typed {
		return nil
	}
	names, _ := json.Marshal(m.Unfit) // strings always encode
	return device.Readings(nil).AppendReading(device.Reading{JSON: m.JSON(), Unfit: names})
}

func encode(object map[string]any) []byte {
	text, _ := json.Marshal(object) // the values are numbers, strings and times
	return text
}

// Kind says what a step does.
type Kind string

// The kinds of steps.
const (
	Send         Kind = "send"          // Device, Message
	CreateDevice Kind = "create-device" // Device
	DeleteDevice Kind = "delete-device" // Device
	Apply        Kind = "apply"         // Rule
	DeleteRule   Kind = "delete-rule"   // Rule.Name
	Acknowledge  Kind = "acknowledge"   // Rule.Name, Key
	Mute         Kind = "mute"          // Rule.Name, Key (empty for the whole rule), Until
	Clear        Kind = "clear"         // Rule.Name, Key
	SetLimit     Kind = "set-limit"     // Device, Limit
	Ask          Kind = "ask"           // Key is a sink, which asks what it has missed and delivers that at once
)

// Step is one thing that a device or a user does.
type Step struct {
	At      Millis
	Kind    Kind
	Device  string
	Message Message
	Rule    Rule
	Key     string
	Until   Millis
	Limit   int
}

// Outage is a time in which no engine ran.
type Outage struct {
	From, To Millis
	// Watermark is the time up to which the last commit had judged all keys. Judged has later times for
	// single keys. An alarm that was due after those times had not been raised when the outage began.
	Watermark Millis
	Judged    map[string]Millis
	// Sent is like Judged, but leaves out the changes of twins, which only some rules look at.
	Sent map[string]Millis
	// Messages has the number of each key's messages that were committed.
	Messages map[string]int
}

// History is everything that has happened to a hub.
type History struct {
	// Unit divides all times and spans.
	Unit    Millis
	Steps   []Step // in the order of their times
	Outages []Outage
	End     Millis
	// Excused, if not nil, reports whether an alarm about silence or missing data that is due may still wait.
	Excused func(r *Rule, key string, heard, now Millis) bool
}
