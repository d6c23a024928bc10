package rules

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/hub/config"
)

// CheckConfig checks the topics and sinks of the configured rules without a hub. A stored hub may have any
// further alarm sink, and another topic for its events.
func CheckConfig(c *config.Config, stored bool) error {
	for i, rule := range c.Alarms {
		rule, err := conditions.Check(rule)
		sinks, events := []string{}, alarm.DefaultEventsTopic
		if stored {
			sinks, events = slices.Clone(rule.Sinks()), ""
		}
		for _, s := range c.Sinks {
			if sinks = slices.DeleteFunc(sinks, func(name string) bool { return name == s.Name }); s.Alarms {
				sinks = append(sinks, s.Name)
			}
		}
		r := &Registry{o: Options{Hub: c.Hub, Sinks: func() []string { return sinks }, EventsTopic: func() string { return events }}}
		if err := cmp.Or(err, r.checkTopic(&rule), r.checkSinks(context.Background(), nil, &rule)); err != nil {
			return c.AlarmError(i, err)
		}
	}
	return nil
}
