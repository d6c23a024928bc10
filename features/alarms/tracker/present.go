package tracker

import (
	"bytes"
	"cmp"
	"time"

	"github.com/gemello/gemello/windows"
)

// notePresent gives an active alarm the values of a newer message. The tracker keeps them itself, because the
// hub's latest values know neither the rows of topics nor keys, and may be turned off.
func (t *Tracker) notePresent(r *Rule, o *Observation) {
	e := r.entries[o.Key]
	if e == nil || !e.holds() || r.timeFault(e, o) != "" {
		return
	}
	at, old := cmp.Or(o.Measured, o.Arrival), e.present
	if r.usesEventTime() && o.Cause == Message {
		at = o.Time
	}
	values := o.Present()

	// An alarm that goes by arrival must remember the time of a late reading, or the rest of the upload would seem older.
	isLate := !r.usesEventTime() && at < e.since-windows.Minute
	isOfRaising := at <= e.since && !isLate
	switch {
	case old == nil && isOfRaising && bytes.Equal(values, e.values): // the message has raised the alarm
		return
	case old != nil && at < old.start-r.presentSlack(): // a late upload
		return
	case old != nil && bytes.Equal(values, old.values) && at/windows.Minute == old.start/windows.Minute:
		old.start = at // a write for each repetition is not worth the seconds that a restart forgets
		return
	}
	e.present = nil // without memory, no values are better than old ones
	if t.roomFor(e, int64(messageBytes+len(values))) {
		e.present = &timer{start: at, values: bytes.Clone(values)}
	}
	t.update(e)
}

// hasNewerValues reports whether an observation was measured clearly before the values of the entry's active alarm.
// A rule that goes by arrival still follows that observation, so its owner must be told.
func (e *entry) hasNewerValues(o *Observation) bool {
	if !e.holds() || o.Cause != Message || o.Present == nil || o.Measured == 0 {
		return false
	}
	if e.present == nil {
		// The raising values can be as old as the rule's timer, and the hub's clock may differ from the device's.
		return o.Measured < e.since-e.rule.holdFor-windows.Minute
	}
	return o.Measured < e.present.start-e.rule.presentSlack()
}

// presentSlack returns how much older than the present values a later message may be, and still replace them.
// In the order of arrival, some messages may have a time in whole seconds, and others have none.
func (r *Rule) presentSlack() windows.Tick {
	if r.usesEventTime() {
		return 0
	}
	return 2 * windows.Second
}

// presentValues returns the present values of the entry's alarm with their time, or zero values.
func (e *entry) presentValues() ([]byte, time.Time) {
	if e.present == nil {
		return nil, time.Time{}
	}
	return e.present.values, e.present.start.Time()
}
