package action

import (
	"fmt"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	values "github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/template"
)

// topicTemplates give the rows of a sink their MQTT topics. A template is nil if its option is not set.
type topicTemplates struct{ topic, response *template.Topic }

// topics are the MQTT topics of one row. They are empty for an action that follows Azure's conventions.
type topics struct{ topic, response string }

func parseTopics(def *definition.Sink) (t topicTemplates, err error) {
	if def.MQTTTopic != "" {
		if t.topic, err = template.ParseTopic(def.MQTTTopic); err != nil {
			return t, fmt.Errorf("invalid MQTT topic: %w", err)
		}
	}
	if def.MQTTResponseTopic != "" {
		if t.response, err = template.ParseTopic(def.MQTTResponseTopic); err != nil {
			return t, fmt.Errorf("invalid MQTT response topic: %w", err)
		}
	}
	return t, nil
}

// render returns the topics of a row. The error says what is wrong with the row.
func (t topicTemplates) render(record *sinks.Record) (on topics, err error) {
	if t.topic == nil {
		return on, nil
	}
	row := template.NewRow(new(values.Scanner), record)
	if on.topic, err = t.topic.Render(row); err == nil && t.response != nil {
		on.response, err = t.response.Render(row)
	}
	return on, err
}

// ready returns why the hub cannot carry out the sink's actions, or nil.
func (s *Sink) ready() error {
	if s.topics.topic == nil {
		return nil
	}
	return s.Hub.TopicsReady()
}
