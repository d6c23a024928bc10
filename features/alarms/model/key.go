package model

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/device/alarm"
)

const (
	maxAhead   = 5 * Minute
	timerGrace = 5 * Second
)

// key is the alarm of one rule for one key.
type key struct {
	rule *rule
	name string

	active, acknowledged bool
	cause                reading  // of the active alarm
	raises               []Millis // all of them, in arrival time
	since, lastRow       Millis
	mutedUntil           Millis

	timer *timer // nil unless the --for timer is running
	clock *clock // nil unless the key has a clock of event time
	heard Millis // when the silence began; 0 if the key is not watched
}

type timer struct {
	start  Millis
	newest reading
}

type clock struct {
	newest, newestArrival Millis
	lastArrival, applied  Millis
	held                  []reading
}

func (k *key) now() Millis { return k.rule.hub.now }

func (k *key) passTime() {
	r, c := k.rule, k.clock
	switch {
	case r.Silent > 0:
		k.checkSilence()
	case !r.EventTime:
		k.checkTimer(k.now())
	case c != nil:
		shows := c.newest + k.now() - c.newestArrival
		for len(c.held) > 0 && c.held[0].time+r.OutOfOrder <= shows {
			c.applied = c.held[0].time
			k.apply(c.held[0])
			c.held = c.held[1:]
		}
		k.checkTimer(shows - r.OutOfOrder - timerGrace)
		if k.now() >= c.lastArrival+r.OutOfOrder+Hour && !k.active && k.timer == nil && len(c.held) == 0 {
			k.clock = nil
		}
	}
}

func (k *key) receive(m reading) {
	switch {
	case m.when == unknown && m.clear != yes:
		return
	case !k.rule.EventTime:
		k.apply(m)
		return
	case m.time == 0 || m.time > k.now()+maxAhead:
		return
	case k.clock == nil:
		k.clock = &clock{}
	case m.time < k.clock.applied:
		return
	}
	c := k.clock
	c.lastArrival = k.now()
	if m.time > c.newest {
		c.newest, c.newestArrival = m.time, k.now()
	}
	c.held = append(c.held, m)
	slices.SortStableFunc(c.held, func(a, b reading) int { return cmp.Compare(a.time, b.time) })
}

// apply is the table in "When an alarm is raised and cleared".
func (k *key) apply(m reading) {
	k.checkTimer(m.time)
	switch {
	case k.active:
		if m.clear == yes && m.when != yes {
			k.clear(m.time, m.values, "")
		}
	case m.when != yes:
		k.timer = nil
	case k.timer == nil:
		k.timer = &timer{m.time, m}
	default:
		k.timer.newest = m
	}
	k.checkTimer(m.time)
}

func (k *key) checkTimer(reached Millis) {
	t := k.timer
	if t == nil || reached < t.start+k.rule.For {
		return
	}
	at := t.start + k.rule.For
	if !k.rule.EventTime {
		at = max(at, k.rule.applied)
	}
	k.raise(at, t.newest)
}

func (k *key) hear() {
	if k.active {
		k.clear(k.now(), "{}", "")
	}
	k.heard = k.now()
}

func (k *key) checkSilence() {
	r, h := k.rule, k.rule.hub
	if k.active || k.heard == 0 || h.now < max(k.heard, r.created)+r.Silent {
		return
	}
	for _, o := range h.Outages {
		if h.now < o.To+min(r.Silent, o.To-o.From+Hour) && h.now > max(o.Watermark, o.Judged[k.name]) {
			return
		}
	}
	if h.Excused != nil && h.Excused(&r.Rule, k.name, max(k.heard, r.created), h.now) {
		return
	}
	cause := reading{values: "{}"}
	if !r.BySite {
		cause.device = k.name
	}
	k.raise(h.now, cause)
}

func (k *key) raise(at Millis, cause reading) {
	k.active, k.acknowledged, k.cause, k.timer = true, false, cause, nil
	k.raises, k.since = append(k.raises, k.now()), max(at, k.lastRow)
	k.write(alarm.Raised, at, cause.values, "")
}

func (k *key) acknowledge() {
	if k.active && !k.acknowledged {
		k.acknowledged = true
		k.write(alarm.Acknowledged, k.now(), k.cause.values, "")
	}
}

func (k *key) clear(at Millis, values string, reason alarm.Reason) {
	k.active = false
	k.write(alarm.Cleared, at, values, reason)
}

// end clears the alarm without a message, and stops everything that could raise it.
func (k *key) end(reason alarm.Reason) {
	if k.active {
		k.clear(k.now(), k.cause.values, reason)
	}
	k.timer, k.clock, k.heard = nil, nil, 0
}

func (k *key) muted() bool { return k.now() < max(k.mutedUntil, k.rule.mutedUntil) }

func (k *key) write(state alarm.State, at Millis, values string, reason alarm.Reason) {
	k.lastRow = max(k.lastRow, at)
	recent := 0
	for _, raised := range k.raises {
		if raised > k.now()-Hour {
			recent++
		}
	}
	e := alarm.Event{
		Rule: k.rule.Name, Key: k.name, DeviceID: &k.cause.device, Time: k.lastRow.Time(), State: state, Severity: k.rule.Severity,
		Muted: k.muted(), Flapping: recent >= 5, Since: k.since.Time(), Values: []byte(values), Reason: reason,
	}
	addEvent(k.rule.hub.events, &e)
}

func (k *key) listed() *alarm.Alarm {
	return &alarm.Alarm{
		Rule: k.rule.Name, Key: k.name, DeviceID: k.cause.device, Severity: k.rule.Severity, Since: k.since.Time(),
		Acknowledged: k.acknowledged, Muted: k.muted(), Values: []byte(k.cause.values),
	}
}
