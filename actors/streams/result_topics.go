package streams

// ResultTopics returns the topics that pipelines write to. A topic can appear more than once.
func (rn *Runner) ResultTopics() []string {
	var topics []string
	for _, p := range rn.running() {
		t, _ := rn.catalog.Compile(&p.definition) // a pipeline that runs has been compiled
		for _, q := range t.Topics {
			topics = append(topics, q.Into)
		}
	}
	return topics
}
