package catalog

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// Compiled is a definition with its plans, and the topics that those read and write.
type Compiled struct {
	Topics      []QueryTopics
	Unmergeable error              // why the sources can have only one partition, or nil
	Shuffle     eventlog.TopicSpec // for the queries that need one
	births      eventlog.TopicSpec // has a name only if the format is sparkplug
	repairs     string             // "" without the setting repair
	States      []string           // the topics with the state of the actors

	// Refused says why a hub can't run the queries although they compile: see refuseTopics.
	Refused  error
	Warnings []pipeline.Warning // about the definition

	Plan        []*sql.Query // for sources with one partition
	MergingPlan []*sql.Query // for sources with several partitions; see Unmergeable
}

// QueryTopics are a topic that a query reads, and the topic that it writes.
type QueryTopics struct {
	Source, Into string
	TwoStages    bool // where the source has several partitions
	United       bool // two stages in any case: a union or a join has several sources
}

// Writes reports whether the pipeline writes to a topic: rows, partials, births, marks or the state of actors.
func (t *Compiled) Writes(topic string) bool {
	if topic == t.births.Name || topic == t.repairs || slices.Contains(t.States, topic) {
		return topic != "" // a topic that the pipeline does not need has no name
	}

	return slices.ContainsFunc(t.Topics, func(q QueryTopics) bool {
		writesPartials := q.TwoStages && topic == t.Shuffle.Name
		return q.Into == topic || writesPartials
	})
}

// SourceTopics returns the topics that the queries read, each once.
func (t *Compiled) SourceTopics() (topics []string) {
	for _, q := range t.Topics {
		if !slices.Contains(topics, q.Source) {
			topics = append(topics, q.Source)
		}
	}
	return topics
}

// ResultTopics returns the topics that the queries write their rows to, each once.
func (t *Compiled) ResultTopics() (topics []string) {
	for _, q := range t.Topics {
		if !slices.Contains(topics, q.Into) {
			topics = append(topics, q.Into)
		}
	}
	return topics
}

// Compile returns the plans and topics of a pipeline, or why its definition is wrong.
func (cat *Catalog) Compile(d *pipelines.Definition) (Compiled, error) {
	if d.References != "" || d.Run != 0 {
		key := compiledAs(*d)
		d = &key
	}
	if t, ok := cat.compiled.get(d); ok {
		return t, nil
	}

	t, err := cat.compileUncached(d)
	if err != nil {
		return Compiled{}, err
	}

	cat.compiled.put(d, &t)
	return t, nil
}

func (cat *Catalog) compileUncached(d *pipelines.Definition) (Compiled, error) {
	plan, err := pipelines.Compile(d, true)
	if err != nil {
		return Compiled{}, err
	}

	t := Compiled{Plan: plan, Shuffle: cat.ShuffleOf(d)}
	t.MergingPlan, t.Unmergeable = pipelines.Compile(d, false)
	t.Refused = cmp.Or(cat.refuseTopics(d, plan), cat.RefuseRegistry(d, plan), cat.refuseReferenceTopics(d))
	t.Warnings = pipelines.Warnings(d, plan)
	t.Topics = cat.queryTopics(&t)

	// The pipeline also writes to topics that its queries do not name.
	if d.Format == pipeline.Sparkplug {
		t.births = cat.BirthsTopic()
	}
	if d.Repair > 0 {
		t.repairs = eventlog.RepairsTopic(cat.Hub).Name
	}
	for _, id := range d.Actors.Map() {
		t.States = append(t.States, eventlog.ActorStatePrefix(cat.Hub)+id)
	}
	return t, nil
}

// queryTopics returns an entry for each source of each query in the plans of t.
func (cat *Catalog) queryTopics(t *Compiled) (list []QueryTopics) {
	for i, q := range t.Plan {
		for _, leaf := range q.Leaves() {
			list = append(list, QueryTopics{
				Source:    cat.SourceTopic(leaf),
				Into:      q.Into,
				TwoStages: t.Unmergeable == nil && t.MergingPlan[i].Shuffles(),
				United:    q.Shuffles(),
			})
		}
	}
	return list
}

// Plan returns [Compiled.Plan], or nil if the definition does not compile.
func (cat *Catalog) Plan(d *pipelines.Definition) []*sql.Query {
	t, _ := cat.Compile(d)
	return t.Plan
}

// PlanFor returns the queries of a pipeline, which all of its cores share: a thousand pipelines
// take most of their memory for these. A definition without a plan for several partitions gets its plan
// for one: see actors/streams/growth_unmerged.go.
func (cat *Catalog) PlanFor(d *pipelines.Definition, singlePartition bool) ([]*sql.Query, error) {
	t, err := cat.Compile(d)
	if singlePartition || err != nil || t.Unmergeable != nil {
		return t.Plan, err
	}
	return t.MergingPlan, nil
}
