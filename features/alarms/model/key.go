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

	timer     *timer // nil unless the --for timer is running
	clock     *clock // nil unless the key has a clock of event time
	ending    *timer // nil unless the --clear-for timer is running
	seen      Millis // when --when last held for the active alarm
	dismissed bool   // the alarm was cleared although its cause may last, and nothing has happened since
	// told has the sinks that know of the active alarm, with the time of the last reminder that each needed.
	told  map[string]Millis
	heard Millis // when the silence, or the lack of values, began; 0 if the key is not watched

	noData, reported bool   // the newest alarm is about missing data; and no value has arrived since
	newestGiven      given  // of the readings with usable values
	present          string // the values of the newest message since the raise
	timed            bool   // the alarm has been under event time, for which the model has no present values
}

type given struct {
	time, arrival Millis
	number        int // among the key's messages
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

// holds reports whether the conditions have raised the active alarm.
func (k *key) holds() bool { return k.active && !k.noData }

func (k *key) now() Millis { return k.rule.hub.now }

// shows returns what the key's clock shows, or the hub's time if the key has no clock.
func (k *key) shows() Millis {
	if c := k.clock; c != nil {
		return c.newest + k.now() - c.newestArrival
	}
	return k.now()
}

func (k *key) passTime() {
	r, c := k.rule, k.clock
	k.timed = k.timed || r.EventTime
	switch {
	case r.Silent > 0:
	case c == nil:
		k.checkTimer(k.now())
	default:
		shows := k.shows()
		for len(c.held) > 0 && c.held[0].time+r.OutOfOrder <= shows {
			c.applied = c.held[0].time
			k.apply(c.held[0])
			c.held = c.held[1:]
		}
		k.checkTimer(shows - r.OutOfOrder - timerGrace)
		if k.now() >= c.lastArrival+r.OutOfOrder+Hour && !k.holds() && k.timer == nil && len(c.held) == 0 {
			k.clock = nil
		}
	}
	if r.Wait() > 0 {
		k.checkSilence()
	}
}

func (k *key) receive(m reading) {
	if m.when == unknown && m.clear != yes && (m.clear == unknown || k.rule.ClearFor == 0) || k.rule.EventTime && m.time == 0 {
		return
	}
	switch k.dismissed = false; {
	case !k.rule.EventTime:
		k.apply(m)
		return
	case m.time > k.now()+maxAhead:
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
	case k.holds() && m.when == yes:
		k.seen, k.ending = m.time, nil
	case k.holds() && m.clear == no:
		k.ending = nil
	case k.holds() && m.clear == unknown:
	case k.holds() && k.rule.ClearFor == 0:
		k.clear(m.time, m.values, "")
	case k.holds() && k.ending == nil:
		k.ending = &timer{m.time, m}
	case k.holds():
		k.ending.newest = m
	case m.when == unknown && m.clear == no:
	case m.when != yes:
		k.timer = nil
	case k.timer == nil:
		k.timer = &timer{m.time, m}
	default:
		k.timer.newest = m
	}
	k.checkTimer(m.time)
}

// checkTimer fires the timers of --for, --clear-for and --clear-after that have run out.
func (k *key) checkTimer(reached Millis) {
	r := k.rule
	timeOf := func(end Millis) Millis { // an edit or an outage can make a timer fire after its end
		if r.EventTime {
			return end
		}
		return k.now()
	}
	if t := k.timer; t != nil && reached >= t.start+r.For {
		k.raiseByCondition(timeOf(t.start+r.For), t.newest)
	}
	timesOut := k.holds() && r.ClearAfter > 0 && reached >= k.seen+r.ClearAfter && k.listening(r.ClearAfter)
	if t := k.ending; t != nil && reached >= t.start+r.ClearFor && k.listening(r.ClearFor) && (!timesOut || t.start+r.ClearFor <= k.seen+r.ClearAfter) {
		k.clear(timeOf(t.start+r.ClearFor), t.newest.values, "")
	} else if timesOut {
		k.clear(timeOf(k.seen+r.ClearAfter), k.cause.values, alarm.TimedOut)
		k.dismissed = true
	}
}

// listening reports whether the hub has been listening for long enough to trust a timer of some length.
func (k *key) listening(span Millis) bool {
	return !slices.ContainsFunc(k.rule.hub.Outages, func(o Outage) bool {
		return o.From < k.now() && k.now() < o.To+min(span, o.To-o.From+Hour)
	})
}

func (k *key) clearByHand() {
	if !k.active {
		return
	}
	k.clear(k.now(), k.cause.values, alarm.Manual)
	if k.noData {
		return
	}
	if k.dismissed = true; k.clock != nil {
		k.clock.held = nil
	}
}

// answer gives a sink the escalation or the reminder that is due.
func (k *key) answer(sink string) {
	r := k.rule
	if !k.active || k.acknowledged || k.muted() || sink == Team && !r.Notifies || sink == Boss && r.Escalate == 0 {
		return
	}
	raised, number, due := k.raises[len(k.raises)-1], 0, Millis(0)
	for r.Remind > 0 && raised+Millis(number+1)*r.Remind <= k.now() {
		number++
		due = raised + Millis(number)*r.Remind
	}
	switch last, knows := k.told[sink]; {
	case !knows && sink == Boss && k.now() < raised+r.Escalate, knows && due <= last:
		return
	case knows || sink == Boss:
		e := alarm.Event{Rule: r.Name, Key: k.name, Escalated: !knows}
		if knows {
			e.Reminder = number
		}
		addRepetition(r.hub.events, sink, &e, k.now())
	}
	k.told[sink] = due
}

func (k *key) hear() {
	if k.active {
		k.clear(k.now(), "{}", "")
	}
	k.heard, k.dismissed = k.now(), false
}

func (k *key) checkSilence() {
	r, h := k.rule, k.rule.hub
	if k.active || k.reported || (k.dismissed && r.Silent > 0) || k.heard == 0 || h.now < max(k.heard, r.created)+r.Wait() {
		return
	}
	for _, o := range h.Outages {
		if h.now < o.To+min(r.Wait(), o.To-o.From+Hour) && h.now > max(o.Watermark, o.Judged[k.name]) {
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
	k.noData, k.reported = r.NoData > 0, r.NoData > 0
	k.raise(h.now, cause)
}

// give notes that a message has given the rule usable values, of which the oldest has some age.
func (k *key) give(m reading, age Millis) {
	if k.rule.EventTime {
		age += k.ageOf(m)
	}
	k.heard = max(k.heard, k.now()-age)
	if k.reported && age < k.rule.NoData {
		k.endNoData(m.values, "")
	}
}

// ageOf returns how old a reading with a time of measurement is, without the steady lag of a slow clock.
func (k *key) ageOf(m reading) Millis {
	number := k.rule.hub.messages[k.name]
	age, previous := max(k.now()-m.time, 0), k.newestGiven
	for _, o := range k.rule.hub.Outages { // a restart forgets the readings that were committed before it
		if committed := o.Messages[k.name]; previous.number <= committed && committed < number {
			previous = given{}
		}
	}

	switch {
	case m.time < previous.time:
		return age
	case m.time == previous.time:
		return max(age, k.now()-previous.arrival)
	}

	k.newestGiven = given{m.time, k.now(), number}
	if previous.time == 0 || 2*(k.now()-previous.arrival) < m.time-previous.time {
		return age
	}
	return age - max(min(age, previous.arrival-previous.time, maxAhead), 0)
}

func (k *key) endNoData(values string, reason alarm.Reason) {
	if k.active && k.noData {
		k.clear(k.now(), values, reason)
	}
	k.reported = false
}

func (k *key) raiseByCondition(at Millis, cause reading) {
	k.endNoData(cause.values, "")
	k.timer, k.dismissed, k.noData = nil, false, false
	k.raise(at, cause)
}

func (k *key) raise(at Millis, cause reading) {
	k.active, k.acknowledged, k.cause, k.present, k.timed = true, false, cause, "", k.rule.EventTime
	k.raises, k.since = append(k.raises, k.now()), max(at, k.lastRow)
	if k.seen, k.told = at, map[string]Millis{}; !k.muted() {
		k.told[Team] = 0
	}
	k.write(alarm.Raised, at, cause.values, "")
}

func (k *key) acknowledge() {
	if k.active && !k.acknowledged {
		k.acknowledged = true
		k.write(alarm.Acknowledged, k.now(), k.cause.values, "")
	}
}

func (k *key) clear(at Millis, values string, reason alarm.Reason) {
	k.active, k.ending = false, nil
	k.write(alarm.Cleared, at, values, reason)
}

// end clears the alarm without a message, and stops everything that could raise it.
func (k *key) end(reason alarm.Reason) {
	if k.active {
		k.clear(k.now(), k.cause.values, reason)
	}
	k.timer, k.clock, k.heard, k.dismissed, k.reported = nil, nil, 0, false, false
	k.newestGiven = given{}
}

func (k *key) muted() bool { return k.now() < max(k.mutedUntil, k.rule.mutedUntil) }

func (k *key) write(state alarm.State, at Millis, values string, reason alarm.Reason) {
	k.lastRow = max(k.lastRow, at)
	if k.noData && state != alarm.Cleared {
		reason = alarm.NoData
	}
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
