package tracker

import (
	"container/list"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// keepCleared is how long a cleared alarm is listed, unless its memory is needed earlier.
const keepCleared = 7 * 24 * time.Hour

// entry is the state of one rule for one key.
//
// Two kinds of time occur. The rule's time is the event time if the rule has one, and appears in events.
// The hub's time is the arrival time, and decides about timers, mutes and flapping.
type entry struct {
	rule *Rule
	key  string

	// The newest alarm. If the key has none, raises is empty.
	active   bool
	since    windows.Tick   // when the alarm was raised, in the rule's time
	newest   windows.Tick   // the time of the newest event, in the rule's time
	expires  windows.Tick   // when a cleared alarm is forgotten, in the hub's time
	raises   []windows.Tick // up to alarm.FlapRaises of the newest raises, in the hub's time
	deviceID string
	values   []byte
	ack      *acknowledgement // nil until the alarm is acknowledged
	// listeners is nil unless the alarm is active. An empty list means that no sink has heard of the alarm.
	listeners []listener
	told      []telling
	closing   *acknowledgement // nil unless a user has cleared the alarm
	present   *timer           // the newest message since the raise, or nil

	// See no_data.go. noData says that the newest alarm is about missing data, and reported that the data
	// has not returned since.
	noData, reported bool
	clearedAt        windows.Tick // in the hub's time; 0 after a restart, whose grace ends later anyway

	// What ends an active alarm; see ending.go.
	seen   windows.Tick // when the raising condition last held, in the rule's time
	ending *timer       // nil unless the clearing condition holds and the alarm is not cleared yet
	// dismissed is when the alarm was cleared although its cause may last, in the hub's time. It is
	// windows.Unset after the next message or twin change.
	dismissed windows.Tick

	mutedUntil windows.Tick
	timer      *timer    // nil unless the raising condition holds and the alarm is not raised yet
	clock      *keyClock // nil unless the rule uses event time

	deadline  windows.Tick // when the entry needs attention without a message, in the hub's time
	heapIndex int          // in the source's deadlines, or -1
	inList    *list.Element
	size      int64 // as counted in Tracker.used
	changed   bool  // the entry is in Tracker.changed
	stored    bool  // the compacted topic has a record with the entry's key
}

type acknowledgement struct {
	At   windows.Tick `json:"at"`
	By   string       `json:"by"`
	Note string       `json:"note,omitempty"`
}

// timer runs while a condition holds. The other fields are those of the newest such message.
type timer struct {
	start    windows.Tick // in the rule's time
	deviceID string
	values   []byte
}

func newEntry(r *Rule, key string) *entry {
	return &entry{rule: r, key: strings.Clone(key), newest: windows.Unset, mutedUntil: windows.Unset, dismissed: windows.Unset, heapIndex: -1}
}

// raise makes the alarm active because the raising condition holds. at is in the rule's time, and now is in
// the hub's time.
func (t *Tracker) raise(e *entry, at, now windows.Tick, deviceID string, values []byte) {
	if e.active { // about missing data
		t.clear(e, now, now, values, "")
	}
	e.timer, e.dismissed, e.noData, e.reported = nil, windows.Unset, false, false
	t.begin(e, at, now, deviceID, values)
}

// begin starts an incident. The times are as for raise.
func (t *Tracker) begin(e *entry, at, now windows.Tick, deviceID string, values []byte) {
	e.active, e.since, e.deviceID, e.values, e.ack = true, max(at, e.newest), deviceID, values, nil
	e.raises = append(slices.Delete(e.raises, 0, max(0, len(e.raises)+1-alarm.FlapRaises)), now)
	e.seen, e.closing, e.told = at, nil, nil
	e.rule.active++
	e.rule.expectReminders(now)
	t.emit(e, alarm.Raised, at, now, values)
}

// clear ends an active alarm, and returns the event as emit does. The times are as for raise.
func (t *Tracker) clear(e *entry, at, now windows.Tick, values []byte, why alarm.Reason) *alarm.Event {
	e.active, e.clearedAt, e.expires, e.ending, e.present = false, now, now+windows.Ticks(keepCleared), nil, nil
	// A dismissal ends with the cleared alarm, and must outlast the last values that would raise it again.
	if e.rule.Remember != alarm.Forever {
		e.expires = max(e.expires, now+e.rule.remember)
	}
	e.rule.active--
	event := t.emit(e, alarm.Cleared, at, now, values)
	event.Reason = why
	return event
}

// emit appends an event. The result is valid until the next event.
func (t *Tracker) emit(e *entry, state alarm.State, at, now windows.Tick, values []byte) *alarm.Event {
	e.newest = max(e.newest, at)
	event := e.event(state, e.newest, now, values)
	event.Muted = now < e.muteEnd()
	if a := e.address(&event, now); a.Also != nil || a.Unaware != nil {
		event.Audience = new(a)
	}
	t.events = append(t.events, event)
	return &t.events[len(t.events)-1]
}

// event returns an unmuted event of the entry's alarm. The times are as for raise.
func (e *entry) event(state alarm.State, at, now windows.Tick, values []byte) alarm.Event {
	r := e.rule
	event := alarm.Event{
		Rule: r.Name, Key: e.key, Time: at.Time(), State: state, Severity: r.Severity,
		Flapping: e.flapping(now), Since: e.since.Time(), Values: values, Notify: r.Notify, Description: r.Description,
		Reason: e.reason(), Origin: e.origin(),
	}
	if e.noData {
		event.NoData, event.Description = true, alarm.NoDataDescription
	}
	if e.deviceID != "" {
		event.DeviceID = new(e.deviceID)
	}
	return event
}

func (e *entry) reason() alarm.Reason {
	if e.noData {
		return alarm.NoData
	}
	return ""
}

func (e *entry) muteEnd() windows.Tick { return max(e.mutedUntil, e.rule.mutedUntil) }

func (e *entry) flapping(now windows.Tick) bool {
	return len(e.raises) == alarm.FlapRaises && now-e.raises[0] < windows.Ticks(alarm.FlapWindow)
}

// cleared reports whether the entry remembers an alarm that is over.
func (e *entry) cleared() bool { return !e.active && len(e.raises) > 0 }

// ownDeviceID returns a copy of a borrowed device ID, or the key if that is the same text.
func (e *entry) ownDeviceID(deviceID string) string {
	if deviceID == e.key {
		return e.key
	}
	return strings.Clone(deviceID)
}

// update must follow every change of an entry. It removes an entry that holds nothing.
func (t *Tracker) update(e *entry) {
	if len(e.raises) == 0 && e.timer == nil && e.clock == nil && e.mutedUntil == windows.Unset && e.dismissed == windows.Unset && !e.reported {
		t.drop(e)
		return
	}
	t.index(e)
	t.markChanged(e)
}

// index enters an entry into its rule, the deadlines and the memory accounts.
func (t *Tracker) index(e *entry) {
	e.rule.entries[e.key] = e
	t.schedule(e)
	t.account(e, e.bytes())
	t.setEvictable(e, e.dispensable())
}

// drop removes an entry whose alarm is not active.
func (t *Tracker) drop(e *entry) {
	if e.rule.entries[e.key] != e {
		return
	}
	delete(e.rule.entries, e.key)
	e.rule.source.deadlines.set(e, windows.Unlimited)
	t.account(e, 0)
	t.setEvictable(e, false)
	t.markChanged(e)
}

func (t *Tracker) markChanged(e *entry) {
	if !e.changed {
		e.changed = true
		t.changed = append(t.changed, e)
	}
}
