package settings

import (
	"strings"

	"github.com/gemello/gemello/persistence/eventlog"
)

// A claim reserves the name of a topic for a feature, and hides the topic from users. A claim is never
// deleted, because the topic keeps its records when the feature is turned off. It is not part of a
// backup: a restore writes the claim together with the topic's records.
const (
	// BrokerTopics claims both topics of the MQTT broker.
	BrokerTopics = "mqtt-topics"
	// topicClaim is followed by the name of any other topic.
	topicClaim = "topic-claim/"
)

// TopicClaim returns the setting that claims a topic.
func TopicClaim(hub, topic string) Entry {
	key := topicClaim + topic
	if topic == eventlog.HubTopic(hub, eventlog.TopicMQTTLog) || topic == eventlog.HubTopic(hub, eventlog.TopicMQTTState) {
		key = BrokerTopics
	}
	return Entry{Key: key, Value: []byte("{}")}
}

// IsTopicClaim reports whether a key is that of a claim.
func IsTopicClaim(key string) bool { return key == BrokerTopics || strings.HasPrefix(key, topicClaim) }

// Claimed reports whether a feature has claimed a topic.
func (s *Settings) Claimed(hub, topic string) bool { return s.Has(TopicClaim(hub, topic).Key) }

// ClaimedTopics returns the topics that features have claimed, in no particular order.
func ClaimedTopics(hub string, values map[string][]byte) (topics []string) {
	if names := eventlog.NamesOf(hub); values[BrokerTopics] != nil {
		topics = []string{names.MQTTLog, names.MQTTState}
	}
	for key := range values {
		if topic, ok := strings.CutPrefix(key, topicClaim); ok {
			topics = append(topics, topic)
		}
	}
	return topics
}
