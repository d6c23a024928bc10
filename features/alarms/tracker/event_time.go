package tracker

import (
	"slices"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

const (
	// MaxEarly is how far an event time may be ahead of the arrival time.
	MaxEarly = 5 * windows.Minute
	// timerDelay is how long a timer waits for a message that is still on its way.
	timerDelay = 5 * windows.Second
	// keepClock is how long the clock of a key outlasts the key's last message.
	keepClock = time.Hour
	// maxHeld is the number of messages that a key holds back. More release the oldest message early.
	maxHeld = 256
)

// keyClock is the event time of one key: the key's newest event time, plus the time that has passed
// since that message arrived.
//
// A watermark for the whole partition would not do. One device with a fast clock would make the messages
// of all others late, and a device that uploads an hour of buffered readings would lose them all.
type keyClock struct {
	newest, newestArrival windows.Tick
	lastArrival           windows.Tick
	applied               windows.Tick // the event time of the newest message that was released
	held                  []message    // in the order of event time, and then of arrival
}

// reaches returns when the clock shows an event time, in the hub's time. The result is never before the
// last message, which may have made the clock jump past that event time.
func (c *keyClock) reaches(at windows.Tick) windows.Tick {
	return max(c.newestArrival+(at-c.newest), c.lastArrival)
}

// hold takes a message of a rule that uses event time, and releases the messages that are due.
func (t *Tracker) hold(e *entry, o *Observation) {
	r := e.rule
	switch fault := r.timeFault(e, o); {
	case o.Cause != Message && e.clock != nil: // a twin has no event time, and must not make messages late
		o.Time = max(o.Time, e.clock.newest)
	case o.Cause != Message:
		if o.Time == windows.Unset {
			o.Time = o.Arrival
		}
	case fault == remark.Early:
		r.ignored.Early++
		o.ignore(remark.Early, o.Time-o.Arrival)
		return
	case fault == remark.OutOfOrder:
		r.ignored.Late++
		if e.misses(o) {
			o.ignore(remark.OutOfOrder, e.clock.newest-o.Time)
		}
		return
	}
	m := message{time: o.Time, verdict: r.verdictOf(o)}
	mustClear := e.holds() && m.verdict == clears // a lack of memory must not keep an alarm active
	if !t.complete(e, &m, o, !mustClear && (e.clock == nil || r.outOfOrder > 0 || m.verdict == raises && !e.holds())) {
		return
	}
	if e.clock == nil {
		e.clock = &keyClock{newest: windows.Unset, lastArrival: windows.Unset, applied: windows.Unset}
	}
	c := e.clock
	c.lastArrival = max(c.lastArrival, o.Arrival)
	if m.time > c.newest {
		c.newest, c.newestArrival = m.time, c.lastArrival
	}
	at := len(c.held)
	for at > 0 && c.held[at-1].time > m.time {
		at--
	}
	if c.held = slices.Insert(c.held, at, m); len(c.held) > maxHeld {
		t.release(e, c.lastArrival)
	}
	t.settle(e, c.lastArrival)
}

// timeFault returns why the rule drops a message because of its event time, or "". The entry may be nil.
func (r *Rule) timeFault(e *entry, o *Observation) remark.Kind {
	switch {
	case !r.usesEventTime() || o.Cause != Message:
	case o.Time > o.Arrival+MaxEarly:
		return remark.Early
	case e != nil && e.clock != nil && o.Time < e.clock.applied:
		return remark.OutOfOrder
	}
	return ""
}

// misses reports whether an entry is worse off for dropping a message that is out of order. If it is not,
// the message is only counted.
func (e *entry) misses(o *Observation) bool {
	longestWait := windows.Ticks(alarm.MaxOutOfOrder)
	hasOnlyOldTimes := o.Arrival-e.clock.lastArrival > longestWait

	switch verdict := e.rule.verdictOf(o); {
	case e.clock.newest-o.Time <= longestWait: // the rule could wait for such messages
		return true
	case verdict == raises: // nobody has heard of that fault, unless the alarm is active anyway
		return !e.holds()
	case verdict == clears: // a late upload must not clear the alarm, but a clock that was set back leaves it stuck
		return e.holds() && hasOnlyOldTimes
	}
	return false
}

// ignore reports a message whose event time is off by a span.
func (o *Observation) ignore(kind remark.Kind, span windows.Tick) {
	o.Remarks.Report(remark.Event{Kind: kind, Span: span, Text: "the record was dropped", Value: windows.DatetimeOf(o.Time)})
}

// release applies the oldest message that an entry holds back. now is in the hub's time.
func (t *Tracker) release(e *entry, now windows.Tick) {
	c := e.clock
	m := c.held[0]
	if c.held = slices.Delete(c.held, 0, 1); len(c.held) == 0 {
		c.held = nil
	}
	c.applied = m.time
	if e.timer != nil && e.timerEnd() <= m.time {
		t.fireTimer(e, now)
	}
	for _, end := range e.ends() {
		if e.holds() && end.at <= m.time && t.outages.end(now, end.span) == now {
			t.endAlarm(e, end, now)
		}
	}
	t.apply(e, &m, now)
}
