package tracker

import (
	"bytes"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// A rule with NoData is also a rule about silence, with a table of [Senders] that hears only usable values. So
// it treats outages, restarts and disabled devices as such a rule does.
//
// Invariant: the watch never raises or clears the alarms that the conditions cause. An alarm about missing data
// only fills the time between those. The timers and clocks of the key go on meanwhile, and an alarm of the
// conditions replaces it. If both were one incident, an acknowledged broken probe would hide a thawing freezer.

// holds reports whether the entry has an active alarm that the conditions have caused.
func (e *entry) holds() bool { return e.active && !e.noData }

// observeData applies an observation to the watch for missing data.
func (t *Tracker) observeData(r *Rule, o *Observation) {
	s := r.senders.find(o.Key)
	if s != nil && t.isOverdue(r, s, o.Arrival) { // the watermark has not come that far yet
		t.raiseSilent(r, s, r.overdueAt(s))
	}
	e := t.settled(r, o.Key, o.Arrival)
	given := o.Given != 0 && r.timeFault(e, o) == ""
	if s == nil && (given || !r.senders.devices) && o.Cause == Message {
		s = t.addSender(r.senders, o.Key, o.Arrival)
	}
	if !given {
		return
	}

	at := s.givenAt(o)
	if s != nil {
		t.hear(r.senders, s, at)
	}
	if e != nil && e.reported && at+r.silent > o.Arrival {
		t.endNoData(e, o.Arrival, o.Values(), "")
	}
}

// noDataDue returns when the entry gets an alarm about missing data, unless a value arrives first.
func (t *Tracker) noDataDue(e *entry) (*sender, windows.Tick) {
	r := e.rule
	if !r.noData || e.active || e.reported {
		return nil, windows.Unlimited
	}
	s := r.senders.find(e.key)
	if s == nil || s.status == disabled || t.lacksStatus(r, s) || (r.perDevice && !t.selects(r, e.key)) {
		return nil, windows.Unlimited
	}
	return s, max(r.overdueAt(s), e.clearedAt)
}

// endNoData clears the entry's alarm if that is about missing data, and lets the next loss raise one again.
func (t *Tracker) endNoData(e *entry, at windows.Tick, values []byte, why alarm.Reason) {
	if e.active && e.noData {
		t.clear(e, at, at, bytes.Clone(values), why)
	}
	e.reported = false
	t.update(e)
}

// lacksData reports whether a key of a rule with NoData has given no usable value for too long, and since when.
func (r *Rule) lacksData(key string, now windows.Tick) (since windows.Tick, lacks bool) {
	s := r.senders.find(key)
	if s == nil {
		return 0, false
	}
	if e := r.entries[key]; e != nil && e.reported && len(e.raises) > 0 { // a restart resets the sender's time
		return min(s.from, e.raisedAt()-r.silent), true
	}
	return s.from, r.overdueAt(s) <= now
}
