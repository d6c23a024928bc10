package streams

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// pipelineTopics are the topics of a pipeline's queries. several says why their sources can
// have only one partition; nil: they can have several.
type pipelineTopics struct {
	queries []queryTopics
	several error
	shuffle eventlog.TopicSpec // for the queries that need one
	births  eventlog.TopicSpec // has a name only if the format is sparkplug
	repairs string             // "" without the setting repair
	states  []string           // of the actors
	// refused says why a hub can't run the queries although they compile: see refuseTopics.
	refused  error
	warnings []pipeline.Warning // about the definition

	plans [2][]*sql.Query // for a source with one partition, and with several
}

// queryTopics are a topic that a query reads, and the topic that it writes.
type queryTopics struct {
	source, into string
	twoStages    bool // where the source has several partitions
	united       bool // two stages in any case: a union or a join has several sources
}

// writes reports whether rows or partials of the pipeline go to a topic.
func (t *pipelineTopics) writes(topic string) bool {
	if topic == t.births.Name || topic == t.repairs || slices.Contains(t.states, topic) {
		return topic != ""
	}
	return slices.ContainsFunc(t.queries, func(q queryTopics) bool { return q.into == topic || q.twoStages && topic == t.shuffle.Name })
}

// compiledTopics caches the topics of pipelines, which are known only after their queries
// are compiled: each change of one pipeline needs those of all.
type compiledTopics struct {
	mu           sync.Mutex // guards byDefinition
	byDefinition map[pipelines.Definition]pipelineTopics
}

// topicsOf returns the topics of a pipeline, or why its definition is wrong.
func (rn *Runner) topicsOf(d *pipelines.Definition) (pipelineTopics, error) {
	if d.References != "" || d.Run != 0 {
		stored := compiledAs(*d)
		d = &stored
	}
	c := &rn.compiled
	c.mu.Lock()
	t, ok := c.byDefinition[*d]
	c.mu.Unlock()
	if ok {
		return t, nil
	}
	queries, err := pipelines.Compile(d, true)
	if err != nil {
		return pipelineTopics{}, err
	}
	several, err := pipelines.Compile(d, false)
	t = pipelineTopics{several: err, shuffle: rn.shuffleOf(d), plans: [2][]*sql.Query{queries, several}}
	if d.Format == pipeline.Sparkplug {
		t.births = rn.birthsTopic()
	}
	if d.Repair > 0 {
		t.repairs = eventlog.RepairsTopic(rn.Hub).Name
	}
	for _, id := range d.Actors.Map() {
		t.states = append(t.states, eventlog.ActorStatePrefix(rn.Hub)+id)
	}
	t.refused, t.warnings = cmp.Or(rn.refuseTopics(d, queries), rn.refuseRegistry(d, queries), rn.refuseReferenceTopics(d)), pipelines.Warnings(d, queries)
	for i, q := range queries {
		for _, leaf := range q.Leaves() {
			of := queryTopics{source: leaf.Source, into: q.Into, twoStages: err == nil && several[i].Shuffles(), united: q.Shuffles()}
			if leaf.FromDevices {
				of.source = rn.topics.DeviceLog
			}
			t.queries = append(t.queries, of)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byDefinition == nil {
		c.byDefinition = map[pipelines.Definition]pipelineTopics{}
	}
	c.byDefinition[*d] = t
	return t, nil
}

// compiledAs returns the key of a definition in the cache, which must not hold on to rows. The runs of
// a pipeline share their queries.
func compiledAs(d pipelines.Definition) pipelines.Definition {
	d.Run = 0
	return withoutRows(d)
}

// compile returns the queries of a pipeline, which all of its cores share: a thousand pipelines
// take most of their memory for these. A definition without a plan for several partitions gets its plan
// for one: see growth_unmerged.go.
func (rn *Runner) compile(d *pipelines.Definition, singlePartition bool) ([]*sql.Query, error) {
	t, err := rn.topicsOf(d)
	if singlePartition || err != nil || t.several != nil {
		return t.plans[0], err
	}
	return t.plans[1], nil
}

func (c *compiledTopics) forget(d pipelines.Definition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byDefinition, withoutRows(d))
}

// retain removes all but the given definitions.
func (c *compiledTopics) retain(defs []pipelines.Definition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.byDefinition) <= 2*len(defs) {
		return // a few old definitions do no harm
	}
	kept := make(map[pipelines.Definition]pipelineTopics, len(defs))
	for _, d := range defs {
		d = compiledAs(d)
		if t, ok := c.byDefinition[d]; ok {
			kept[d] = t
		}
	}
	c.byDefinition = kept
}

