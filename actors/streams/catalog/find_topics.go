package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// FindTopics checks the definitions whose indexes are in open, asks the log for their topics, and fills
// in their entries of list. It returns the result topics that should be created, and creates none.
func (cat *Catalog) FindTopics(ctx context.Context, defs []pipelines.Definition, list []Prepared, open []int, apply bool) []eventlog.TopicSpec {
	var valid []int
	var names []string
	for _, i := range open {
		p := &list[i]
		p.Err = cat.compileAndCheck(ctx, &defs[i], p, apply)
		if p.Err == nil {
			valid = append(valid, i)
			names = append(names, p.topicsToFind()...)
		}
	}
	if len(names) == 0 {
		return nil
	}

	// Read the version first, so that no topic counts as seen after an apply that followed the request.
	version := cat.Settings.Version()
	topics, err := cat.Log.Topics(ctx, names...)
	if err != nil {
		for _, i := range valid {
			list[i].Err = err
		}
		return nil
	}

	var toCreate []eventlog.TopicSpec
	for _, i := range valid {
		p := &list[i]
		missing, err := cat.findTopicsOf(&defs[i], p, topics, apply)
		p.Err = err

		for _, topic := range p.Results {
			cat.seen.Saw(topic, version)
		}
		toCreate = cat.appendCreatable(toCreate, missing, defs[i].Name, apply)
	}
	return toCreate
}

// compileAndCheck sets p.Compiled. It returns why the definition cannot run, or nil.
func (cat *Catalog) compileAndCheck(ctx context.Context, d *pipelines.Definition, p *Prepared, apply bool) (err error) {
	if err := ctx.Err(); err != nil {
		return err // nobody waits for the compiler
	}

	p.Compiled, err = cat.Compile(d)
	switch {
	case err != nil:
		return err
	case p.Refused != nil:
		return p.Refused
	case apply:
		return cat.checkApplied(ctx, d, &p.Compiled)
	}
	return nil
}

// checkApplied makes the checks that can refuse an apply, but do not stop a stored pipeline.
func (cat *Catalog) checkApplied(ctx context.Context, d *pipelines.Definition, t *Compiled) error {
	if err := pipelines.CheckFunctions(d, t.Plan, cat.Functions); err != nil {
		return err
	}
	if err := cmp.Or(cat.refuseNewOutputs(ctx, d, t.Plan), cat.checkRepair(d, t.Plan)); err != nil {
		return err
	}
	return cat.checkRights(ctx, t.Topics)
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

// topicsToFind returns the topics that findTopicsOf may look up. A name can occur several times.
func (t *Compiled) topicsToFind() (names []string) {
	for _, q := range t.Topics {
		names = append(names, q.Source, q.Into, t.Shuffle.Name)
	}
	if t.births.Name != "" {
		names = append(names, t.births.Name)
	}
	return names
}

// findTopicsOf sets the sources and results of one pipeline. It returns the pipeline's missing
// result topics, or why the pipeline cannot run.
func (cat *Catalog) findTopicsOf(d *pipelines.Definition, p *Prepared, topics eventlog.Topics, apply bool) (missing []eventlog.TopicSpec, _ error) {
	p.Sources, p.Widths, p.Results = nil, nil, nil // an earlier round may have found some

	for _, q := range p.Topics {
		partitions, err := cat.findSource(d, p, topics, q.Source, apply)
		if err != nil {
			return nil, err
		}

		// The shuffle topic is a result of the first stage, and the source of the second stage.
		if shuffles := q.United || (q.TwoStages && partitions != 1); shuffles {
			p.addSource(p.Shuffle.Name, 0)
			if err := p.findResult(topics, p.Shuffle.Name); errors.Is(err, eventlog.ErrNoTopic) {
				missing = append(missing, p.Shuffle)
			}
		}

		switch err := p.findResult(topics, q.Into); {
		case errors.Is(err, eventlog.ErrNoTopic):
			missing = append(missing, eventlog.TopicSpec{Name: q.Into, Partitions: partitions})
		case err != nil:
			return nil, err
		}
	}

	if p.births.Name != "" {
		if _, err := topics.Info(p.births.Name); errors.Is(err, eventlog.ErrNoTopic) {
			missing = append(missing, p.births)
		}
	}
	return missing, nil
}

// findSource adds a topic to the sources of a pipeline. It returns the topic's number of partitions,
// or why the pipeline cannot read the topic.
func (cat *Catalog) findSource(d *pipelines.Definition, p *Prepared, topics eventlog.Topics, source string, apply bool) (int32, error) {
	info, err := topics.Info(source)
	if errors.Is(err, eventlog.ErrNoTopic) {
		p.lacks = source
		return 0, fmt.Errorf("the source topic %q does not exist; the pipeline starts automatically when the topic is created%.0w", source, ErrNoSource)
	}
	if err != nil {
		return 0, err
	}

	lacksPlan := info.Partitions != 1 && p.Unmergeable != nil
	if lacksPlan && !cat.runsUnmerged(d, source, info, apply) {
		return 0, p.Unmergeable
	}

	width := info.Partitions
	if source == cat.Topics.DeviceLog {
		width = 0 // the hub uses the partitions that it was created with
	}
	p.addSource(source, width)
	return info.Partitions, nil
}

func (p *Prepared) addSource(topic string, width int32) {
	if !slices.Contains(p.Sources, topic) {
		p.Sources = append(p.Sources, topic)
		p.Widths = append(p.Widths, width)
	}
}

// findResult adds a topic to the results if it exists, and otherwise returns the log's error.
func (p *Prepared) findResult(topics eventlog.Topics, name string) error {
	if _, err := topics.Info(name); err != nil {
		return err
	}

	p.Results = append(p.Results, name)
	return nil
}

// appendCreatable appends the missing topics of a pipeline that may be created, and that list lacks.
func (cat *Catalog) appendCreatable(list, missing []eventlog.TopicSpec, pipeline string, apply bool) []eventlog.TopicSpec {
	written := cat.Settings.Written(settings.Pipeline + pipeline)
	for _, spec := range missing {
		listed := slices.ContainsFunc(list, func(s eventlog.TopicSpec) bool { return s.Name == spec.Name })
		if !listed && cat.mayCreate(spec.Name, written, apply) {
			list = append(list, spec)
		}
	}
	return list
}
