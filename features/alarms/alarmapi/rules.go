package alarmapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/internal/warning"
)

// How long a request that only reads waits for the newest settings, and for the engine's counts. It
// then responds with what it has, so that the rules stay visible during an outage.
const (
	catchUpTimeout = time.Second
	statusTimeout  = 5 * time.Second
)

// RuleStatus is a rule with the counts of its alarms.
type RuleStatus struct {
	alarm.Rule
	Created        time.Time `json:"created"`
	Applied        time.Time `json:"applied"`
	Active         int       `json:"active"`
	Unacknowledged int       `json:"unacknowledged"`
	Flapping       int       `json:"flapping"`
	Pending        int       `json:"pending"`
	MutedUntil     time.Time `json:"mutedUntil,omitzero"`
	Skipped        int64     `json:"skipped"`
	Problem        string    `json:"problem,omitempty"`
	// Problems has the causes behind Problem that are the rule's own, for the hub's list of problems.
	Problems []warning.Problem `json:"problems,omitempty"`
	// Coverage is nil unless the raising condition reads messages.
	Coverage *alarm.Coverage `json:"coverage,omitempty"`
	// Fields are those that the conditions read. A list of rules does not have them.
	Fields []conditions.Field `json:"fields,omitempty"`
}

// RuleList is the response to GET alarm-rules.
type RuleList struct {
	Rules []RuleStatus `json:"rules"`
	Topic string       `json:"topic"`
	Sinks []string     `json:"sinks"`
}

// AppliedRule is the response to PUT alarm-rules/{rule}.
type AppliedRule struct {
	rules.Applied
	Muted
	Fields []conditions.Field `json:"fields,omitempty"`
}

func ruleName(c *rest.Call) string { return c.Path[3] }

func (h *handlers) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	_ = h.Rules.CatchUp(ctx) // the node's own copy is good enough to show
}

// status returns the engine's status. If the engine does not answer, the status has only a problem.
func (h *handlers) status(ctx context.Context, c *rest.Call) engine.Status {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	s, err := h.view(c).Status(ctx)
	if err != nil {
		s = engine.Status{Problem: "the counts of alarms are unknown: " + err.Error()}
	}
	if c.Group != nil {
		return withoutDetails(s)
	}
	return s
}

// describe adds the engine's counts to the rules.
func (h *handlers) describe(ctx context.Context, c *rest.Call, stored ...alarm.Stored) []RuleStatus {
	status := h.status(ctx, c)
	counts := map[string]engine.RuleStatus{}
	for _, s := range status.Rules {
		counts[s.Name] = s
	}
	sinks := h.Rules.Sinks()
	list := make([]RuleStatus, len(stored))
	for i := range stored {
		r, s := &stored[i], counts[stored[i].Name]
		list[i] = RuleStatus{
			Rule: r.Rule, Created: r.Created, Applied: r.Applied,
			Active: s.Active, Unacknowledged: s.Unacknowledged, Flapping: s.Flapping, Pending: s.Pending, MutedUntil: s.MutedUntil,
			Skipped: s.Skipped, Coverage: s.Coverage, Problem: cmp.Or(status.Problem, missingSink(&r.Rule, sinks), s.Problem),
		}
		list[i].Problems = problemsOf(&r.Rule, &s, sinks)
		if s.Skipped > 0 && list[i].Problem == "" && h.WhySkipped != nil {
			list[i].Problem = strings.Join(h.WhySkipped(r.Topic), "; ")
		}
	}
	h.addSinkProblems(ctx, list)
	return list
}

// addSinkProblems extends the problem of each rule by those of its sinks.
func (h *handlers) addSinkProblems(ctx context.Context, list []RuleStatus) {
	var names []string
	for i := range list {
		names = append(names, list[i].Sinks()...)
	}
	if len(names) == 0 || h.SinkProblems == nil {
		return
	}
	problems := h.SinkProblems(ctx, names)
	for i := range list {
		for _, name := range list[i].Sinks() {
			if problem := problems[name]; problem != "" {
				list[i].Problem = strings.TrimPrefix(list[i].Problem+"; "+problem, "; ")
			}
		}
	}
}

// missingSink describes the first sink of a rule that was deleted or is no alarm sink any more.
func missingSink(r *alarm.Rule, sinks []string) string {
	for _, name := range r.Sinks() {
		if !slices.Contains(sinks, name) {
			return "the alarm sink " + name + " no longer exists, so it notifies nobody; create the sink again, or apply the rule without it"
		}
	}
	return ""
}

