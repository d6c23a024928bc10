package model

import (
	"slices"

	"github.com/gemello/gemello/device/alarm"
)

const stragglerTime = 5 * Minute

// hub is the model's state.
type hub struct {
	*History
	now      Millis
	rules    []*rule
	devices  map[string]bool   // those that exist
	deleted  map[string]Millis // when
	limits   map[string]int    // of the twins
	last     map[subject]*lastValues
	events   map[string][]string
	messages map[string]int // of each key so far
}

// rule is a rule with all keys that it has ever met.
type rule struct {
	Rule
	hub              *hub
	created, applied Millis
	mutedUntil       Millis
	keys             []*key
}

// Run returns what the documentation says about a history.
func Run(history *History) Outcome {
	h := &hub{History: history, devices: map[string]bool{}, deleted: map[string]Millis{}, events: map[string][]string{}}
	h.limits, h.last = map[string]int{}, map[subject]*lastValues{}
	h.messages = map[string]int{}
	steps := h.Steps
	for h.now = steps[0].At; h.now <= h.End; h.now += h.Unit {
		h.passTime()
		for ; len(steps) > 0 && steps[0].At <= h.now; steps = steps[1:] {
			h.forget() // by age
			h.take(&steps[0])
			h.forget() // by the change of a rule or device
			h.passTime()
		}
	}
	h.now = h.End
	o := Outcome{Events: h.events, Present: map[string]string{}}
	for _, r := range h.rules {
		for _, k := range r.keys {
			if k.active {
				o.List = append(o.List, describeAlarm(k.listed()))
			}
			if k.active && !k.timed {
				o.Present[r.Name+"/"+k.name] = k.present
			}
		}
	}
	slices.Sort(o.List)
	return o
}

func (h *hub) passTime() {
	for _, r := range h.rules {
		for _, k := range r.keys {
			k.passTime()
		}
	}
}

func (h *hub) take(s *Step) {
	if s.Kind == Send {
		h.messages[s.Device]++
		h.messages[s.Message.Site]++
	}

	var r *rule
	if i := slices.IndexFunc(h.rules, func(r *rule) bool { return r.Name == s.Rule.Name }); i >= 0 {
		r = h.rules[i]
	}
	switch {
	case s.Kind == Send:
		h.remember(s)
		for _, r := range h.rules {
			r.receive(s)
		}
	case s.Kind == SetLimit:
		old, had := h.limits[s.Device]
		h.limits[s.Device] = s.Limit
		for _, r := range h.rules {
			if r.followsTwin() && (!had || old != s.Limit) {
				r.receive(s)
			}
		}
	case s.Kind == Ask:
		for _, r := range h.rules {
			for _, k := range r.keys {
				k.answer(s.Key)
			}
		}
	case s.Kind == CreateDevice:
		h.devices[s.Device] = true
		delete(h.deleted, s.Device)
		for _, r := range h.rules {
			r.watchDevices()
		}
	case s.Kind == DeleteDevice:
		delete(h.devices, s.Device)
		delete(h.limits, s.Device)
		h.deleted[s.Device] = h.now
		for _, r := range h.rules {
			if !r.BySite {
				r.key(s.Device).end(alarm.DeviceDeleted)
				r.key(s.Device).mutedUntil = 0
			}
		}
	case s.Kind == Apply && r == nil:
		r = &rule{Rule: s.Rule, hub: h, created: h.now, applied: h.now}
		h.rules = append(h.rules, r)
		r.beginWatch()
		r.survey()
	case r == nil:
	case s.Kind == Apply:
		r.edit(s.Rule)
	case s.Kind == DeleteRule:
		r.endAll(alarm.RuleDeleted)
		h.rules = slices.DeleteFunc(h.rules, func(other *rule) bool { return other == r })
	case s.Kind == Acknowledge:
		r.key(s.Key).acknowledge()
	case s.Kind == Clear:
		r.key(s.Key).clearByHand()
	case s.Key == "":
		r.mutedUntil = s.Until
	default:
		r.key(s.Key).mutedUntil = s.Until
	}
}

func (r *rule) key(name string) *key {
	for _, k := range r.keys {
		if k.name == name {
			return k
		}
	}
	r.keys = append(r.keys, &key{rule: r, name: name})
	return r.keys[len(r.keys)-1]
}

// beginWatch tells a rule about silence what the other such rules with its key have heard.
func (r *rule) beginWatch() {
	for _, other := range r.hub.rules {
		if r.Silent > 0 && other.Silent > 0 && other.BySite == r.BySite {
			for _, k := range other.keys {
				r.key(k.name).heard = max(k.heard, r.key(k.name).heard)
			}
		}
	}
	r.watchDevices()
}

// watchDevices lets the silence of the devices that the rule does not watch yet begin now.
func (r *rule) watchDevices() {
	if r.Wait() == 0 || r.BySite {
		return
	}
	for id := range r.hub.devices {
		if k := r.key(id); k.heard == 0 {
			k.heard = r.hub.now
		}
	}
}

func (r *rule) endAll(reason alarm.Reason) {
	for _, k := range r.keys {
		k.end(reason)
	}
	r.keys = nil
}

func (r *rule) edit(to Rule) {
	if to.BySite != r.BySite {
		r.endAll(alarm.RuleChanged)
	}
	for _, k := range r.keys {
		otherWhen := to.When != r.When || to.EventTime != r.EventTime
		if otherWhen {
			k.timer, k.clock, k.dismissed = nil, nil, false
		}
		if otherWhen || to.Clear != r.Clear {
			k.ending = nil
		}
		if otherWhen || r.ClearAfter == 0 {
			k.seen = k.shows()
		}
		if to.NoData == 0 && r.NoData > 0 {
			k.endNoData(k.cause.values, alarm.RuleChanged)
			k.heard, k.newestGiven = 0, given{}
		}
	}
	r.Rule, r.applied = to, r.hub.now
	r.beginWatch()
	r.hub.passTime()
	r.survey()
}

func (r *rule) receive(s *Step) {
	name := s.Device
	if r.BySite {
		name = s.Message.Site
	} else if at, deleted := r.hub.deleted[name]; deleted && s.At < at+stragglerTime {
		return
	}
	switch {
	case name == "":
	case r.Silent > 0:
		r.key(name).hear()
	default:
		r.judge(s, name)
	}
}
