package eventlog

import "time"

// SinkAlertsTopic returns the topic that stores when webhook sinks have posted their alerts. The
// first sink with a quiet time creates it. Its retention exceeds the longest quiet time.
func SinkAlertsTopic(hub string) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, "sink-alerts"), Partitions: 1, Retention: 31 * 24 * time.Hour, Internal: true}
}
