package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const (
	// positionsTimeout bounds all waits of one backup for pipelines that are starting, switching or behind.
	positionsTimeout = 10 * time.Second
	positionsPoll    = 50 * time.Millisecond
)

// positionSurvey makes the positions of one backup, as [position] describes.
type positionSurvey struct {
	*taker
	patience context.Context // ends the waits, but not the requests
	cores    map[streams.RunningSource][]streams.CommittedCore
	ranges   catalog.LogRanges // from before the first checkpoint of each topic was read
	behind   map[string]bool   // the topics whose cores have not committed those ranges
}

// queryAt is the checkpoint entry of a query, with the next offset that the query reads.
type queryAt struct {
	*recovery.PipelineClock
	position int64
}

// runAt is where the current run of a pipeline stands.
type runAt struct {
	def     pipelines.Definition
	course  settings.Course
	topics  catalog.Compiled
	entries map[string][][]queryAt // by topic and partition
	// unsettled says that a partition has not begun the run, or has committed only a part of a step.
	unsettled bool
	unread    bool // a core has not committed the records that its topic had when the backup began
	// previousReached is the latest time that an earlier run has reached in a source, or Unset.
	previousReached windows.Tick
}

// surveyPositions returns the position of each pipeline by name, and warnings about what a restore
// would lose or repeat. It must come before the backup takes the state of actors, which skip the rows
// that they get twice.
func (t *taker) surveyPositions(ctx context.Context, defs []pipelines.Definition) (positions map[string]*position, warnings []string, err error) {
	patience, cancel := context.WithTimeout(ctx, positionsTimeout)
	defer cancel()
	for version := t.Settings.Version(); !t.Pipelines.HasReconciled(version) && pause.For(patience, positionsPoll); {
	}
	s := &positionSurvey{taker: t, patience: patience, cores: map[streams.RunningSource][]streams.CommittedCore{}, ranges: catalog.LogRanges{}, behind: map[string]bool{}}
	positions = map[string]*position{}
	var continuing []string
	for _, d := range defs {
		at, err := s.position(ctx, d)
		if err != nil {
			return nil, nil, fmt.Errorf("cannot back up the position of pipeline %s: %w", d.Name, err)
		}
		positions[d.Name] = at
		warnings = append(warnings, at.warnings(d.Name, t.Log.Remote())...)
		if len(at.TopicIDs) > 0 {
			continuing = append(continuing, d.Name)
		}
	}
	return positions, append(warnings, repeatWarning(continuing, t.Log.Remote())...), nil
}

func (s *positionSurvey) position(ctx context.Context, d pipelines.Definition) (*position, error) {
	r, err := s.awaitRun(ctx, d, func(r *runAt) bool { return !r.unsettled && !r.unread })
	if err != nil {
		return nil, err
	}
	at := &position{
		Version: positionVersion, TopicIDs: map[string]string{}, Lookback: reach.LongestLookback(r.topics.Plan),
		Twins: reach.HasLabels(r.topics.Plan) && catalog.TwinUseOf(r.topics.Plan).Columns,
		Course: settings.Course{
			Current: settings.Run{
				Edited: true, Regroups: r.def.Regroup, RegroupsOver: r.def.RegroupOver, After: r.course.Current.After,
				Starts: map[string][]settings.RunStart{},
			},
			Origin: map[string][]int64{}, Began: r.course.Began, Backfilled: r.course.Backfilled, From: r.course.From, Gaps: r.course.Gaps,
		},
	}
	for i := range r.topics.Plan {
		at.Queries = append(at.Queries, s.describeQuery(ctx, r, i))
		written, err := s.cut(ctx, r, i, at)
		if err != nil {
			return nil, err
		}
		at.Course.Current.Written = append(at.Course.Current.Written, written)
	}
	for _, topic := range r.topics.SourceTopics() {
		if s.outlastsHub(topic) {
			err = errors.Join(err, s.place(ctx, r, topic, at))
		}
	}
	s.noteLosses(r, at)
	return at, err
}

// outlastsHub reports whether a topic can still exist after a restore.
func (s *positionSurvey) outlastsHub(topic string) bool { return !eventlog.OwnTopic(s.Hub, topic) }

// awaitRun reads the checkpoints of a pipeline until they are ready, or until the backup cannot wait any longer.
func (s *positionSurvey) awaitRun(ctx context.Context, d pipelines.Definition, ready func(*runAt) bool) (*runAt, error) {
	for {
		r, err := s.readRun(ctx, d)
		if err != nil || ready(r) || !pause.For(s.patience, positionsPoll) {
			return r, err
		}
		clear(s.cores)
	}
}

