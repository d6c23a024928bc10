package streams

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Status is a pipeline with its state in all processes.
type Status struct {
	Definition pipelines.Definition
	Inputs     []string // topics that its query reads
	Sources    []string // the inputs, and the shuffle topic if it reads that
	Into       []string // and writes
	State      string   // "running", "starting", "suspended", "waiting", StateCatchingUp or StateSwitching
	Cause      string
	Warnings   []pipeline.Warning // about the definition
	Partitions []Partition

	CatchUp    CatchUp   // while the state is StateCatchingUp
	Handover   *Handover // of the newest edit; nil: there is none
	Backfilled bool      // the pipeline was started in the past
	// AwaitsMeaning says that the migration has suspended the pipeline. Only its owner may end that, as Cause says.
	AwaitsMeaning bool

	SnapshotBytes int64

	foreign []string // the followed sources to which another producer has lately written

	now             windows.Tick
	warningProblems []warning.Problem // have the Warnings as their details
	loss            StateProblem      // the zero value if no state is lost
	waitingEdit     string            // see waitingEditNote
	records         remark.Tally      // what the pipeline has not used as it was sent in the last seven days
	remedies        remark.Remedies
}

// ShufflePartitions returns how many partitions of the shuffle topic the pipeline runs on.
func (s *Status) ShufflePartitions() (n int) {
	for i := range s.Partitions {
		if s.Partitions[i].Merges {
			n++
		}
	}
	return n
}

// Partition is where a pipeline stands on one partition of a source. Groups over several
// partitions have the shuffle topic as a further source.
type Partition struct {
	Source    string
	Partition int32
	Merges    bool  // the source is the shuffle topic
	Start     int64 // first offset that belongs to the pipeline
	Position  int64
	Lag       int64 // includes what was skipped in a suspension that still lasts
	Skipped   Skipped
	Figures   partition.PipelineFigures
}

// Pipelines returns the pipelines of these names by name; no name is all.
func (rn *Runner) Pipelines(ctx context.Context, names ...string) ([]Status, error) {
	defs, _, err := rn.Settings.Pipelines()
	if err != nil {
		return nil, err
	}
	var list []Status
	seen := Reports{}
	for _, d := range defs {
		if len(names) == 0 || slices.Contains(names, d.Name) {
			if err := ctx.Err(); errors.Is(err, context.Canceled) {
				return nil, err
			}
			list = append(list, rn.PipelineStatus(ctx, d, seen))
		}
	}
	return list, nil
}

// Pipeline returns one pipeline with its compiled queries.
func (rn *Runner) Pipeline(ctx context.Context, name string) (Status, []*sql.Query, error) {
	defs, _, err := rn.Settings.Pipelines()
	if err != nil {
		return Status{}, nil, err
	}
	for _, d := range defs {
		if d.Name == name {
			s := rn.PipelineStatus(ctx, d, Reports{})
			queries, err := pipelines.Compile(rn.catalog.AsRunning(d), len(s.Sources) == 0 || !slices.ContainsFunc(s.Sources, rn.catalog.IsShuffle))
			return s, queries, err
		}
	}
	return Status{}, nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
}

// PipelineStatus returns the status of a definition. It asks only the cores whose reports are not in seen.
func (rn *Runner) PipelineStatus(ctx context.Context, d pipelines.Definition, seen Reports) Status {
	t, err := rn.catalog.Compile(&d)
	if err != nil {
		return Status{Definition: d, State: "waiting", Cause: err.Error()}
	}

	s := Status{Definition: d, Inputs: t.SourceTopics(), Into: t.ResultTopics()}
	s.now = windows.TickOf(rn.Group.Now())

	rn.mu.Lock()
	s.Cause = rn.setupErrors[d.Name]
	rn.mu.Unlock()

	sources, _ := rn.SourcesOf(&d) // its topics are known
	s.Sources = slices.Clone(s.Inputs)
	if sources.Merged {
		s.Sources = append(s.Sources, t.Shuffle.Name)
	}

	course := rn.Settings.Course(d.Name)
	rn.addKnownWarnings(&s, &t, &course, sources)
	s.waitingEdit = waitingEditNote(&course, &d)
	s.SnapshotBytes = snapshotBytes(sources.running, d.Name)
	s.Handover = HandoverOf(&course)
	s.AwaitsMeaning = course.Current.Suspension != ""
	s.Backfilled = !course.Backfilled.IsZero()
	if s.Cause != "" {
		s.State = "waiting"
		return s
	}

	sum := reportSum{log: rn.Log, status: &s, compiled: &t, course: &course}
	for _, src := range sources.running {
		sum.addSource(src, rn.catalog.IsShuffle(src.topic), seen.of(ctx, rn, src))
	}
	rn.noteRecords(&s, sum.affected, sources.Merged)
	s.showIdleWatermarks()

	for _, topic := range s.foreign {
		s.warnOf(ownClock, rn.foreignWarning(&d, t.Plan, topic))
	}
	s.warn(silentWriter, rn.emptyWriterWarnings(ctx, &s, t.Plan)...)

	sum.setState(sources)
	return s
}

// addKnownWarnings adds the warnings about a pipeline for which no core has to be asked.
func (rn *Runner) addKnownWarnings(s *Status, t *catalog.Compiled, course *settings.Course, sources Sources) {
	d := &s.Definition
	s.warnOfDefinition(t.Warnings)
	s.warnOfState(rn.stateProblems(hostsOf(sources.running), d.Name))
	s.warnOfGaps(course, rn.Group.Now())
	rn.warnOfChains(s, t.Plan)
	s.warn(unmergedPartitions, rn.unmergedWarnings(course, d)...)

	for _, r := range d.References.List() {
		if problem := rn.Tables.Problem(pipeline.ReferenceKey(d.Name, r.Name)); problem != "" && r.Topic != "" {
			s.warnOf(staleReference, "the reference "+r.Name+" may be incomplete or outdated: "+problem)
		}
	}
}
