package eventlog

// RepairsTopic returns the topic with the pending repairs of pipelines. Its name is an ordinary name until
// the first repair, or the first pipeline with that setting, claims the topic.
func RepairsTopic(hub string) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, "repairs"), Partitions: 1, Compacted: true, CompactionLag: snapshotLag, Internal: true}
}
