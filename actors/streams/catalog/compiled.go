package catalog

import (
	"cmp"
	"slices"
	"sync"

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
	States      []string           // of the actors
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

// Writes reports whether rows or partials of the pipeline go to a topic.
func (t *Compiled) Writes(topic string) bool {
	if topic == t.births.Name || topic == t.repairs || slices.Contains(t.States, topic) {
		return topic != ""
	}
	return slices.ContainsFunc(t.Topics, func(q QueryTopics) bool { return q.Into == topic || q.TwoStages && topic == t.Shuffle.Name })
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

// NewerRules lists what the newest rules would change in the rows of the pipeline.
func (t *Compiled) NewerRules() []string {
	if len(t.Plan) == 0 {
		return nil
	}
	return t.Plan[0].NewerRules
}

// compiledCache caches the topics of pipelines, which are known only after their queries
// are compiled: each change of one pipeline needs those of all.
type compiledCache struct {
	mu           sync.Mutex // guards byDefinition
	byDefinition map[pipelines.Definition]Compiled
}

// Compile returns the plans and topics of a pipeline, or why its definition is wrong.
func (cat *Catalog) Compile(d *pipelines.Definition) (Compiled, error) {
	if d.References != "" || d.Run != 0 {
		stored := compiledAs(*d)
		d = &stored
	}
	c := &cat.compiled
	c.mu.Lock()
	t, ok := c.byDefinition[*d]
	c.mu.Unlock()
	if ok {
		return t, nil
	}
	queries, err := pipelines.Compile(d, true)
	if err != nil {
		return Compiled{}, err
	}
	several, err := pipelines.Compile(d, false)
	t = Compiled{Unmergeable: err, Shuffle: cat.ShuffleOf(d), Plan: queries, MergingPlan: several}
	if d.Format == pipeline.Sparkplug {
		t.births = cat.BirthsTopic()
	}
	if d.Repair > 0 {
		t.repairs = eventlog.RepairsTopic(cat.Hub).Name
	}
	for _, id := range d.Actors.Map() {
		t.States = append(t.States, eventlog.ActorStatePrefix(cat.Hub)+id)
	}
	t.Refused, t.Warnings = cmp.Or(cat.refuseTopics(d, queries), cat.RefuseRegistry(d, queries), cat.refuseReferenceTopics(d)), pipelines.Warnings(d, queries)
	for i, q := range queries {
		for _, leaf := range q.Leaves() {
			of := QueryTopics{Source: leaf.Source, Into: q.Into, TwoStages: err == nil && several[i].Shuffles(), United: q.Shuffles()}
			if leaf.FromDevices {
				of.Source = cat.Topics.DeviceLog
			}
			t.Topics = append(t.Topics, of)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byDefinition == nil {
		c.byDefinition = map[pipelines.Definition]Compiled{}
	}
	c.byDefinition[*d] = t
	return t, nil
}

// compiledAs returns the key of a definition in the cache, which must not hold on to rows. The runs of
// a pipeline share their queries.
func compiledAs(d pipelines.Definition) pipelines.Definition {
	d.Run = 0
	return WithoutRows(d)
}

// Plan returns [Compiled.Plan], or nil if the definition does not compile.
func (cat *Catalog) Plan(d *pipelines.Definition) []*sql.Query {
	t, _ := cat.Compile(d)
	return t.Plan
}

// PlanFor returns the queries of a pipeline, which all of its cores share: a thousand pipelines
// take most of their memory for these. A definition without a plan for several partitions gets its plan
// for one: see growth_unmerged.go.
func (cat *Catalog) PlanFor(d *pipelines.Definition, singlePartition bool) ([]*sql.Query, error) {
	t, err := cat.Compile(d)
	if singlePartition || err != nil || t.Unmergeable != nil {
		return t.Plan, err
	}
	return t.MergingPlan, nil
}

// Forget removes a definition from the cache of plans.
func (cat *Catalog) Forget(d pipelines.Definition) {
	c := &cat.compiled
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byDefinition, WithoutRows(d))
}

// Retain removes all but the given definitions from the cache of plans.
func (cat *Catalog) Retain(defs []pipelines.Definition) {
	c := &cat.compiled
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.byDefinition) <= 2*len(defs) {
		return // a few old definitions do no harm
	}
	kept := make(map[pipelines.Definition]Compiled, len(defs))
	for _, d := range defs {
		d = compiledAs(d)
		if t, ok := c.byDefinition[d]; ok {
			kept[d] = t
		}
	}
	c.byDefinition = kept
}
