package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

var ErrNoSource = errors.New("no source topic")

// Prepared has the topics of a pipeline; err is why it can't run.
type Prepared struct {
	Compiled
	Sources []string // topics whose cores run it
	Widths  []int32  // how many partitions each of these has, 0: as many as when it was made
	Results []string // topics that are there for its rows and partials
	lacks   string   // the missing source, if err is errNoSource
	Err     error
}

// Prepare finds the topics of pipelines and creates those for results that are missing,
// in one request each. A pipeline may read what another one writes. Unless the pipelines are
// about to be applied, results that were deleted are left so.
func (cat *Catalog) Prepare(ctx context.Context, defs []pipelines.Definition, apply bool) []Prepared {
	list := make([]Prepared, len(defs))
	open := make([]int, len(defs))
	for i := range open {
		open[i] = i
	}
	for {
		missing := cat.FindTopics(ctx, defs, list, open, apply)
		cat.retainForRepairs(ctx, defs, list, missing)
		cat.createResults(ctx, list, missing)
		left := slices.DeleteFunc(slices.Clone(open), func(i int) bool { return !errors.Is(list[i].Err, ErrNoSource) })
		if len(left) == 0 || len(left) == len(open) {
			cat.createResults(ctx, list, cat.circleTopics(defs, list, left, apply))
			cat.prepareRepairs(ctx, defs, list)
			return list
		}
		open = left
	}
}

// circleTopics returns the topics for which pipelines wait in a circle. A pipeline gets its result topic
// only when its sources exist, so nothing else would create these topics.
func (cat *Catalog) circleTopics(defs []pipelines.Definition, list []Prepared, waiting []int, apply bool) (missing []eventlog.TopicSpec) {
	needs := map[string]string{} // for a result topic, the source that its writer lacks
	for _, i := range waiting {
		written := cat.Settings.Written(settings.Pipeline + defs[i].Name)
		for _, q := range list[i].Topics {
			if defs[i].Rules.OrNewest() >= windows.Rules5 && (apply || !cat.seen.Deleted(q.Into, written)) {
				needs[q.Into] = list[i].lacks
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

// FindTopics asks the log for the topics of the open pipelines. It returns the result
// topics that are missing.
func (cat *Catalog) FindTopics(ctx context.Context, defs []pipelines.Definition, list []Prepared, open []int, apply bool) []eventlog.TopicSpec {
	var names []string
	for _, i := range open {
		p := &list[i]
		if p.Err = ctx.Err(); p.Err != nil {
			continue // nobody waits for the compiler any more
		}
		if p.Compiled, p.Err = cat.Compile(&defs[i]); p.Err != nil {
			continue
		}
		if p.Err = p.Refused; p.Err == nil && apply {
			p.Err = pipelines.CheckFunctions(&defs[i], p.Plan, cat.Functions)
		}
		if p.Err == nil && apply {
			p.Err = cmp.Or(cat.refuseNewOutputs(ctx, &defs[i], p.Plan), cat.checkRepair(&defs[i], p.Plan))
		}
		if p.Err == nil && apply {
			p.Err = cat.checkRights(ctx, p.Topics)
		}
		if p.Err != nil {
			continue
		}
		for _, q := range p.Topics {
			names = append(names, q.Source, q.Into, p.Shuffle.Name)
		}
		if p.births.Name != "" {
			names = append(names, p.births.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	version := cat.Settings.Version()
	topics, err := cat.Log.Topics(ctx, names...)
	var missing []eventlog.TopicSpec
	for _, i := range open {
		p := &list[i]
		if p.Err != nil {
			continue
		}
		if p.Err = err; err != nil {
			continue
		}
		results := cat.findTopicsOf(&defs[i], p, topics, apply)
		for _, topic := range p.Results {
			cat.seen.Saw(topic, version)
		}
		written := cat.Settings.Written(settings.Pipeline + defs[i].Name)
		for _, r := range results {
			if (apply || !cat.seen.Deleted(r.Name, written)) && !slices.ContainsFunc(missing, func(s eventlog.TopicSpec) bool { return s.Name == r.Name }) {
				missing = append(missing, r)
			}
		}
	}
	return missing
}

// checkRights returns an error if the log would not let the queries read or write their topics.
func (cat *Catalog) checkRights(ctx context.Context, queries []QueryTopics) error {
	for _, q := range queries {
		if err := cmp.Or(cat.Log.CheckRead(ctx, q.Source), cat.Log.CheckWrite(ctx, q.Into)); err != nil {
			return err
		}
	}
	return nil
}

// findTopicsOf looks at the topics of one pipeline, and returns those of its results that are
// missing.
func (cat *Catalog) findTopicsOf(d *pipelines.Definition, p *Prepared, topics eventlog.Topics, apply bool) (missing []eventlog.TopicSpec) {
	p.Sources, p.Widths, p.Results = nil, nil, nil
	add := func(topic string, width int32) {
		if !slices.Contains(p.Sources, topic) {
			p.Sources, p.Widths = append(p.Sources, topic), append(p.Widths, width)
		}
	}
	for _, q := range p.Topics {
		info, err := topics.Info(q.Source)
		if errors.Is(err, eventlog.ErrNoTopic) {
			p.lacks = q.Source
			err = fmt.Errorf("the source topic %q does not exist; the pipeline starts automatically when the topic is created%.0w", q.Source, ErrNoSource)
		} else if err == nil && info.Partitions != 1 && p.Unmergeable != nil && !cat.runsUnmerged(d, q.Source, info, apply) {
			err = p.Unmergeable
		}
		if p.Err = err; err != nil {
			return nil
		}
		if q.Source == cat.Topics.DeviceLog {
			add(q.Source, 0)
		} else {
			add(q.Source, info.Partitions)
		}
		if q.United || q.TwoStages && info.Partitions != 1 {
			add(p.Shuffle.Name, 0)
			if _, err := topics.Info(p.Shuffle.Name); errors.Is(err, eventlog.ErrNoTopic) {
				missing = append(missing, p.Shuffle)
			} else if err == nil {
				p.Results = append(p.Results, p.Shuffle.Name)
			}
		}
		if _, err := topics.Info(q.Into); errors.Is(err, eventlog.ErrNoTopic) {
			missing = append(missing, eventlog.TopicSpec{Name: q.Into, Partitions: info.Partitions})
		} else if p.Err = err; err != nil {
			return nil
		} else {
			p.Results = append(p.Results, q.Into)
		}
	}
	if _, err := topics.Info(p.births.Name); p.births.Name != "" && errors.Is(err, eventlog.ErrNoTopic) {
		missing = append(missing, p.births)
	}
	return missing
}

// createResults creates topics. Where the log refuses, it creates one after the other,
// so that one topic's fault hinders no other pipeline.
func (cat *Catalog) createResults(ctx context.Context, list []Prepared, missing []eventlog.TopicSpec) {
	if len(missing) == 0 || cat.Log.EnsureTopics(ctx, missing...) == nil {
		return
	}
	for _, s := range missing {
		err := cat.Log.EnsureTopics(ctx, s)
		for i := range list {
			if err != nil && list[i].Err == nil && list[i].Writes(s.Name) {
				list[i].Err = CreationError(s.Name, err)
			}
		}
	}
}

// CreationError explains why a result topic was not created. If the log has refused the topic, the
// user must see the reason, which the API would hide as an internal error.
func CreationError(topic string, err error) error {
	if eventlog.Refused(err) {
		return fmt.Errorf("%w; choose another topic name, or check the rights of the node's Kafka user%.0w", err, device.ErrArgument)
	}
	return fmt.Errorf("cannot create the topic %q: %w", topic, err)
}
