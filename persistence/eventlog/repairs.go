package eventlog

// RepairsTopic returns the topic with the pending repairs of pipelines. Its name is an ordinary name until
// the first repair, or the first pipeline with that setting, claims the topic.
func RepairsTopic(hub string) TopicSpec {
	// A table's doubtful windows are one record, which must fit even if the broker's own limit is small.
	const kafkaDefault = 1_048_588

	return TopicSpec{
		Name: HubTopic(hub, "repairs"), Partitions: 1, Compacted: true, CompactionLag: snapshotLag, MaxMessageBytes: kafkaDefault, Internal: true,
	}
}
