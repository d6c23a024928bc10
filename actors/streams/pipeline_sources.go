package streams

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/pause"
)

// Sources are the sources of one pipeline on this node.
//
// Reconcile starts sources one after the other, and stops a source for a moment when its topic has grown.
// So what holds for all running cores need not hold for the whole pipeline.
type Sources struct {
	running  []*source // the shuffle topic comes last
	Merged   bool      // the pipeline reads a shuffle topic
	starting bool      // a further source does not run the pipeline yet
}

// Topics returns the topics of the running sources.
func (s Sources) Topics() (topics []string) {
	for _, one := range s.running {
		topics = append(topics, one.topic)
	}
	return topics
}

// HaveOnePartition reports whether no running source has several partitions.
func (s Sources) HaveOnePartition() bool {
	return !slices.ContainsFunc(s.running, func(one *source) bool { return one.partitions > 1 })
}

// SourcesOf returns the sources of a pipeline, or why its definition is wrong.
func (rn *Runner) SourcesOf(d *pipelines.Definition) (sources Sources, _ error) {
	t, err := rn.catalog.Compile(d)
	if err != nil {
		return sources, err
	}
	course := rn.Settings.Course(d.Name)
	// After an edit, a source may be left to the old query alone.
	runs := func(o pipelines.Definition) bool {
		switched := course.Deciding == 0 && len(course.Previous) > 0
		return o.Name == d.Name && (o.Run == course.Current.Number || !switched)
	}
	rn.mu.Lock()
	defer rn.mu.Unlock()
	for _, topic := range append(t.SourceTopics(), t.Shuffle.Name) {
		s := rn.sources[topic]
		switch {
		case s != nil && slices.ContainsFunc(s.plan.Load().pipelines, runs):
			sources.running = append(sources.running, s)
		case slices.ContainsFunc(rn.wanted[topic], runs):
			sources.starting = true
		default:
			continue
		}
		sources.Merged = sources.Merged || rn.catalog.IsShuffle(topic)
	}
	return sources, nil
}

// AwaitSources is SourcesOf after a bounded wait for the sources that are starting.
func (rn *Runner) AwaitSources(ctx context.Context, d *pipelines.Definition) Sources {
	ctx, cancel := context.WithTimeout(ctx, SwitchTimeout)
	defer cancel()
	for {
		sources, _ := rn.SourcesOf(d) // a definition that does not compile has no sources
		if !sources.starting || rn.IsWaiting(d.Name) || !pause.For(ctx, SwitchPoll) {
			return sources
		}
	}
}

// IsWaiting reports whether the last Reconcile has found that a pipeline cannot run.
func (rn *Runner) IsWaiting(name string) bool {
	rn.mu.Lock()
	defer rn.mu.Unlock()
	return rn.setupErrors[name] != ""
}
