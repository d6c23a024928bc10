package tracker

import (
	"bytes"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Truth is the value of an SQL condition.
type Truth uint8

// The three values of a condition.
const (
	Null Truth = iota
	False
	True
)

// Cause says why the conditions of a rule were evaluated.
type Cause uint8

// The causes of an observation.
const (
	Message    Cause = iota
	TwinChange       // counts like a message without fields
	// Survey is a look at a twin that may not have changed, when a rule or the engine starts. It finds the
	// changes that the rule has missed, and repeats nothing that the rule has done before.
	Survey
)

// Observation is what the conditions of a rule say about one message. The tracker copies what it keeps,
// and may change the times.
type Observation struct {
	Cause Cause
	// Echo marks a message that has none of the rule's fields, and was judged by their last values.
	Echo bool
	Key  string
	// DeviceID is empty if the message names no device.
	DeviceID string
	Arrival  windows.Tick
	// Time is the event time. It counts only if the rule has TimestampBy. A twin may have windows.Unset.
	Time windows.Tick
	// Clear is the negation of When if the rule has no clearing condition.
	When, Clear Truth
	// Values returns the JSON object with the message's values. The tracker calls it only if needed.
	Values func() []byte
	// Present is like Values, but has null for each field whose newest reading was unfit. It is nil if the
	// observation says nothing new about the values.
	Present func() []byte
	// Measured is the time of the Present values if a driver has given them one, and otherwise 0.
	Measured windows.Tick
	// Given is 0 unless the message has given the raising condition usable values. It is then the arrival of
	// the oldest measurement among those values. It counts only if the rule has NoData.
	Given windows.Tick
	// Taken is the message's time of measurement, by which Given is moved back. It is 0 if the message has none,
	// or if the rule goes by the arrival alone. Secondhand says that all measurements are last values.
	Taken      windows.Tick
	Secondhand bool
	// Remarks is told if the message is ignored or misleading because of its event time. It may be nil.
	Remarks remark.Reporter
}

// Observe applies a message to a rule that has a raising condition. The messages of one key must be
// observed in the order of their arrival.
func (t *Tracker) Observe(r *Rule, o *Observation) {
	if o.Cause != Message {
		o.Arrival = max(o.Arrival, r.applied)
	}
	if r.perDevice && t.deleted.ignores(o.Key, o.Arrival) {
		return
	}
	if r.noData {
		t.observeData(r, o)
	}
	e := t.settled(r, o.Key, o.Arrival)
	if v := r.verdictOf(o); v != ignored && (e != nil || o.When == True || (r.usesEventTime() && o.Cause == Message)) {
		t.judge(r, e, o, v)
	}
	if o.Present != nil && r.active > 0 {
		t.notePresent(r, o)
	}
}

// judge applies the verdict on an observation to the entry of its key, which may be nil.
func (t *Tracker) judge(r *Rule, e *entry, o *Observation, v verdict) {
	if e == nil {
		e = newEntry(r, o.Key)
	} else if !t.isNews(e, o) {
		return
	}
	if r.usesEventTime() {
		t.hold(e, o)
		return
	}
	m := message{time: o.Arrival, verdict: v}
	if !e.affectedBy(m.verdict) || !t.complete(e, &m, o, !e.holds()) {
		return
	}
	if e.timer != nil && m.verdict == raises && e.timer.deviceID == m.deviceID && bytes.Equal(e.timer.values, m.values) {
		return
	}
	if e.ending != nil && r.clearFor > 0 && m.verdict == clears && bytes.Equal(e.ending.values, m.values) {
		return
	}
	if v == clears && e.hasNewerValues(o) {
		o.Remarks.Report(remark.Event{Kind: remark.StaleClear, Text: "the reading counted as the newest", Value: windows.DatetimeOf(o.Measured)})
	}
	t.apply(e, &m, o.Arrival)
	t.finish(e, o.Arrival)
}

// isNews reports whether an observation may change an entry. If so, it ends the entry's dismissal.
func (t *Tracker) isNews(e *entry, o *Observation) bool {
	switch {
	case o.Echo && o.When == True && (e.dismissed != windows.Unset || e.holds() && e.ending == nil && e.rule.clearAfter > 0):
		return false // each heartbeat would repeat an event that the device has reported only once
	case e.dismissed == windows.Unset:
		knownToHold := e.holds() && e.ending == nil || e.timer != nil
		return o.Cause != Survey || o.When != True || !knownToHold
	case o.Cause == Survey || o.Arrival < e.dismissed: // the engine may have been behind when a user cleared the alarm
		return false
	}
	e.dismissed = windows.Unset
	t.update(e)
	return true
}

// verdict is what a message means for an alarm.
type verdict uint8

const (
	ignored verdict = iota
	raises          // the raising condition holds, which wins over the clearing condition
	neither         // the raising condition is false, but the clearing condition does not hold
	clears
	// Only a rule with ClearFor has these, because a condition that is NULL leaves its timer running.
	keeps  // the raising condition is NULL, and the clearing condition is false
	unsure // the raising condition is false, and the clearing condition is NULL
)

func (r *Rule) verdictOf(o *Observation) verdict {
	switch {
	case o.When == True:
		return raises
	case o.Clear == True:
		return clears
	case r.clearFor > 0 && o.When == Null && o.Clear == False:
		return keeps
	case o.When == Null:
		return ignored
	case r.clearFor > 0 && o.Clear == Null:
		return unsure
	}
	return neither
}

// message is an observation that owns its texts.
type message struct {
	time     windows.Tick // in the rule's time
	verdict  verdict
	deviceID string
	values   []byte
}

// affectedBy reports whether a message with a verdict can change the entry.
func (e *entry) affectedBy(v verdict) bool {
	if e.holds() {
		return v == clears || e.ending != nil && v != unsure || v == raises && e.rule.clearAfter > 0
	}
	return v == raises || e.timer != nil && v != keeps
}

// complete copies the texts of an observation into a message. If the entry may grow by the message and
// there is no memory for that, complete returns false.
func (t *Tracker) complete(e *entry, m *message, o *Observation, grows bool) bool {
	if m.verdict == raises || m.verdict == clears {
		m.deviceID, m.values = e.ownDeviceID(o.DeviceID), bytes.Clone(o.Values())
	}
	if !grows || m.verdict != raises && e.rule.entries[e.key] == e && !e.rule.usesEventTime() {
		return true
	}
	if t.roomFor(e, m.bytes()) {
		return true
	}
	e.rule.ignored.NoMemory++
	return false
}

// apply changes the alarm and the timer of an entry by a message. now is in the hub's time.
func (t *Tracker) apply(e *entry, m *message, now windows.Tick) {
	switch {
	case e.holds():
		t.applyToActive(e, m, now)
	case m.verdict == keeps:
	case m.verdict != raises:
		e.timer = nil
	case e.rule.holdFor == 0:
		t.raise(e, m.time, now, m.deviceID, m.values)
	case e.timer == nil:
		e.timer = &timer{start: m.time, deviceID: m.deviceID, values: m.values}
	default:
		e.timer.deviceID, e.timer.values = m.deviceID, m.values
	}
}

// timerEnd returns when the running timer of an entry raises the alarm, in the rule's time.
func (e *entry) timerEnd() windows.Tick {
	end := e.timer.start + e.rule.holdFor
	if e.rule.usesEventTime() {
		return end
	}
	return max(end, e.rule.applied) // an edit that shortens the time must not raise alarms in the past
}

// fireTimer raises the alarm of an entry whose timer has run out. now is in the hub's time.
func (t *Tracker) fireTimer(e *entry, now windows.Tick) {
	t.raise(e, e.timerEnd(), now, e.timer.deviceID, e.timer.values)
}
