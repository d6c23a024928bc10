package streams

import "github.com/gemello/gemello/sql"

// ResultTopics returns the topics that pipelines write to. A topic can appear more than once.
func (rn *Runner) ResultTopics() []string {
	var topics []string
	for _, p := range rn.running() {
		t, _ := rn.topicsOf(&p.definition) // a pipeline that runs has been compiled
		for _, q := range t.queries {
			topics = append(topics, q.into)
		}
	}
	return topics
}

// QueriesInto returns the queries that write to a topic, in the order of their pipelines' names.
// It reads the stored definitions, so the result is complete before the pipelines have started.
func (rn *Runner) QueriesInto(topic string) []*sql.Query {
	var queries []*sql.Query
	defs, _, _ := rn.Settings.Pipelines() // a definition that cannot be read or compiled writes no rows
	for i := range defs {
		t, _ := rn.topicsOf(&defs[i])
		for _, q := range t.plans[0] {
			if q.Into == topic {
				queries = append(queries, q)
			}
		}
	}
	return queries
}

// RepairedQueryInto returns a query with a window that writes to a topic in a pipeline with the setting
// repair, or nil.
func (rn *Runner) RepairedQueryInto(topic string) *sql.Query {
	defs, _, _ := rn.Settings.Pipelines() // a definition that cannot be read or compiled writes no rows
	for i := range defs {
		if defs[i].Repair == 0 {
			continue
		}
		t, _ := rn.topicsOf(&defs[i])
		for _, q := range t.plans[0] {
			if q.Into == topic && q.FollowsWindow() {
				return q
			}
		}
	}
	return nil
}
