package inspect

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Time has the clocks and open windows of a pipeline, from all nodes.
type Time struct {
	Definition pipelines.Definition
	Now        time.Time
	Sources    []string // the topics to which the partitions belong
	Partitions []pipelines.PartitionTime
	Steps      []pipelines.StepWindows
	Samples    []pipelines.Sample
	Began      windows.Tick // see streams.Runner.Began
}

// timesEvery is how long an answer is reused, so that many readers cost the cores no more than one reader.
const timesEvery = 250 * time.Millisecond

// maxTimes bounds the pipelines whose newest answer is kept.
const maxTimes = 256

// times are the newest answers by pipeline.
type times struct {
	mu     sync.Mutex // guards byName; nothing blocks while it is held
	byName map[string]*lastTime
}

// lastTime is the newest answer about a pipeline. Only the holder of the turn may read or renew it.
type lastTime struct {
	turn     chan struct{}
	time     Time
	queries  []*sql.Query // of time.Definition
	complete bool         // all cores have answered
}

// of returns the entry of a pipeline. If a new entry does not fit, all other entries are dropped.
func (t *times) of(name string) *lastTime {
	t.mu.Lock()
	defer t.mu.Unlock()

	l := t.byName[name]
	if l == nil {
		if t.byName == nil || len(t.byName) >= maxTimes {
			t.byName = map[string]*lastTime{}
		}
		l = &lastTime{turn: make(chan struct{}, 1)}
		t.byName[name] = l
	}
	return l
}

// isFresh reports whether the answer can be reused for a definition.
func (l *lastTime) isFresh(d *pipelines.Definition, now time.Time) bool {
	age := now.Sub(l.time.Now)
	recent := age >= 0 && age < timesEvery // the clock may have been set back
	return recent && l.complete && l.time.Definition == *d
}

// Time returns the clocks and open windows of a pipeline, as of a moment ago. Callers share the
// result's slices, and must not change them.
func (ins *Inspector) Time(ctx context.Context, name string) (Time, error) {
	d, err := ins.catalog.DefinitionOf(name)
	if err != nil {
		return Time{}, err
	}

	l := ins.times.of(name)
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return Time{}, ctx.Err()
	}

	if now := ins.Group.Now(); !l.isFresh(&d, now) {
		err = ins.renew(ctx, l, d, now)
	}
	return l.time, err
}

// renew asks all cores of a pipeline, and stores their answer in l.
func (ins *Inspector) renew(ctx context.Context, l *lastTime, d pipelines.Definition, now time.Time) error {
	sources, err := ins.runner.SourcesOf(&d)
	if err != nil {
		return err
	}

	// The plan also changes without the definition, when a source gains partitions.
	queries, err := ins.catalog.PlanFor(ins.catalog.AsRunning(d), !sources.Merged)
	if err != nil {
		return err
	}
	if !slices.Equal(l.queries, queries) || l.time.Definition != d {
		l.queries = queries
		l.time = Time{Definition: d}
	}

	t := Time{Definition: d, Now: now, Steps: l.time.Steps, Began: ins.runner.Began(ctx, &d)}
	partitions, complete := ins.runner.PartitionTimes(ctx, sources, d.Name)
	t.Sources = sources.Topics()
	t.Partitions = partitions

	// The windows of only some partitions would have wrong numbers. While a core does not answer,
	// the previous windows stay.
	if complete {
		t.Steps = pipelines.Overview(l.queries, t.Partitions)
	}
	t.Samples = pipelines.Samples(t.Partitions)

	l.time = t
	l.complete = complete
	return nil
}
