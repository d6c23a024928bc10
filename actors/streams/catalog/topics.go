package catalog

import (
	"encoding/hex"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
)

// Reads reports whether a valid definition reads a topic.
func (cat *Catalog) Reads(d *pipelines.Definition, topic string) bool {
	t, err := cat.Compile(d)
	return err == nil && slices.ContainsFunc(t.Topics, func(q QueryTopics) bool { return q.Source == topic })
}

// SourceTopic returns the topic that a leaf of a query reads. For the devices, that is the device log.
func (cat *Catalog) SourceTopic(leaf *sql.Query) string {
	if leaf.FromDevices {
		return cat.Topics.DeviceLog
	}
	return leaf.Source
}

// ShuffleOf returns the shuffle topic of a pipeline.
func (cat *Catalog) ShuffleOf(d *pipelines.Definition) eventlog.TopicSpec {
	return cat.Shuffles[d.Shuffle]
}

// IsShuffle reports whether a topic is one of the hub's shuffle topics.
func (cat *Catalog) IsShuffle(topic string) bool {
	return slices.Contains(cat.Topics.Shuffles[:], topic)
}

// BirthsTopic returns the topic of Sparkplug births, which the first pipeline with that format creates.
func (cat *Catalog) BirthsTopic() eventlog.TopicSpec {
	return eventlog.SparkplugBirthsTopic(cat.Hub, cat.Group.Partitions)
}

// NeedsOnePartition reports whether a definition reads a topic, and has no plan for several partitions.
func (cat *Catalog) NeedsOnePartition(d *pipelines.Definition, topic string) bool {
	t, _ := cat.Compile(d) // a definition that does not compile reads nothing
	return t.Unmergeable != nil && cat.Reads(d, topic)
}

// WidthOf returns a topic's ID and number of partitions, as a pipeline's course stores them.
func WidthOf(info eventlog.TopicInfo) settings.Width {
	return settings.Width{TopicID: hex.EncodeToString(info.ID[:]), Partitions: info.Partitions}
}

// runsUnmerged reports whether a definition without a plan for several partitions may read a topic that has
// several. An apply may repeat such a definition, as a configuration file does at each start.
func (cat *Catalog) runsUnmerged(d *pipelines.Definition, topic string, info eventlog.TopicInfo, apply bool) bool {
	switch {
	case cat.Settings.Course(d.Name).Widths[topic].TopicID != WidthOf(info).TopicID:
		// The course has no width for this topic, so the pipeline is not known to have run before it grew.
		return false

	case !apply:
		// Stopping the pipeline would discard its windows.
		return true
	}

	stored := cat.Stored(d.Name)
	return pipelines.SameQueries(&stored, d)
}

// QueriesInto returns the queries that write to a topic, in the order of their pipelines' names.
// It reads the stored definitions, so the result is complete before the pipelines have started.
func (cat *Catalog) QueriesInto(topic string) []*sql.Query {
	var queries []*sql.Query
	defs, _, _ := cat.Settings.Pipelines() // a definition that cannot be read or compiled writes no rows
	for i := range defs {
		for _, q := range cat.Plan(&defs[i]) {
			if q.Into == topic {
				queries = append(queries, q)
			}
		}
	}
	return queries
}

// TopicsOfWindows returns the topics to which a pipeline writes the rows of windows, in order.
func (cat *Catalog) TopicsOfWindows() (topics []string) {
	defs, _, _ := cat.Settings.Pipelines() // a definition that cannot be read or compiled writes no rows
	for i := range defs {
		for _, q := range cat.Plan(&defs[i]) {
			if q.FollowsWindow() {
				topics = append(topics, q.Into)
			}
		}
	}

	slices.Sort(topics)
	return slices.Compact(topics)
}

// RepairedQueryInto returns a query with a window that writes to a topic in a pipeline with the setting
// repair, or nil.
func (cat *Catalog) RepairedQueryInto(topic string) *sql.Query {
	defs, _, _ := cat.Settings.Pipelines() // a definition that cannot be read or compiled writes no rows
	for i := range defs {
		if defs[i].Repair == 0 {
			continue
		}

		for _, q := range cat.Plan(&defs[i]) {
			if q.Into == topic && q.FollowsWindow() {
				return q
			}
		}
	}
	return nil
}