// prepared has the topics of a pipeline; err is why it can't run.
type prepared struct {
	pipelineTopics
	sources []string // topics whose cores run it
	widths  []int32  // how many partitions each of these has, 0: as many as when it was made
	results []string // topics that are there for its rows and partials
	lacks   string   // the missing source, if err is errNoSource
	err     error
}

// prepare finds the topics of pipelines and creates those for results that are missing,
// in one request each. A pipeline may read what another one writes. Unless the pipelines are
// about to be applied, results that were deleted are left so.
func (rn *Runner) prepare(ctx context.Context, defs []pipelines.Definition, apply bool) []prepared {
	list := make([]prepared, len(defs))
	open := make([]int, len(defs))
	for i := range open {
		open[i] = i
	}
	for {
		missing := rn.findTopics(ctx, defs, list, open, apply)
		rn.retainForRepairs(ctx, defs, list, missing)
		rn.createResults(ctx, list, missing)
		left := slices.DeleteFunc(slices.Clone(open), func(i int) bool { return !errors.Is(list[i].err, errNoSource) })
		if len(left) == 0 || len(left) == len(open) {
			rn.createResults(ctx, list, rn.circleTopics(defs, list, left, apply))
			rn.prepareRepairs(ctx, defs, list)
			return list
		}
		open = left
	}
}

// circleTopics returns the topics for which pipelines wait in a circle. A pipeline gets its result topic
// only when its sources exist, so nothing else would create these topics.
func (rn *Runner) circleTopics(defs []pipelines.Definition, list []prepared, waiting []int, apply bool) (missing []eventlog.TopicSpec) {
	needs := map[string]string{} // for a result topic, the source that its writer lacks
	for _, i := range waiting {
		written := rn.Settings.Written(settings.Pipeline + defs[i].Name)
		for _, q := range list[i].queries {
			if defs[i].Rules.OrNewest() >= windows.Rules5 && (apply || !rn.seen.Deleted(q.into, written)) {
				needs[q.into] = list[i].lacks
			}
		}
	}
	for topic, next := range needs {
		for steps := 0; next != "" && next != topic && steps < len(needs); steps++ {
			next = needs[next]
		}
		if next == topic {
			missing = append(missing, eventlog.TopicSpec{Name: topic, Partitions: 1})
		}
	}
	return missing
}

