package streams

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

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

// reportSum adds the reports of a pipeline's cores to its status.
type reportSum struct {
	status   *Status
	compiled *catalog.Compiled
	course   *settings.Course
	log      *eventlog.Log

	cores, running int
	behind         bool
	suspended      string // the first cause
	awaitedSchema  string // likewise
	affected       remark.Tally
}

// addSource adds the partitions of a source on which the pipeline runs.
func (sum *reportSum) addSource(src *source, merges bool, reports []*report) {
	s := sum.status
	used := int(src.partitionsOf(s.Definition.Name))
	sum.cores += used

	for i, r := range reports[:min(used, len(reports))] {
		sum.addPartition(Partition{Source: src.topic, Partition: int32(i), Merges: merges}, r)
		if r.Foreign && !slices.Contains(s.foreign, src.topic) {
			s.foreign = append(s.foreign, src.topic)
		}
	}
}

func (sum *reportSum) addPartition(p Partition, r *report) {
	s := sum.status
	name := s.Definition.Name

	p.Start = r.Starts[name]
	p.Position = r.Position
	p.Skipped = r.Skipped[name]
	p.Lag = r.Lag
	p.Figures = partition.PipelineFigures{Watermark: windows.Unset, Arrival: windows.Unset}

	own := slices.IndexFunc(r.Pipelines, func(f partition.PipelineFigures) bool { return f.Name == name })
	switch {
	case r.Failed != "":
		// The core has not answered.
		s.Cause = r.Failed
	case r.State != "running":
		// A core that is merely starting has no cause.
		if r.Cause != "" {
			s.Cause = fmt.Sprintf("partition %d is %s: %s", p.Partition, r.State, r.Cause)
		}
	case own >= 0:
		// The core has switched to the pipeline.
		p.Figures = r.Pipelines[own]
		sum.affected.Merge(r.Weeks[name])
		sum.running++
	}

	for topic, cause := range r.Refused {
		if sum.compiled.Writes(topic) {
			sum.suspended = cmp.Or(sum.suspended, cause)
		}
	}
	sum.suspended = cmp.Or(sum.suspended, r.Behind[name].Suspended)
	sum.awaitedSchema = cmp.Or(sum.awaitedSchema, r.Awaits)

	if behind := s.noteProgress(&p, r, &sum.course.Current, sum.log.Gaps(p.Source, p.Partition)); behind {
		sum.behind = true
	}
	s.Partitions = append(s.Partitions, p)
}

// setState gives the status the state of its worst partition.
func (sum *reportSum) setState(sources Sources) {
	s := sum.status
	switch {
	case sum.suspended != "":
		s.State, s.Cause = "suspended", sum.suspended
	case sum.awaitedSchema != "":
		s.State = "waiting"
		s.Cause = "a record of the source needs a schema, and the pipeline continues when the hub gets that schema: " + sum.awaitedSchema
	case sum.course.Deciding != 0:
		s.State = StateSwitching
	case sources.starting, sum.cores == 0, sum.running < sum.cores:
		// Whoever waits for a new pipeline waits for all of its partitions.
		s.State = "starting"
	case sum.behind:
		s.State = StateCatchingUp
	default:
		s.State = "running"
	}
}
