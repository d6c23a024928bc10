package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The results of applying a rule.
const (
	Created   = resource.Created
	Updated   = resource.Updated
	Unchanged = resource.Unchanged
)

// Applied says what applying a rule has done.
type Applied struct {
	Rule     alarm.Rule `json:"rule"` // in its normal form
	Result   string     `json:"result"`
	Changes  []Change   `json:"changes"` // empty unless Result is Updated
	Warnings []string   `json:"warnings"`
}

// How says how a rule is applied.
type How struct {
	// DryRun checks the rule and reports the result, but stores nothing.
	DryRun bool
	// NoSample leaves out the warnings for which recent messages must be read.
	NoSample bool
	// Mute, if not 0, mutes a new or changed rule for this long, before it raises any alarm.
	Mute time.Duration
	By   device.Audit
}

// Apply creates a rule, or replaces the rule with the same name. The error is an
// [alarm.RuleError] if the rule is at fault.
func (r *Registry) Apply(ctx context.Context, rule alarm.Rule, how How) (Applied, error) {
	rule, err := conditions.Check(rule)
	if err != nil {
		return Applied{}, err
	}
	if err := r.CatchUp(ctx); err != nil {
		return Applied{}, err
	}
	if err := r.checkTopic(&rule); err != nil {
		return Applied{}, err
	}
	values, _ := r.o.Settings.WithPrefix("")
	out, entries, err := r.plan(ctx, values, &rule, nil, how)
	switch {
	case err != nil, len(entries) == 0:
	case how.DryRun:
		err = r.o.Ready(ctx)
	default:
		out, err = r.store(ctx, &rule, how)
	}
	if err != nil {
		return Applied{}, err
	}
	if start, err := r.start(ctx, &rule); err == nil && start == nil {
		out.Warnings = append(out.Warnings, fmt.Sprintf("topic: %s does not exist yet; the rule starts when the topic is created", rule.Topic))
	} else if !how.NoSample {
		out.Warnings = append(out.Warnings, r.o.Advise(ctx, rule)...)
	}
	return out, nil
}

func refusef(flag, format string, args ...any) error {
	return &alarm.RuleError{Flag: flag, Msg: fmt.Sprintf(format, args...)}
}

// checkTopic refuses a topic that a rule must not read. Every viewer can see the values of an
// alarm, so even an admin's rule cannot read a topic that is only for admins.
func (r *Registry) checkTopic(rule *alarm.Rule) error {
	switch topic := rule.Topic; {
	case rule.ReadsDevices():
		return nil
	case topic == r.o.EventsTopic():
		return refusef("topic", "a rule cannot read %s, because its own alarms are written there; use a pipeline to query alarm events", topic)
	case eventlog.ClosedTopic(r.o.Hub, topic), r.o.Closed != nil && r.o.Closed(r.o.Hub, topic), !(users.User{Role: users.Operator}).MayRead(r.o.Hub, topic):
		return refusef("topic", "%s contains the hub's internal state, so no rule can read it; leave out the topic to read the messages of devices", topic)
	}
	return nil
}

// start returns the current end of each partition of the rule's source, or nil if the rule's topic
// does not exist.
func (r *Registry) start(ctx context.Context, rule *alarm.Rule) ([]int64, error) {
	topic := rule.Topic
	if rule.ReadsDevices() {
		topic = eventlog.HubTopic(r.o.Hub, eventlog.TopicDeviceLog)
	}
	ends, err := r.o.Ends(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) && !rule.ReadsDevices() {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot find where alarm rule %s starts: %w%.0w", rule.Name, err, device.ErrUnavailable)
	}
	start := make([]int64, len(ends))
	for p := range start {
		start[p] = ends[int32(p)]
	}
	return start, nil
}