func (s *positionSurvey) readRun(ctx context.Context, d pipelines.Definition) (*runAt, error) {
	r := &runAt{course: s.Settings.Course(d.Name), entries: map[string][][]queryAt{}, previousReached: windows.Unset}
	r.def = r.course.Current.Of(d)
	r.topics, _ = s.Catalog.Compile(&r.def) // a pipeline that does not compile has no queries and no sources
	// These runs divide their rows from those of the previous run in ways that a position cannot express.
	run := &r.course.Current
	r.unsettled = (run.Inherits || run.Retimed) && !run.Begun
	sources, starting := s.Pipelines.RunningSources(&r.def)
	r.unsettled = r.unsettled || starting
	ids := slices.Concat(slices.Concat(pipelines.QueryIDs(&r.def, r.topics.Plan), pipelines.QueryIDs(&r.def, r.topics.MergingPlan))...)
	for _, source := range sources {
		cores, err := s.coresOf(ctx, source)
		if err != nil {
			return nil, err
		}
		r.unread = r.unread || s.behind[source.Topic()]
		for _, core := range cores[:min(len(cores), int(source.PartitionsOf(d.Name)))] {
			var list []queryAt
			for _, entry := range core.Entries(d.Name) {
				if !slices.Contains(ids, entry.ID) {
					if !s.Catalog.IsShuffle(source.Topic()) {
						r.previousReached = max(r.previousReached, windows.Tick(entry.MaxTs), windows.Tick(entry.Watermark))
					}
					continue
				}
				at := queryAt{entry, max(core.Offset, entry.From)}
				if entry.Lane.Behind {
					at.position = max(entry.Lane.Position, entry.From)
				}
				list = append(list, at)
				r.unsettled = r.unsettled || entry.Written.Outputs > 0
			}
			r.entries[source.Topic()] = append(r.entries[source.Topic()], list)
			r.unsettled = r.unsettled || list == nil
		}
	}
	return r, nil
}

// coresOf reads checkpoints from the log, because those that this node has followed may lack the last commit.
func (s *positionSurvey) coresOf(ctx context.Context, source streams.RunningSource) ([]streams.CommittedCore, error) {
	if cores, ok := s.cores[source]; ok {
		return cores, nil
	}
	ends, err := s.ranges.Of(ctx, s.Log, source.Topic())
	if err != nil && !errors.Is(err, eventlog.ErrNoTopic) && !eventlog.Denied(err) {
		return nil, err
	}
	hosts := source.Hosts()
	unread := make([]bool, len(hosts))
	s.cores[source], err = fanout.Collect(ctx, int32(len(hosts)), func(ctx context.Context, p int32) (streams.CommittedCore, error) {
		core := streams.CommittedCore{Checkpoint: &recovery.Checkpoint{}}
		rec, found, err := s.Log.LastByKey(ctx, s.topics.Checkpoints, hosts[p].Book(), []byte(hosts[p].Name))
		if found {
			core.Checkpoint, err = recovery.DecodeCheckpoint(rec.Value)
		}
		if err != nil {
			return core, err
		}
		first, err := s.Log.FirstMatch(ctx, source.Topic(), p, core.Offset, ends[p].Stable, func(r *eventlog.Record) bool {
			return source.Topic() != s.topics.DeviceLog || catalog.IsTelemetry(r)
		})
		if eventlog.Denied(err) || eventlog.Unreadable(err) { // one stuck pipeline must not prevent all backups
			unread[p] = true
			return core, nil
		}
		unread[p] = first != nil
		return core, err
	})
	s.behind[source.Topic()] = slices.Contains(unread, true)
	return s.cores[source], err
}

// plan returns the plan by which a query runs, and the topic whose cores write the query's rows.
func (s *positionSurvey) plan(r *runAt, query int) (queries []*sql.Query, topic string) {
	queries = r.topics.Plan
	topic = s.topicOf(queries[query].First())
	if r.topics.Unmergeable == nil && (queries[query].Shuffles() || len(r.entries[topic]) > 1) {
		queries = r.topics.MergingPlan
	}
	if queries[query].Shuffles() {
		topic = r.topics.Shuffle.Name
	}
	return queries, topic
}

func (s *positionSurvey) topicOf(leaf *sql.Query) string {
	if leaf.FromDevices {
		return s.topics.DeviceLog
	}
	return leaf.Source
}

// written returns the topic whose cores write the rows of a query, and for each of these cores the time
// up to which all rows are written. It returns no times for a query whose rows go by offsets alone.
func (s *positionSurvey) written(r *runAt, query int) (topic string, times []windows.Tick) {
	queries, topic := s.plan(r, query)
	query -= queries[query].Part()
	q, id := queries[query], pipelines.OutputIDs(&r.def, queries)[query]
	if !q.HasOperator() && !slices.ContainsFunc(q.Nodes(), func(n *sql.Query) bool { return n.Window != nil }) {
		return topic, nil
	}
	for p, list := range r.entries[topic] {
		written := windows.Unset
		i := slices.IndexFunc(list, func(at queryAt) bool { return at.ID == id })
		if i >= 0 && windows.Tick(list[i].Watermark) > windows.MinTick {
			written = windows.Tick(list[i].Watermark)
			if w := reach.RowWindow(q); w == nil || !w.StartInclusive { // see includeRowsAtWatermark
				written--
			}
			written = reach.LastRowTime([]*sql.Query{q}, written)
		}
		// The run may still be catching up after an earlier restore.
		if earlier := streams.DutyOf(&r.course, r.def.Run, topic, int32(p)).Restored.Written; query < len(earlier) {
			written = max(written, earlier[query])
		}
		times = append(times, written)
	}
	return topic, times
}