// findTopics asks the log for the topics of the open pipelines. It returns the result
// topics that are missing.
func (rn *Runner) findTopics(ctx context.Context, defs []pipelines.Definition, list []prepared, open []int, apply bool) []eventlog.TopicSpec {
	var names []string
	for _, i := range open {
		p := &list[i]
		if p.err = ctx.Err(); p.err != nil {
			continue // nobody waits for the compiler any more
		}
		if p.pipelineTopics, p.err = rn.topicsOf(&defs[i]); p.err != nil {
			continue
		}
		if p.err = p.refused; p.err == nil && apply {
			p.err = pipelines.CheckFunctions(&defs[i], p.plans[0], rn.functions)
		}
		if p.err == nil && apply {
			p.err = cmp.Or(rn.refuseNewOutputs(ctx, &defs[i], p.plans[0]), rn.checkRepair(&defs[i], p.plans[0]))
		}
		if p.err == nil && apply {
			p.err = rn.checkRights(ctx, p.queries)
		}
		if p.err != nil {
			continue
		}
		for _, q := range p.queries {
			names = append(names, q.source, q.into, p.shuffle.Name)
		}
		if p.births.Name != "" {
			names = append(names, p.births.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	version := rn.Settings.Version()
	topics, err := rn.log.Topics(ctx, names...)
	var missing []eventlog.TopicSpec
	for _, i := range open {
		p := &list[i]
		if p.err != nil {
			continue
		}
		if p.err = err; err != nil {
			continue
		}
		results := rn.findTopicsOf(&defs[i], p, topics, apply)
		for _, topic := range p.results {
			rn.seen.Saw(topic, version)
		}
		written := rn.Settings.Written(settings.Pipeline + defs[i].Name)
		for _, r := range results {
			if (apply || !rn.seen.Deleted(r.Name, written)) && !slices.ContainsFunc(missing, func(s eventlog.TopicSpec) bool { return s.Name == r.Name }) {
				missing = append(missing, r)
			}
		}
	}
	return missing
}

// checkRights returns an error if the log would not let the queries read or write their topics.
func (rn *Runner) checkRights(ctx context.Context, queries []queryTopics) error {
	for _, q := range queries {
		if err := cmp.Or(rn.log.CheckRead(ctx, q.source), rn.log.CheckWrite(ctx, q.into)); err != nil {
			return err
		}
	}
	return nil
}

// findTopicsOf looks at the topics of one pipeline, and returns those of its results that are
// missing.
func (rn *Runner) findTopicsOf(d *pipelines.Definition, p *prepared, topics eventlog.Topics, apply bool) (missing []eventlog.TopicSpec) {
	p.sources, p.widths, p.results = nil, nil, nil
	add := func(topic string, width int32) {
		if !slices.Contains(p.sources, topic) {
			p.sources, p.widths = append(p.sources, topic), append(p.widths, width)
		}
	}
	for _, q := range p.queries {
		info, err := topics.Info(q.source)
		if errors.Is(err, eventlog.ErrNoTopic) {
			p.lacks = q.source
			err = fmt.Errorf("the source topic %q does not exist; the pipeline starts automatically when the topic is created%.0w", q.source, errNoSource)
		} else if err == nil && info.Partitions != 1 && p.several != nil && !rn.runsUnmerged(d, q.source, info, apply) {
			err = p.several
		}
		if p.err = err; err != nil {
			return nil
		}
		if q.source == rn.topics.DeviceLog {
			add(q.source, 0)
		} else {
			add(q.source, info.Partitions)
		}
		if q.united || q.twoStages && info.Partitions != 1 {
			add(p.shuffle.Name, 0)
			if _, err := topics.Info(p.shuffle.Name); errors.Is(err, eventlog.ErrNoTopic) {
				missing = append(missing, p.shuffle)
			} else if err == nil {
				p.results = append(p.results, p.shuffle.Name)
			}
		}
		if _, err := topics.Info(q.into); errors.Is(err, eventlog.ErrNoTopic) {
			missing = append(missing, eventlog.TopicSpec{Name: q.into, Partitions: info.Partitions})
		} else if p.err = err; err != nil {
			return nil
		} else {
			p.results = append(p.results, q.into)
		}
	}
	if _, err := topics.Info(p.births.Name); p.births.Name != "" && errors.Is(err, eventlog.ErrNoTopic) {
		missing = append(missing, p.births)
	}
	return missing
}

// createResults creates topics. Where the log refuses, it creates one after the other,
// so that one topic's fault hinders no other pipeline.
func (rn *Runner) createResults(ctx context.Context, list []prepared, missing []eventlog.TopicSpec) {
	if len(missing) == 0 || rn.log.EnsureTopics(ctx, missing...) == nil {
		return
	}
	for _, s := range missing {
		err := rn.log.EnsureTopics(ctx, s)
		for i := range list {
			if err != nil && list[i].err == nil && list[i].writes(s.Name) {
				list[i].err = creationError(s.Name, err)
			}
		}
	}
}

// creationError explains why a result topic was not created. If the log has refused the topic, the
// user must see the reason, which the API would hide as an internal error.
func creationError(topic string, err error) error {
	if eventlog.Refused(err) {
		return fmt.Errorf("%w; choose another topic name, or check the rights of the node's Kafka user%.0w", err, device.ErrArgument)
	}
	return fmt.Errorf("cannot create the topic %q: %w", topic, err)
}
