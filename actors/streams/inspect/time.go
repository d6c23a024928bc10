package inspect

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Time is where a pipeline stands in time, in all processes.
type Time struct {
	Definition pipelines.Definition
	Now        time.Time
	Sources    []string // topics whose partitions there are
	Partitions []pipelines.PartitionTime
	Steps      []pipelines.StepWindows
	Samples    []pipelines.Sample
	Began      windows.Tick // see [Runner.Began]
}

// timesEvery is for how long the answers of cores are repeated: any number of readers cost
// them no more than one.
const timesEvery = 250 * time.Millisecond

// maxTimes bounds the pipelines whose newest answer is kept.
const maxTimes = 256

// times are the newest answers by pipeline.
type times struct {
	mu     sync.Mutex // guards byName; nothing blocks while it is held
	byName map[string]*lastTime
}

// lastTime is the newest answer about a pipeline. Who holds the turn may read and renew it.
type lastTime struct {
	turn     chan struct{}
	time     Time
	queries  []*sql.Query // of time.Definition
	complete bool         // all cores have told
}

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

// Time returns where a pipeline stands, as of a moment ago. What it has is not to be changed.
func (ins *Inspector) Time(ctx context.Context, name string) (Time, error) {
	defs, _, err := ins.Settings.Pipelines()
	if err != nil {
		return Time{}, err
	}
	i := slices.IndexFunc(defs, func(d pipelines.Definition) bool { return d.Name == name })
	if i < 0 {
		return Time{}, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
	}
	l := ins.times.of(name)
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return Time{}, ctx.Err()
	}
	now := ins.Group.Now()
	age := now.Sub(l.time.Now)
	if l.time.Definition == defs[i] && l.complete && age >= 0 && age < timesEvery {
		return l.time, nil
	}
	return l.time, ins.renew(ctx, l, defs[i], now)
}

// renew asks all cores of a pipeline. Windows of some partitions alone would have wrong numbers:
// while one does not answer, they stay as they were.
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
		l.queries, l.time = queries, Time{Definition: d}
	}
	t := Time{Definition: d, Now: now, Steps: l.time.Steps, Began: ins.runner.Began(ctx, &d)}
	partitions, complete := ins.runner.PartitionTimes(ctx, sources, d.Name)
	t.Sources = sources.Topics()
	t.Partitions = partitions
	if complete {
		t.Steps = pipelines.Overview(l.queries, t.Partitions)
	}
	t.Samples = pipelines.Samples(t.Partitions)
	l.time, l.complete = t, complete
	return nil
}
