package tracker

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/windows"
)

const (
	// scanDistance is the least time between two searches for the silent keys of a rule. It delays an
	// event, but does not change the event's time.
	scanDistance = 500 * windows.Millisecond
	// retryDistance is how long a rule waits before it tries again to raise alarms that found no memory.
	retryDistance = 10 * windows.Second
)

// Heard applies a message to r and to all other rules about silence that share r.Senders(). If the key is
// the device ID, the caller reports every message, whatever the Devices conditions of those rules are.
// Otherwise the rules have the same condition, and the caller reports the messages of the selected devices.
func (t *Tracker) Heard(r *Rule, key string, arrival windows.Tick) {
	table := r.senders
	if r.perDevice && t.deleted.ignores(key, arrival) {
		return
	}
	s := table.find(key)
	for _, r := range table.rules {
		if s != nil && t.isOverdue(r, s, arrival) { // the watermark has not come that far yet
			t.raiseSilent(r, s, r.overdueAt(s))
		}
		if r.Idle() {
			continue
		}
		if e := r.entries[key]; e != nil && e.active {
			t.clear(e, arrival, arrival, silenceValues(r, &sender{last: arrival}), "")
			t.update(e)
		} else if e != nil && e.dismissed != windows.Unset {
			e.dismissed = windows.Unset
			t.update(e)
		}
	}
	if s == nil {
		if s = t.addSender(table, key, arrival); s == nil {
			return
		}
	}
	t.hear(table, s, arrival)
}

// HeardGateway is Heard for a message that a gateway has forwarded. The key of r must be the device ID.
func (t *Tracker) HeardGateway(r *Rule, id string, arrival windows.Tick) {
	// A gateway that the tracker does not know has been deleted, or its silence begins when it is reported.
	s := r.senders.find(id)
	if s == nil {
		return
	}

	t.Heard(r, id, arrival)
	s.status = unasked // the gateway may get further sensors before its next silence
}

// hear ends the silence of a sender at a time.
func (t *Tracker) hear(table *Senders, s *sender, arrival windows.Tick) {
	if s.status == disabled { // the record that enabled the device may have been lost in a gap
		s.status = unasked
	}
	s.from = max(s.from, arrival)
	if arrival >= table.forgotten { // or else a later message may have been forgotten
		s.last = max(s.last, arrival)
	}
	if s.from > s.bound {
		t.moveBound(table, s)
	}
	for _, r := range table.rules { // the last scan may have found no key that could become overdue
		r.nextScan = min(r.nextScan, r.overdueAt(s))
	}
}

// earliestSilence returns the time before which the rule raises no alarm.
func (r *Rule) earliestSilence() windows.Tick {
	return max(r.created+r.silent, r.applied, r.graceUntil)
}

// overdueAt returns when a sender has been silent for too long.
func (r *Rule) overdueAt(s *sender) windows.Tick { return max(s.from+r.silent, r.earliestSilence()) }

// findSilent raises the alarms of the senders that are overdue at the watermark. It returns false if it
// has stopped for a commit.
//
// A scan also finds when the next sender can become overdue. While devices send regularly, that is most of
// the rule's time ahead, so scans are rare. A timer for each sender would have to move with every message.
func (t *Tracker) findSilent(table *Senders, watermark windows.Tick) (done bool) {
	for _, r := range table.rules {
		if r.nextScan <= watermark && !t.scan(r, watermark) {
			return false
		}
	}
	return true
}

// scan is findSilent for one rule.
func (t *Tracker) scan(r *Rule, watermark windows.Tick) (done bool) {
	if !t.askStatus(r, watermark) {
		return false
	}
	next := windows.Unlimited
	for i := range r.senders.list {
		s := &r.senders.list[i]
		switch at := r.overdueAt(s); {
		case at > watermark:
			next = min(next, at)
		case t.pieceFull():
			return false
		case t.lacksStatus(r, s):
			if next = watermark; watermark >= at+statusTimeout { // a false alarm is better than a missed alarm
				t.raiseSilent(r, s, at)
			}
		case !t.raiseSilent(r, s, at):
			next = min(next, watermark+retryDistance)
		}
	}
	r.nextScan = max(next, watermark+scanDistance)
	return true
}

// raiseSilent raises the alarm of an overdue sender, unless the alarm is active or dismissed, the device is
// disabled, or the rule does not select the sender. It returns false if there is no memory for the alarm.
func (t *Tracker) raiseSilent(r *Rule, s *sender, at windows.Tick) bool {
	e := r.entries[s.key]
	if r.noData { // the timers of the conditions come first
		e = t.settled(r, s.key, at)
	}
	blocked := e != nil && (e.active || e.reported || (e.dismissed != windows.Unset && !r.noData))
	if blocked || s.status == disabled || (r.perDevice && !t.selects(r, s.key)) {
		return true
	}
	if e == nil {
		e = newEntry(r, s.key)
	}
	if r.noData {
		at = max(at, e.clearedAt)
	}
	if !t.raiseFor(e, s, at) {
		return false
	}
	t.update(e)
	return true
}

// raiseFor raises the alarm of an entry whose sender is overdue. It returns false if there is no memory for that.
func (t *Tracker) raiseFor(e *entry, s *sender, at windows.Tick) bool {
	r := e.rule
	values := silenceValues(r, s)
	more := int64(len(values))
	if r.noData { // half of the rule's memory stays free for the alarms of its conditions
		more += r.used
	}
	if !t.roomFor(e, more) {
		r.ignored.NoMemory++
		return false
	}
	deviceID := ""
	if r.perDevice {
		deviceID = e.key
	}
	e.noData, e.reported = r.noData, r.noData
	t.begin(e, at, at, deviceID, values)
	return true
}

// silenceValues returns the values of an alarm about silence or missing data. An unknown time is null.
func silenceValues(r *Rule, s *sender) []byte {
	var last *time.Time
	if s.last != 0 {
		last = new(s.last.Time())
	}
	if r.noData {
		return fmt.Appendf(nil, `{"noData":%q,"lastValue":%s}`, r.NoData, mustMarshal(last))
	}
	if s.sensors > 0 {
		return fmt.Appendf(nil, `{"silent":%q,"lastMessage":%s,"sensors":%d}`, r.Silent, mustMarshal(last), s.sensors)
	}
	return fmt.Appendf(nil, `{"silent":%q,"lastMessage":%s}`, r.Silent, mustMarshal(last))
}

// WithoutSensors returns the values of an alarm without the number of a silent gateway's sensors.
func WithoutSensors(values []byte) []byte {
	var silence struct {
		Silent      string          `json:"silent"`
		LastMessage json.RawMessage `json:"lastMessage"`
	}
	if !bytes.HasPrefix(values, []byte(`{"silent":`)) || json.Unmarshal(values, &silence) != nil || silence.LastMessage == nil {
		return values
	}
	return mustMarshal(silence)
}

// mustMarshal encodes a value that consists of texts, numbers, times of the years 1 to 9999, and valid JSON.
func mustMarshal(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}
