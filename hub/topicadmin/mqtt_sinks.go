package topicadmin

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sinks/definition"
)

// hideEarlierRows notes in the MQTT sinks of a missing topic that their messages so far came from a deleted
// topic. A limited user who gets the next topic with this name could otherwise read the retained messages.
func (m *Manager) hideEarlierRows(ctx context.Context, topic string) error {
	publishes := func(s *definition.Stored) bool { return s.Definition.MQTT != "" && s.Definition.Topic == topic }
	all, _ := m.Node.StoredSinks()
	for name, known := range all {
		if !publishes(known) {
			continue
		}
		err := m.Node.TransactSettings(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
			s, _ := definition.DecodeStored(values[settings.Sink+name])
			if s == nil || !publishes(s) { // the sink has just been deleted or changed
				return nil, nil
			}
			_, now := m.Log.Now()
			s.TopicSince = now.UTC()
			value, err := json.Marshal(s)
			return []settings.Entry{{Key: settings.Sink + name, Value: value}}, err
		})
		if err != nil {
			return fmt.Errorf("topic %s does not exist, but its earlier rows in MQTT sink %s cannot be hidden from limited users; apply the sink with --restart: %w", topic, name, err)
		}
	}
	return nil
}
