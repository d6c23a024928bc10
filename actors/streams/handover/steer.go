package handover

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
)

// Steerer moves the courses of pipelines on, by the checkpoints that a runner follows.
type Steerer struct {
	catalog.Env
	catalog *catalog.Catalog
	runner  *streams.Runner
}

// New returns the steerer of a node.
func New(cat *catalog.Catalog, runner *streams.Runner) *Steerer {
	return &Steerer{Env: cat.Env, catalog: cat, runner: runner}
}

const (
	// decideEvery and settleEvery are how often a node looks at the checkpoints for steps 2 and 4.
	decideEvery = 20 * time.Millisecond
	settleEvery = 500 * time.Millisecond
	// retryAfter is the delay after a step has failed.
	retryAfter = 3 * time.Second
)

// Steer moves the courses of pipelines on until ctx ends.
func (st *Steerer) Steer(ctx context.Context) error {
	for {
		changed := st.Settings.NextChange()
		var again <-chan time.Time
		if wait := st.steer(ctx); wait > 0 {
			again = time.After(wait)
		}

		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-again:
		}
	}
}

// steer makes the steps that are possible, in one transaction. It returns when to look again, or 0
// if nothing is under way.
func (st *Steerer) steer(ctx context.Context) (wait time.Duration) {
	courses, version, _ := st.Settings.Courses() // Runner.Reconcile reports the error

	var steps []courseStep
	for _, name := range slices.Sorted(maps.Keys(courses)) {
		c := courses[name]
		switch {
		case c.Deciding != 0:
			wait = decideEvery
		case isSettled(c):
			continue
		case wait == 0:
			wait = settleEvery
		}

		if !st.runner.HasReconciled(version) {
			continue
		}
		step, err := st.nextStep(ctx, name)
		if err != nil && ctx.Err() == nil {
			st.Group.Logger.Warn("cannot switch a pipeline to its changed query yet; the node tries again in a few seconds", "pipeline", name, "err", err)
			return retryAfter
		}
		if step != nil {
			steps = append(steps, *step)
		}
	}

	if len(steps) > 0 {
		st.store(ctx, steps)
	}
	return wait
}

// isSettled reports whether a course has a single run, which has caught up and does not regroup.
func isSettled(c *settings.Course) bool {
	caughtUp := c.Current.Starts == nil || c.Current.Begun
	return len(c.Previous) == 0 && caughtUp && !c.Current.Regroups
}

// store commits steps in one transaction. It drops a step that another node or an apply has overtaken.
func (st *Steerer) store(ctx context.Context, steps []courseStep) {
	err := st.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		for _, s := range steps {
			if bytes.Equal(values[s.next.Key], s.course) && bytes.Equal(values[settings.Pipeline+s.name], s.definition) {
				entries = append(entries, s.next)
			}
		}
		return entries, nil
	})
	if err != nil && ctx.Err() == nil {
		st.Group.Logger.Warn("cannot store the progress of changed pipelines; the switch to their new queries is delayed, and the node will try again", "err", err)
	}
}

// courseStep is the next course of a pipeline, with the settings that it follows from.
type courseStep struct {
	name               string
	definition, course []byte
	next               settings.Entry
}

// nextStep returns nil if the course of a pipeline cannot move on yet.
func (st *Steerer) nextStep(ctx context.Context, name string) (*courseStep, error) {
	s := &courseStep{
		name:       name,
		definition: st.Settings.Get(settings.Pipeline + name),
		course:     st.Settings.Get(settings.PipelineCourse + name),
	}

	var d pipelines.Definition
	course, err := settings.ParseCourse(name, s.course)
	if err != nil || st.runner.IsWaiting(name) || st.Settings.ParsePipeline(s.definition, &d) != nil {
		return nil, err
	}
	if !st.runner.HasReconciled(st.Settings.Written(settings.PipelineCourse + name)) {
		return nil, nil // this node may not know all partitions of the sources yet
	}

	var moved bool
	if course.Deciding != 0 {
		moved, err = st.decide(ctx, &course, &d)
	} else {
		moved, err = st.settle(ctx, &course, &d)
	}
	if err != nil || !moved {
		return nil, err
	}

	s.next, err = course.Entry(name)
	return s, err
}

// coresOfRun returns the newest checkpoints of the cores that have a run of a pipeline.
func (st *Steerer) coresOfRun(ctx context.Context, name string, run *settings.Run) ([]streams.CommittedCore, error) {
	return st.runner.CommittedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name && d.Run == run.Number })
}
