package streams

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
)

// assignment says which runs the cores of each topic are to have.
type assignment struct {
	runs        map[string][]pipelines.Definition // by source
	widths      map[string]int32                  // the partitions of each source
	results     map[string]bool                   // the result topics that exist
	setupErrors map[string]string                 // why pipelines cannot run, by name
}

// Reconcile starts, changes and stops sources, so that they run what the settings say. A pipeline that
// cannot run has its cause in setupErrors, and does not affect the others.
func (rn *Runner) Reconcile(ctx context.Context) error {
	runs, err := rn.Settings.PipelineRuns()
	if err != nil {
		return err
	}

	// Preparing can stop a source that has grown, so the running pipelines are noted first.
	running := rn.running()
	next := assign(runs.Definitions, rn.prepare(ctx, runs), running)
	rn.metrics.Retain(next.runs)

	stopped := rn.adopt(next, runs.Version)
	if stopped || runs.Version != rn.reconciled.Load() {
		rn.removeUnusedStores(runs.Definitions)
	}

	rn.widen(next.widths)
	rn.startSources(ctx, next, runs)
	rn.reconciled.Store(runs.Version)
	return nil
}

// HasReconciled reports whether the sources of this node have been given a version of the settings.
func (rn *Runner) HasReconciled(version uint64) bool { return rn.reconciled.Load() >= version }

// prepare provides the topics, reference data and twins of all runs, and returns the outcome for each run.
func (rn *Runner) prepare(ctx context.Context, runs settings.Runs) []catalog.Prepared {
	defs := runs.Definitions
	rn.catalog.Retain(defs)
	rn.findChains(runs)

	list := rn.catalog.Prepare(ctx, defs, false)
	rn.keepUnmerged(ctx, runs, list)
	rn.keepSinglePlans(runs, list)
	rn.awaitReferences(defs, list)
	rn.reconcileTwins(ctx, defs, list, runs.Version)

	rn.logWarnings(defs, list)
	return list
}

// assign gives each run to its sources.
func assign(defs []pipelines.Definition, list []catalog.Prepared, running map[pipelines.Run]runningPipeline) assignment {
	a := assignment{
		runs: map[string][]pipelines.Definition{}, widths: map[string]int32{},
		results: map[string]bool{}, setupErrors: map[string]string{},
	}

	for i, d := range defs {
		p := &list[i]
		for _, topic := range p.Results {
			a.results[topic] = true
		}

		switch {
		case p.Err == nil:
			for n, topic := range p.Sources {
				a.runs[topic] = append(a.runs[topic], d)
				a.widths[topic] = p.Widths[n]
			}

		case p.Unmergeable != nil && errors.Is(p.Err, p.Unmergeable):
			// The source was created again with more partitions, so the run must stop.
			a.setupErrors[d.Name] = p.Err.Error()

		default:
			// A running pipeline must not lose its open windows because the log does not answer, or
			// because a topic is gone for now.
			a.setupErrors[d.Name] = p.Err.Error()
			old := running[pipelines.RunOf(&d)]
			for _, topic := range old.topics {
				a.runs[topic] = append(a.runs[topic], old.definition)
			}
		}
	}
	return a
}

// adopt publishes an assignment, and stops the sources that it lacks. It reports whether there were any.
func (rn *Runner) adopt(next assignment, version uint64) (stopped bool) {
	var gone []*source
	rn.mu.Lock()
	rn.wanted = next.runs
	rn.setupErrors = next.setupErrors
	for topic, s := range rn.sources {
		if next.runs[topic] == nil {
			gone = append(gone, s)
			delete(rn.sources, topic)
		}
	}
	rn.mu.Unlock()

	for _, s := range gone {
		// A last switch to no pipelines commits that they are gone.
		s.plan.Store(&sourcePlan{version: version})
		rn.Group.Retire(s.hosts())
	}
	return len(gone) > 0
}

// startSources gives each source of an assignment its plan, and starts the source if it is new.
func (rn *Runner) startSources(ctx context.Context, next assignment, runs settings.Runs) {
	stopped := rn.sendersToStop(ctx, runs.Courses)
	for _, topic := range rn.startOrder(next.runs) {
		defs := next.runs[topic]
		plan := &sourcePlan{
			version: runs.Version, pipelines: defs, references: rn.newestReferences(defs), enriched: rn.catalog.Enriches(),
			courses: runs.Courses, stopped: stopped, awaitsMigration: migration.IsPending(rn.Settings),
		}

		if err := rn.ensureSource(ctx, topic, plan, next.results); err != nil {
			rn.mu.Lock()
			for _, d := range defs {
				rn.setupErrors[d.Name] = err.Error()
			}
			rn.mu.Unlock()
		}
	}
}
