package settings

const (
	// ManagedTopic is followed by a topic of an external log that the admin API has created or changed.
	ManagedTopic = "topic-managed/"
	// TopicLock has the time until which one node of a cluster may change topics.
	TopicLock = "topic-lock"
)
