package backup

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// queryAt is the checkpoint entry of a query on one partition.
type queryAt struct {
	*recovery.PipelineClock
	next int64 // the next offset that the query reads
}

// runAt is where the current run of a pipeline stands.
type runAt struct {
	def      pipelines.Definition
	course   settings.Course
	compiled catalog.Compiled
	entries  map[string][][]queryAt // by topic and partition
	// unsettled says that a partition has not begun the run, or has committed only a part of a step.
	unsettled bool
	unread    bool // a core has not committed the records that its topic had when the backup began
	// previousReached is the latest time that an earlier run has reached in a source, or Unset.
	previousReached windows.Tick
}

// duty returns what the run is to do on one partition.
func (r *runAt) duty(topic string, p int) pipelines.Duty {
	return streams.DutyOf(&r.course, r.def.Run, topic, int32(p))
}

// stampsOnRead reports whether a record would get another time if the run read it again.
func (r *runAt) stampsOnRead() bool { return r.def.Arrival == "read" }

// awaitRun reads the checkpoints of a pipeline until they are ready, or until the backup cannot wait any longer.
func (s *positionSurvey) awaitRun(ctx context.Context, d pipelines.Definition, ready func(*runAt) bool) (*runAt, error) {
	for {
		r, err := s.readRun(ctx, d)
		if err != nil {
			return nil, err
		}

		if ready(r) || !pause.For(s.waiting, positionsPoll) {
			return r, nil
		}
		clear(s.cores)
	}
}

// readRun makes step 1 of [position].
func (s *positionSurvey) readRun(ctx context.Context, d pipelines.Definition) (*runAt, error) {
	r := &runAt{course: s.Settings.Course(d.Name), entries: map[string][][]queryAt{}, previousReached: windows.Unset}
	run := &r.course.Current
	r.def = run.Of(d)
	r.compiled, _ = s.Catalog.Compile(&r.def) // a pipeline that does not compile has no queries and no sources

	// These runs divide their rows from those of the previous run in ways that a position cannot express.
	takingOver := (run.Inherits || run.Retimed) && !run.Begun
	sources, starting := s.Pipelines.RunningSources(&r.def)
	r.unsettled = takingOver || starting

	idsByQuery := slices.Concat(pipelines.QueryIDs(&r.def, r.compiled.Plan), pipelines.QueryIDs(&r.def, r.compiled.MergingPlan))
	ids := slices.Concat(idsByQuery...)

	for _, source := range sources {
		cores, err := s.coresOf(ctx, source)
		if err != nil {
			return nil, err
		}
		r.unread = r.unread || s.behind[source.Topic()]

		used := min(len(cores), int(source.PartitionsOf(d.Name)))
		for _, core := range cores[:used] {
			s.addPartition(r, source.Topic(), &core, ids)
		}
	}
	return r, nil
}

// addPartition adds the checkpoint of a topic's next partition to a run. ids are those of the run's queries.
func (s *positionSurvey) addPartition(r *runAt, topic string, core *streams.CommittedCore, ids []string) {
	var list []queryAt
	for _, entry := range core.Entries(r.def.Name) {
		if !slices.Contains(ids, entry.ID) { // the entry of an earlier run
			if !s.Catalog.IsShuffle(topic) {
				r.previousReached = max(r.previousReached, timeReached(entry))
			}
			continue
		}

		next := core.Offset
		if entry.Lane.Behind { // the query reads apart from its core
			next = entry.Lane.Position
		}
		list = append(list, queryAt{PipelineClock: entry, next: max(next, entry.From)})
	}
	r.entries[topic] = append(r.entries[topic], list)

	hasBegun := list != nil
	midStep := slices.ContainsFunc(list, func(at queryAt) bool { return at.Written.Outputs > 0 })
	if !hasBegun || midStep {
		r.unsettled = true
	}
}

// timeReached returns the latest time that a query has reached, by its records or by its watermark.
func timeReached(entry *recovery.PipelineClock) windows.Tick {
	return max(windows.Tick(entry.MaxTs), windows.Tick(entry.Watermark))
}

// coresOf returns the checkpoints of a source, and notes whether the source is behind. It reads them from the
// log, because those that this node has followed may lack the last commit.
func (s *positionSurvey) coresOf(ctx context.Context, source streams.RunningSource) ([]streams.CommittedCore, error) {
	if cores, ok := s.cores[source]; ok {
		return cores, nil
	}

	topic := source.Topic()
	ends, err := s.inputs.Of(ctx, s.Log, topic)
	missingOrHidden := errors.Is(err, eventlog.ErrNoTopic) || eventlog.Denied(err)
	if err != nil && !missingOrHidden {
		return nil, err
	}

	hosts := source.Hosts()
	cores := make([]streams.CommittedCore, len(hosts))
	unread := make([]bool, len(hosts))
	err = fanout.Each(ctx, int32(len(hosts)), func(ctx context.Context, p int32) (err error) {
		cores[p].Checkpoint, err = s.lastCheckpoint(ctx, hosts[p].Book(), hosts[p].Name)
		if err != nil {
			return err
		}
		unread[p], err = s.hasInput(ctx, topic, p, cores[p].Offset, ends[p].Stable)
		return err
	})
	if err != nil {
		return nil, err
	}

	s.cores[source] = cores
	s.behind[topic] = slices.Contains(unread, true)
	return cores, nil
}

// hasInput reports whether a partition may have records for pipelines between two offsets.
func (s *positionSurvey) hasInput(ctx context.Context, topic string, p int32, from, to int64) (bool, error) {
	first, err := s.Log.FirstMatch(ctx, topic, p, from, to, func(r *eventlog.Record) bool {
		return topic != s.topics.DeviceLog || catalog.IsTelemetry(r)
	})
	if eventlog.Denied(err) || eventlog.Unreadable(err) { // one stuck pipeline must not prevent all backups
		return true, nil
	}
	return first != nil, err
}
