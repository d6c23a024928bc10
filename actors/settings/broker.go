package settings

// BrokerTopics exists once the hub has claimed the names of the MQTT broker's topics. The key is never
// deleted, because the topics keep everybody's messages when the broker is turned off. It is not part
// of a backup: a restore writes it together with the broker's state.
const BrokerTopics = "mqtt-topics"

// BrokerTopicsEntry returns the setting BrokerTopics.
func BrokerTopicsEntry() Entry { return Entry{Key: BrokerTopics, Value: []byte("{}")} }