func (h *handlers) listRules(ctx context.Context, c *rest.Call) error {
	h.catchUp(ctx)
	if c.Group != nil {
		return reply(c, RuleList{Rules: h.rulesInGroup(ctx, c, h.Rules.List()...), Sinks: []string{}})
	}
	list := h.describe(ctx, c, h.Rules.List()...)

	for name, err := range h.Rules.Broken() {
		list = append(list, RuleStatus{Rule: alarm.Rule{Name: name, Severity: alarm.Warning}, Problem: err.Error(), Problems: brokenRule(name, err)})
	}
	slices.SortFunc(list, func(a, b RuleStatus) int { return strings.Compare(a.Name, b.Name) })
	return reply(c, RuleList{Rules: list, Topic: h.topicName(), Sinks: append([]string{}, h.Rules.Sinks()...)})
}

func (h *handlers) getRule(ctx context.Context, c *rest.Call) error {
	h.catchUp(ctx)
	stored, err := h.Rules.Get(ruleName(c))
	if c.Group != nil {
		if visible := h.rulesInGroup(ctx, c, stored); err == nil && len(visible) == 1 {
			visible[0].Fields = conditions.Fields(stored.Rule) // the values of an alarm name them too
			return reply(c, visible[0])
		}
		return noRule(ruleName(c))
	}
	if err != nil {
		return err
	}
	rest.SetETag(c.W.Header(), rules.ETag(&stored))
	out := h.describe(ctx, c, stored)[0]
	out.Fields = conditions.Fields(stored.Rule)
	return reply(c, out)
}

func (h *handlers) putRule(ctx context.Context, c *rest.Call) error {
	var rule alarm.Rule
	if err := Decode(c, &rule); err != nil {
		return err
	}
	if rule.Name != "" && rule.Name != ruleName(c) {
		return invalidf("name: the request body names the rule %.70q, but the path names %.70q", rule.Name, ruleName(c))
	}
	rule.Name = ruleName(c)
	q, request := c.R.URL.Query(), resource.RequestOf(ctx)
	mute, err := ParseMute(q.Get("mute"))
	if q.Has("mute") && err != nil {
		return invalidf("mute: %w", err)
	}
	if next, err := rule.Normalize(); err == nil {
		h.noteClearing(ctx, c, &next)
	}
	var out AppliedRule
	if out.Applied, err = h.Rules.Apply(ctx, rule, rules.How{DryRun: request.DryRun, NoSample: request.Planning(), Mute: mute, By: c.Audit}); err != nil {
		return err
	}
	out.Fields = conditions.Fields(out.Rule)
	if request.DryRun {
		return reply(c, out)
	}
	if err := h.Engine.Sync(ctx); err != nil {
		out.Warnings = append(out.Warnings, "the rule is stored, but the hub does not evaluate it yet: "+err.Error())
	}
	if q.Has("mute") {
		// The stored rule has the mute only if the rule has changed, and the audit trail has no record of it.
		out.Muted, err = h.setMute(ctx, c, rule.Name, "", mute)
		if err != nil && (out.Result == rules.Unchanged || mute == 0) {
			return err
		} else if err != nil {
			out.Until = h.Now().Add(mute).UTC()
		}
	}
	return reply(c, out)
}

func (h *handlers) deleteRule(ctx context.Context, c *rest.Call) error {
	h.noteClearing(ctx, c, nil)
	if err := h.Rules.Delete(ctx, ruleName(c), c.Audit); err != nil {
		return err
	}
	if !resource.RequestOf(ctx).DryRun {
		_ = h.Engine.Sync(ctx) // the engine clears the rule's alarms later if it cannot now
	}
	return c.Empty(http.StatusNoContent)
}

// noteClearing reports a loss if replacing a rule clears active alarms. next is nil for a deletion.
func (h *handlers) noteClearing(ctx context.Context, c *rest.Call, next *alarm.Rule) {
	h.catchUp(ctx)
	old, err := h.Rules.Get(ruleName(c))
	if err != nil || (next != nil && old.Topic == next.Topic && old.Key == next.Key) {
		return
	}
	status := h.status(ctx, c)
	i := slices.IndexFunc(status.Rules, func(s engine.RuleStatus) bool { return s.Name == old.Name })
	if (i < 0 && status.Problem != "") || (i >= 0 && status.Rules[i].Active > 0) {
		resource.RequestOf(ctx).Effect(resource.Alarm.Named(old.Name)).Losses = []string{"the rule's active alarms are cleared"}
	}
}
