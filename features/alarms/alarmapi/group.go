package alarmapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/persistence/eventlog"
)

// This file has what a user who is limited to a group of devices can see and do.

// hiddenCondition replaces the condition of a rule that may name other devices.
const hiddenCondition = "(hidden)"

// view returns the alarms that the user of a call can see.
func (h *handlers) view(c *rest.Call) View {
	if c.Group == nil {
		return h.Engine
	}
	return h.InGroup(c.Group)
}

func noRule(name string) error {
	return fmt.Errorf("there is no alarm rule %.70q for your devices; run gemello alarm rules to list the rules%.0w", name, device.ErrNoObject)
}

// checkTarget returns why a limited user cannot act on an alarm, or nil. An empty key stands for the
// rule's alarms in the group. A device outside the group gets the same answer as one that does not exist.
func (h *handlers) checkTarget(ctx context.Context, g *group.Group, rule, key string) error {
	if stored, err := h.Rules.Get(rule); err != nil || !stored.Rule.WatchesDevices() {
		return noRule(rule)
	}
	if key == "" {
		return nil
	}
	has, err := h.Groups.Has(ctx, g, key)
	if err == nil && !has {
		err = fmt.Errorf("the rule %s has no alarm with this key; run gemello alarm list to list the active alarms%.0w", rule, device.ErrNoObject)
	}
	return err
}

// hasText reports whether a rule's expressions have a text constant, without which they can name no device.
func hasText(r *alarm.Rule) bool { return strings.ContainsAny(r.When+r.Clear+r.TimestampBy, `'"`) }

// concerns reports whether a group may know of a rule, given the rule's status within the group.
func concerns(r *alarm.Rule, s *tracker.RuleStatus, g *group.Group) bool {
	switch when := strings.ToLower(r.When); {
	case !r.WatchesDevices():
		return false
	case r.Devices == g.String(), s.Alarms > 0, r.Devices == "" && !hasText(r):
		return true
	case hasText(r) && (strings.Contains(when, "deviceid") || strings.Contains(when, "$twin")):
		return false // the condition may select other devices, although an unfit reading of any device counts as a loss
	}
	return s.Coverage != nil && s.Coverage.Lost > 0
}

// rulesInGroup returns the rules that concern a group, without anything that may name other devices.
func (h *handlers) rulesInGroup(ctx context.Context, c *rest.Call, stored ...alarm.Stored) []RuleStatus {
	status := h.status(ctx, c)
	counts := map[string]tracker.RuleStatus{}
	for _, s := range status.Rules {
		counts[s.Name] = s.RuleStatus
	}
	list := []RuleStatus{}
	for i := range stored {
		r, s := stored[i].Rule, counts[stored[i].Name]
		if !concerns(&r, &s, c.Group) {
			continue
		}
		r.Notify, r.Escalate = nil, ""
		if r.Devices != c.Group.String() {
			r.Devices = ""
		}
		if hasText(&r) {
			if r.Clear, r.TimestampBy = "", ""; r.When != "" {
				r.When = hiddenCondition
			}
		}
		list = append(list, RuleStatus{
			Rule: r, Created: stored[i].Created, Applied: stored[i].Applied, Active: s.Active, Unacknowledged: s.Unacknowledged,
			Flapping: s.Flapping, Pending: s.Pending, MutedUntil: s.MutedUntil, Coverage: s.Coverage,
			Problem: cmp.Or(status.Problem, engine.Blindness(s.Coverage)),
		})
	}
	return list
}

// visible returns an alarm as the user of a call can see it. A limited user gets neither the names of sinks, which
// concern the whole hub, nor the number of a gateway's sensors, which includes those outside the group.
func visible(c *rest.Call, a alarm.Alarm) alarm.Alarm {
	if c.Group == nil {
		return a
	}

	a.Values, a.Notifications = tracker.WithoutSensors(a.Values), slices.Clone(a.Notifications)
	for i := range a.Notifications {
		a.Notifications[i].Sink = ""
	}
	return a
}

// withoutDetails replaces the engine's problem, which describes the whole hub.
func withoutDetails(s engine.Status) engine.Status {
	if s.Problem != "" {
		s.Problem = "alarms may be late or missing at the moment; if this lasts, ask an admin"
	}
	return s
}

// eventsInGroup selects the events of a group's alarms. It leaves out the events of deleted rules.
type eventsInGroup struct {
	members group.Members
	rules   map[string]*alarm.Stored // the rules whose alarms belong to devices
}

func (h *handlers) eventsInGroup(ctx context.Context, g *group.Group) (*eventsInGroup, error) {
	h.catchUp(ctx)
	members, err := h.Groups.Watch(ctx, g)
	if err != nil {
		return nil, err
	}
	in := &eventsInGroup{members, map[string]*alarm.Stored{}}
	for _, r := range h.Rules.List() {
		if r.Rule.WatchesDevices() {
			in.rules[r.Name] = &r
		}
	}
	return in, nil
}

// has reports whether the group can see the event of a record.
func (in *eventsInGroup) has(e *alarm.Event, r *eventlog.Record) bool {
	rule := in.rules[e.Rule]
	if rule == nil || r.Timestamp.Before(rule.Created.Truncate(time.Millisecond)) || e.Reason == alarm.RuleChanged || e.Reason == alarm.RuleDeleted ||
		e.Reason == alarm.DeviceDeleted || e.DeviceID == nil || *e.DeviceID != e.Key {
		return false
	}
	raised, ok := originOf(e, r, rule)
	return ok && group.Owns(in.members, e.Key, raised)
}

// originOf returns when an event's alarm was raised, and whether the alarm depended on its device alone.
func originOf(e *alarm.Event, r *eventlog.Record, rule *alarm.Stored) (raised time.Time, ok bool) {
	if origin := eventlog.HeaderValue(r, alarm.OriginHeader); origin != nil {
		at, err := strconv.ParseInt(string(origin), 10, 64)
		return time.UnixMilli(at), err == nil && at != 0
	}
	// An earlier release wrote the event. Only the rule's current version is known to read devices, and
	// Since is the hub's time only if the rule has no event time.
	if raised = r.Timestamp; rule.TimestampBy == "" && e.Since.Before(raised) {
		raised = e.Since
	}
	return raised, !raised.Before(rule.Applied.Truncate(time.Millisecond))
}