// plan compares a rule with the settings. It returns what storing the rule would do, and the entries that do it.
func (r *Registry) plan(ctx context.Context, values map[string][]byte, rule *alarm.Rule, start []int64, how How) (Applied, []settings.Entry, error) {
	var old *alarm.Stored
	if stored, err := decode(rule.Name, values[settings.AlarmRule+rule.Name]); err == nil {
		old = &stored
	}
	next := nextVersion(old, rule, start, r.o.Now())
	if how.Mute > 0 {
		next.MutedUntil = next.Applied.Add(how.Mute)
	}
	effect, entries, err := collection(r).Put(ctx, values, rule.Name, *next, how.By)
	if err := cmp.Or(err, r.checkSinks(ctx, values, rule), checkPatternBytes(values, rule)); err != nil {
		return Applied{}, nil, err
	}
	out := Applied{Rule: next.Rule, Result: Created, Changes: []Change{}, Warnings: []string{}}
	if old != nil {
		out.Result, out.Changes = effect.Result, Compare(old, next)
		out.Warnings = append(out.Warnings, editWarnings(&old.Rule, rule)...)
		if old.For != "" && (old.When != rule.When || old.TimestampBy != rule.TimestampBy) {
			effect.Costs = []string{"the timers of alarms that are not raised yet start again"}
		}
	}
	return out, entries, nil
}

func (r *Registry) checkSinks(ctx context.Context, values map[string][]byte, rule *alarm.Rule) error {
	if len(rule.Sinks()) == 0 {
		return nil
	}
	sinks := r.o.Sinks()
	for _, name := range rule.Sinks() {
		flag := "notify"
		if name == rule.EscalationSink() {
			flag = "escalate"
		}
		switch {
		case slices.Contains(sinks, name):
		case resource.RequestOf(ctx).Planning() && values[settings.Sink+name] == nil:
		case len(sinks) == 0:
			return refusef(flag, "%q is not an alarm sink, and the hub has none; an admin creates one with gemello sink apply NAME --alarms", name)
		default:
			return refusef(flag, "%q is not an alarm sink; use one of %s, or let an admin create it with gemello sink apply NAME --alarms", name, strings.Join(sinks, ", "))
		}
	}
	return nil
}

// store writes a rule. It plans again within the transaction, because another node may have changed
// the rule or deleted a sink in the meantime.
func (r *Registry) store(ctx context.Context, rule *alarm.Rule, how How) (out Applied, err error) {
	done, err := r.o.Prepare(ctx, *rule)
	if err != nil {
		return out, err
	}
	defer done()
	start, err := r.start(ctx, rule) // after Prepare, so that the twins at these offsets are known
	if err != nil {
		return out, err
	}
	err = r.o.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, err error) {
		out, entries, err = r.plan(ctx, values, rule, start, how)
		return entries, err
	})
	return out, err
}

// nextVersion returns the stored form of a rule that replaces old, which is nil for a new rule.
func nextVersion(old *alarm.Stored, rule *alarm.Rule, start []int64, now time.Time) *alarm.Stored {
	now = now.UTC().Truncate(time.Microsecond)
	s := &alarm.Stored{Rule: *rule, Created: now, Applied: now, Start: start, SQLRules: sqlRules}
	if old == nil {
		return s
	}
	s.Created = old.Created
	if !now.After(old.Applied) {
		s.Applied = old.Applied.Add(time.Microsecond)
	}
	return s
}

// maxPatternBytes limits the memory for the regular expressions of all rules together.
const maxPatternBytes = 32 << 20

// checkPatternBytes refuses a rule whose regular expressions do not fit beside those of the other rules.
func checkPatternBytes(values map[string][]byte, rule *alarm.Rule) error {
	total := conditions.PatternBytes(rule)
	if total == 0 {
		return nil
	}
	for key, value := range values {
		if name, ok := strings.CutPrefix(key, settings.AlarmRule); ok && name != rule.Name {
			if other, err := decode(name, value); err == nil {
				total += conditions.PatternBytes(&other.Rule)
			}
		}
	}
	if total > maxPatternBytes {
		return refusef("when", "the patterns of REGEXMATCH in all alarm rules would need more than %d MiB; shorten them, or delete a rule that has such patterns", maxPatternBytes>>20)
	}
	return nil
}
