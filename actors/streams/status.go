package streams

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/fanout"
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
	Upgrade    string             // names the nodes that run an earlier build; "": there are none
	NewerRules []string           // what the newest SQL rules would change in its rows
	Partitions []Partition
	Affected   []string // explains what the pipeline has not used as it was sent in the last seven days

	CatchUp    CatchUp   // while the state is StateCatchingUp
	Handover   *Handover // of the newest edit; nil: there is none
	Backfilled bool      // the pipeline was started in the past

	SnapshotBytes int64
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

// Reports are what cores said of their pipelines, by partition of a source. Each is asked
// once.
type Reports map[*source][]*report

func (r Reports) of(ctx context.Context, rn *Runner, s *source) []*report {
	if all := r[s]; all != nil {
		return all
	}
	all, errs := fanout.Gather(int32(len(s.hosts())), func(p int32) (*report, error) {
		return askOwner[*report](ctx, rn, p, &getReport{Source: s.topic, Partition: p})
	})
	for p, err := range errs {
		if err != nil {
			all[p] = &report{coreState: coreState{State: "running", Failed: err.Error()}}
		}
	}
	r[s] = all
	return all
}

func (rn *Runner) PipelineStatus(ctx context.Context, d pipelines.Definition, seen Reports) Status {
	s := Status{Definition: d, State: "starting"}
	t, err := rn.catalog.Compile(&d)
	if err != nil {
		s.State, s.Cause = "waiting", err.Error()
		return s
	}
	s.Warnings, s.NewerRules = t.Warnings, rn.newerRules(&d, &t)
	for _, q := range t.Topics {
		if !slices.Contains(s.Sources, q.Source) {
			s.Sources = append(s.Sources, q.Source)
		}
		if !slices.Contains(s.Into, q.Into) {
			s.Into = append(s.Into, q.Into)
		}
	}
	rn.mu.Lock()
	s.Cause, s.Upgrade = rn.setupErrors[d.Name], rn.upgradeNotice
	rn.mu.Unlock()
	sources, _ := rn.SourcesOf(&d) // its topics are known
	s.Inputs = slices.Clone(s.Sources)
	if sources.Merged {
		s.Sources = append(s.Sources, t.Shuffle.Name)
	}
	course := rn.Settings.Course(d.Name)
	s.Warnings = slices.Concat(s.Warnings, rn.stateWarnings(sources.running, d.Name), waitingEditWarnings(&course, &d), gapWarnings(&course, rn.Group.Now()), rn.ChainWarnings(&d, t.Plan))
	s.Warnings = append(s.Warnings, rn.unmergedWarnings(&course, &d)...)
	for _, r := range d.References.List() {
		if problem := rn.Tables.Problem(pipeline.ReferenceKey(d.Name, r.Name)); problem != "" && r.Topic != "" {
			s.Warnings = WithWarning(s.Warnings, "the reference "+r.Name+" may be incomplete or outdated: "+problem)
		}
	}
	s.SnapshotBytes = snapshotBytes(sources.running, d.Name)
	s.Handover, s.Backfilled = HandoverOf(&course), !course.Backfilled.IsZero()
	if s.Cause != "" {
		s.State = "waiting"
		return s
	}
	var affected remark.Tally
	running, cores, suspended, awaits, behind := 0, 0, "", "", false
	for _, src := range sources.running {
		all, used := seen.of(ctx, rn, src), int(src.partitionsOf(d.Name))
		cores += used
		for i, r := range all[:min(used, len(all))] {
			skipped := r.Skipped[d.Name]
			p := Partition{
				Source: src.topic, Partition: int32(i), Merges: rn.catalog.IsShuffle(src.topic),
				Start: r.Starts[d.Name], Position: r.Position, Lag: r.Lag + skipped.Current, Skipped: skipped,
			}
			p.Figures.Watermark, p.Figures.Arrival = windows.Unset, windows.Unset
			switch f := slices.IndexFunc(r.Pipelines, func(f partition.PipelineFigures) bool { return f.Name == d.Name }); {
			case r.Failed != "":
				s.Cause = r.Failed
			case r.State != "running":
				if r.Cause != "" {
					s.Cause = fmt.Sprintf("partition %d is %s: %s", i, r.State, r.Cause)
				}
			case f >= 0:
				p.Figures = r.Pipelines[f]
				affected.Merge(r.weekOf(d.Name))
				running++
			}
			if r.Foreign {
				s.Warnings = WithWarning(s.Warnings, rn.foreignWarning(&d, t.Plan, src.topic))
			}
			for topic, cause := range r.Refused {
				if t.Writes(topic) {
					suspended = cmp.Or(suspended, cause)
				}
			}
			suspended, awaits = cmp.Or(suspended, r.Behind[d.Name].Suspended), cmp.Or(awaits, r.Awaits)
			behind = s.noteProgress(&p, r, &course.Current) || behind
			s.Partitions = append(s.Partitions, p)
		}
	}
	if len(affected.Counts) > 0 {
		queries, _ := rn.catalog.PlanFor(&d, !sources.Merged) // its topics are known
		s.Affected = affected.WeekLines(windows.TickOf(rn.Group.Now()), pipelines.RemediesOf(&d, queries, rn.catalog.EnrichmentKeys()))
	}
	s.showIdleWatermarks()
	s.Warnings = append(s.Warnings, rn.emptyWriterWarnings(ctx, &s, t.Plan)...)
	// Whoever waits for a new pipeline waits for all of its partitions.
	switch {
	case suspended != "":
		s.State, s.Cause = "suspended", suspended
	case awaits != "":
		s.State, s.Cause = "waiting", "a record of the source needs a schema, and the pipeline continues when the hub gets that schema: "+awaits
	case course.Deciding != 0:
		s.State = StateSwitching
	case sources.starting || cores == 0 || running < cores:
	case behind:
		s.State = StateCatchingUp
	default:
		s.State = "running"
	}
	return s
}