// cut makes step 2 of [position], and returns the time after which the restored query writes its rows
// on a partition without a start.
func (s *positionSurvey) cut(ctx context.Context, r *runAt, query int, at *position) (windows.Tick, error) {
	topic, times := s.written(r, query)
	switch q := r.topics.Plan[query]; {
	case len(times) == 0 || !slices.ContainsFunc(at.Queries[query].Sources, s.outlastsHub):
		return windows.Unset, nil
	case !s.Catalog.IsShuffle(topic):
		return slices.Max(times), nil
	case q.HasActor() && !keepsActorRows(q): // the state of each key says which rows the actor has had
		return slices.Min(times), nil
	}
	newest, oldest := slices.Max(times), slices.Min(times)
	_, err := s.awaitRun(ctx, r.def, func(later *runAt) bool {
		if _, times := s.written(later, query); len(times) > 0 {
			oldest = slices.Min(times)
		}
		return oldest >= newest
	})
	if oldest < newest {
		at.lose("some rows up to %s, which a suspended or slow partition had not written", newest)
	}
	return newest, err
}

// place makes step 3 of [position] for one source.
func (s *positionSurvey) place(ctx context.Context, r *runAt, topic string, at *position) error {
	info, err := s.Log.Topic(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) || eventlog.Denied(err) {
		at.Inexact = at.Inexact || eventlog.Denied(err) // a hidden topic can still have its records
		return nil
	}
	if err != nil || r.entries[topic] == nil {
		at.Inexact = true
		return err
	}
	there, err := s.ranges.Of(ctx, s.Log, topic)
	if err != nil {
		return err
	}
	starts, needed := s.writtenStarts(r, topic, at)
	var offsets []int64
	if needed != windows.MaxTick {
		if offsets, err = s.Catalog.OffsetsFor(ctx, &r.def, r.topics.Plan, topic, needed, there); err != nil {
			return err
		}
	}
	for p, list := range r.entries[topic] {
		start, oldest := &starts[p], there[int32(p)].Start
		duty := streams.DutyOf(&r.course, r.def.Run, topic, int32(p))
		origin := max(duty.Start, 0)
		if len(list) > 0 {
			origin = list[0].From
		}
		start.End = origin
		if duty.Inherits || duty.Restored.Written != nil {
			start.End = max(origin, duty.Takes)
		}
		for _, entry := range list {
			origin, start.End = min(origin, entry.From), max(start.End, entry.position)
		}
		start.Offset = start.End
		if p < len(offsets) && !stampsOnRead(r) {
			start.Offset = min(start.Offset, offsets[p])
			for _, entry := range list {
				start.Offset = min(start.Offset, entry.Rewind)
			}
			// Rewind points do not cover the state behind the shuffle topic.
			shuffled := r.entries[r.topics.Shuffle.Name] != nil && at.Lookback > 0 && at.keepsState(topic)
			if oldest > origin && (start.Offset < oldest || (start.Offset == oldest && shuffled)) {
				at.lose(deletedInput, topic)
			}
		}
		if r.def.Format == pipeline.Sparkplug && !stampsOnRead(r) { // the births are in no backup
			start.Offset = min(start.Offset, oldest)
		}
		start.Offset = max(start.Offset, origin)
		if earlier := r.course.Origin[topic]; p < len(earlier) {
			origin = earlier[p]
		}
		at.Course.Origin[topic] = append(at.Course.Origin[topic], origin)
	}
	at.TopicIDs[topic], at.Course.Current.Starts[topic] = hex.EncodeToString(info.ID[:]), starts
	at.Inexact = at.Inexact || r.unsettled
	return nil
}

// writtenStarts returns starts without offsets, and the time after which records of the topic can affect
// the rows that are not written yet. That time is MaxTick if no record has to be read again.
func (s *positionSurvey) writtenStarts(r *runAt, topic string, at *position) (starts []settings.RunStart, needed windows.Tick) {
	starts, needed = make([]settings.RunStart, len(r.entries[topic])), windows.MaxTick
	for i, q := range r.topics.Plan {
		writer, times := s.written(r, i)
		for p := range starts {
			written := at.Course.Current.Written[i]
			if writer == topic && times != nil {
				written = times[p]
			}
			starts[p].Written = append(starts[p].Written, written)
			if q.KeepsState() && slices.Contains(at.Queries[i].Sources, topic) {
				needed = min(needed, reach.OldestNeeded([]*sql.Query{q}, written))
			}
		}
	}
	return starts, needed
}

// stampsOnRead reports whether a record would get another time if the run read it again.
func stampsOnRead(r *runAt) bool { return r.def.Arrival == "read" }
