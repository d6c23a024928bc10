package conditions

import (
	"fmt"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/windows/remark"
)

// watchTopics notes each field that has reached the current event's alarm on another MQTT topic before.
func (e *Evaluator) watchTopics(r *rule) {
	for i := 0; i < len(r.members) && e.mqttTopic != ""; i++ {
		m := &r.members[i]
		if !m.inPayload || m.of.env.Operand(m.operand).IsNull() {
			continue
		}
		if other := e.origins.Note(e.mqttTopic, r.tracked.Name, e.envelope.DeviceID, r.key.text, m.name); other != "" {
			event := otherTopic(e.envelope.DeviceID, m.name, other, e.mqttTopic)
			event.Arrival = e.envelope.Enqueued
			r.problems.lasting.fresh.Add(&event)
		}
	}
}

// topicWarnings is like watchTopics for the recent messages.
func topicWarnings(rule alarm.Rule, sample *fields.Sample) []string {
	if sample == nil || !rule.WatchesDevices() {
		return nil
	}
	tally, origins := remark.Tally{}, mqtttopic.Origins{}
	for _, f := range Fields(rule) {
		sample.EachTopic(f.Path, func(sender, topic string) {
			if other := origins.Note(topic, sender, f.Name); other != "" {
				tally.Add(new(otherTopic(sender, f.Name, other, topic)))
			}
		})
	}
	return tally.RuleLines("when: among the recent messages, ")
}

func otherTopic(sender, field, first, second string) remark.Event {
	return remark.Event{Kind: remark.OtherTopic, Sender: sender, Text: fmt.Sprintf("%s on %.120q and on %.120q", field, first, second)}
}
