package delivery

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// setAlarmTopic gives an alarm sink the topic that the hub has or would claim.
func (m *Manager) setAlarmTopic(c *change) error {
	if !c.Alarms {
		return nil
	}
	topic, _ := m.o.Node.SharedSettings().AlarmTopic()
	switch {
	case m.o.Gateway:
		return invalidf("an edge gateway has no alarms; create the sink on the hub")
	case c.Topic != "" && c.Topic != topic:
		return invalidf("topic: a sink that delivers alarms reads the hub's topic %s; remove the option", topic)
	}
	c.Topic = topic
	return nil
}

// ensureAlarmTopic creates the topic of an alarm sink. Until the hub has claimed the name, the topic
// could be that of a user, whose rows must not pass for alarms.
func (m *Manager) ensureAlarmTopic(ctx context.Context, c *change) error {
	if !c.Alarms || resource.RequestOf(ctx).DryRun {
		return nil
	}
	switch topic, err := m.o.Topics.EnsureAlarmTopic(ctx); {
	case err != nil:
		return fmt.Errorf("%w%.0w", err, errNotYet)
	case topic != c.Topic:
		return errChanged
	}
	return nil
}

// rulesNotifying returns the sorted names of the alarm rules that name a sink.
func rulesNotifying(values map[string][]byte, sink string) (rules []string) {
	for key, value := range values {
		var rule alarm.Rule
		if name, ok := strings.CutPrefix(key, settings.AlarmRule); ok && json.Unmarshal(value, &rule) == nil && slices.Contains(rule.Sinks(), sink) {
			rules = append(rules, name)
		}
	}
	slices.Sort(rules)
	return rules
}

// checkNotNotified returns an error if a stored sink delivers alarms, and rules still name it.
func checkNotNotified(values map[string][]byte, name, remedy string) error {
	if s, err := definition.DecodeStored(values[settings.Sink+name]); err == nil && s.Definition.Alarms {
		if rules := rulesNotifying(values, name); len(rules) > 0 {
			return fmt.Errorf("%w: sink '%s' delivers the alarms of these rules: %.300s; remove the sink from the rules first, or %s",
				rest.ErrConflict, name, strings.Join(rules, ", "), remedy)
		}
	}
	return nil
}

// checkStaysAlarmSink keeps a forgotten --alarms from silently ending the notifications of rules.
func checkStaysAlarmSink(values map[string][]byte, c *change, by device.Audit) error {
	if c.Alarms || by.Actor == configurationActor {
		return nil
	}
	return checkNotNotified(values, c.Name, "keep --alarms")
}

// inquire is the notice.Inquirer of all alarm sinks.
func (k *sinkKinds) inquire(ctx context.Context, p *sinks.Partition, q alarm.Inquiry) (events []alarm.Event, end int64, err error) {
	stored, err := definition.DecodeStored(k.Actors.Setting(settings.Sink + p.Sink))
	announce := k.needs.Announcer()
	if err != nil || stored.ID != p.SinkID || announce == nil { // a replaced sink must not speak for its successor
		return nil, 0, err
	}
	if stored.Definition.From == definition.FromNow {
		q.Start = stored.Created
	}
	if events, err = announce(ctx, q); err != nil || len(events)+len(q.Sent) == 0 {
		return nil, 0, err
	}
	ranges, err := k.Log.Offsets(ctx, p.Topic)
	return events, ranges[p.Number].High, err
}

// conditionOf returns the condition of a stored rule, or "".
func (k *sinkKinds) conditionOf(name string) string {
	var rule alarm.Rule
	if json.Unmarshal(k.Actors.Setting(settings.AlarmRule+name), &rule) != nil {
		return ""
	}
	return rule.Condition()
}

// alarmSinkProblems implements [Exports.SinkProblems].
func (m *Manager) alarmSinkProblems(ctx context.Context, names []string) map[string]string {
	problems := map[string]string{}
	for _, s := range m.List(ctx, func(name, _ string) bool { return slices.Contains(names, name) }) {
		switch {
		case s.State == sinkapi.Paused:
			problems[s.Name] = fmt.Sprintf("notifications are not delivered, because the sink %s is paused; run %s", s.Name, shellword.Gemello("sink", "resume").Operands(s.Name))
		case s.Cause != "":
			problems[s.Name] = fmt.Sprintf("notifications are not delivered, because the sink %s is in the state %s: %s", s.Name, s.State, s.Cause)
		case s.Warning != "":
			problems[s.Name] = fmt.Sprintf("the sink %s has a warning: %s", s.Name, s.Warning)
		}
	}
	return problems
}
