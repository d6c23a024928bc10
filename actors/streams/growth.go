package streams

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// How pipelines keep their state when their source gains partitions.
//
// The state is then in the wrong place for two reasons. A plan for one partition has no shuffle, so
// its operators must move to the shuffle topic. And producers send a key to another partition than
// before, so a query by the partition key would see two halves of that key.
//
// # Steps
//
//  1. Before a node starts the cores of a source, it compares the number of partitions with that in
//     the checkpoint of partition 0. So it also notices growth that happened while the hub was down.
//  2. It edits each affected pipeline without changing the query (see handover.go). The old run keeps
//     its plan, and thereby its state. The new run recomputes the later rows from the log.
//  3. The new run regroups: it shuffles even the rows that are grouped by the partition key.
//  4. When no row depends on records from before the move of the keys any more, a second edit returns
//     to the cheaper plan.
//
// Tumbling windows need no edit in step 2: see growth_in_place.go. If other operators have outlived their
// input, the old run goes on with its state (see expired_input.go), and the status says that moved keys are split.
// See also growth_watermarks.go and growth_unmerged.go.
//
// # Invariants
//
//   - No core runs with the new number of partitions before step 2 is in its plan. It would not find
//     the IDs of its checkpoint among its queries, and would drop their state.
//   - No core commits with the old number once the log has the new number. It would close windows without
//     the records that producers have already sent to the new partitions.
//
// Why not move the state: each operator would need a way to split its state by key, and no
// transaction covers two cores.

// keysMoveFor is how long producers may go on with the old number of partitions. Kafka clients refresh
// their metadata every five minutes by default.
const keysMoveFor = 10 * time.Minute

// CheckCommit implements host.CommitGuard. If the log does not answer, the commit goes ahead, because one
// silent broker must not stop all pipelines.
func (h *pipelinesHooks) CheckCommit(ctx context.Context) error {
	rn, s := h.runner, h.source
	if s.topic == rn.topics.DeviceLog || rn.isShuffle(s.topic) || s.messages {
		return nil
	}
	if n, err := rn.log.PartitionsNow(ctx, s.topic); err == nil && n > s.partitions {
		pause.Wake(rn.Settings.Changed) // Reconcile replaces the cores
		return fmt.Errorf("topic %s has grown from %d to %d partitions; its pipelines continue in a moment", s.topic, s.partitions, n)
	}
	return nil
}

// followGrowth makes steps 1 and 2 for a source whose cores have not started. It reports whether they
// may start with the source's plan. If not, the next Reconcile tries again.
func (rn *Runner) followGrowth(ctx context.Context, s *source, info eventlog.TopicInfo) (ready bool, err error) {
	if info.Partitions < 2 || s.topic == rn.topics.DeviceLog || rn.isShuffle(s.topic) {
		return true, nil
	}
	narrower := func(cp *recovery.Checkpoint) bool {
		return cp != nil && cp.Partitions > 0 && cp.Partitions < info.Partitions && bytes.HasPrefix(cp.PlanHash[:], info.ID[:])
	}
	// Only a growth needs the very last checkpoints. Waiting for them would delay each start after a crash.
	cp, err := s.hosts()[0].LastCheckpoint(ctx)
	if narrower(cp) {
		cp, err = rn.finalCheckpoint(ctx, s.hosts()[0])
	}
	if err != nil || cp == nil {
		return err == nil, err
	}
	plan := s.plan.Load()
	width := widthOf(info)
	var grown []string
	if narrower(cp) {
		for i := range cp.Pipelines {
			grown = append(grown, pipelines.NameOf(cp.Pipelines[i].ID))
		}
	}
	switch grown = slices.Compact(grown); {
	case len(grown) > 0:
		var checkpoints []*recovery.Checkpoint
		if checkpoints, err = rn.finalCheckpoints(ctx, s.hosts()[:cp.Partitions]); err != nil {
			return false, err
		}
		err = rn.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
			for _, name := range grown {
				more, err := rn.growthEntries(values, name, s.topic, cp.Partitions, width, checkpoints)
				if err != nil {
					return nil, err
				}
				entries = append(entries, more...)
			}
			return entries, nil
		})
	case cp.SettingsVersion > plan.version: // another node may have made step 2
		err = rn.Settings.CatchUp(ctx)
	}
	if err != nil {
		return false, fmt.Errorf("cannot prepare the pipelines for the %d partitions of topic %s: %w", info.Partitions, s.topic, err)
	}
	names := grown // the plan may lack a pipeline that runs unmerged
	for i := range plan.pipelines {
		names = append(names, plan.pipelines[i].Name)
	}
	slices.Sort(names)
	ready = true
	for _, name := range slices.Compact(names) {
		if planned := plan.courses[name]; rn.Settings.Course(name).Widths[s.topic] == width && (planned == nil || planned.Widths[s.topic] != width) {
			rn.Group.Logger.Info("a source topic has gained partitions, so the pipeline regroups its keys if necessary",
				"pipeline", name, "topic", s.topic, "partitions", info.Partitions)
			ready = false
		}
	}
	return ready, nil
}

// growthEntries returns the settings of step 2 for one pipeline, whose source had a number of partitions
// before. It returns none if another node has made the step. A pipeline that is not affected only notes the
// growth for regroupEdit.
func (rn *Runner) growthEntries(values map[string][]byte, name, topic string, before int32, width settings.Width, checkpoints []*recovery.Checkpoint) ([]settings.Entry, error) {
	var stored pipelines.Definition
	course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
	if err != nil || rn.Settings.ParsePipeline(values[settings.Pipeline+name], &stored) != nil {
		return nil, err
	}
	if known := course.Widths[topic]; known.TopicID == width.TopicID {
		before = max(before, known.Partitions)
	}
	affected := func(d pipelines.Definition) bool { return rn.growthAffects(d, topic, before) }
	splits := rn.cannotRegroup(&stored, topic)
	runs, upgraded := append(course.Runs(stored), stored), rn.Settings.Has(settings.SnapshotsReady)
	changes := slices.ContainsFunc(runs, affected)
	unmerged := slices.ContainsFunc(runs, func(d pipelines.Definition) bool { return rn.needsOnePartition(&d, topic) })
	if before >= width.Partitions || (!upgraded && !changes && !splits && !unmerged) {
		return nil, nil
	}
	if changes && upgraded {
		rn.inheritWatermarks(&course, stored, topic, before, width, checkpoints)
	}
	if splits && !unmerged {
		t, _ := rn.topicsOf(&stored) // cannotRegroup has compiled it
		rn.noteGap(&course, t.plans[0], "topic %s has gained partitions, and a query with TIMESTAMP BY … OVER that accepts late records cannot merge them; in the open windows, %s", topic, splitKeys)
	}
	switch {
	case !changes:
	case isSteady(checkpoints, name) && rn.growsInPlace(&course, stored, topic, before):
		for i := range course.Previous {
			rn.regroup(&course.Previous[i], *course.Previous[i].Definition, topic)
		}
		course.Switched = rn.Group.Now()
	default:
		if course.Deciding == 0 {
			course.Hold(stored, rn.Settings.Version()+1)
		}
		for i := 0; before == 1 && i < len(course.Previous); i++ {
			course.Previous[i].Single = append(course.Previous[i].Single, topic)
		}
		course.Current.Grown = topic
	}
	rn.regroup(&course.Current, stored, topic)
	course.KeysMoved, course.Grew = nil, rn.Group.Now().UTC()
	if course.Widths == nil {
		course.Widths = map[string]settings.Width{}
	}
	course.Widths[topic] = width
	e, err := course.Entry(name)
	return []settings.Entry{e}, err
}

// splitKeys says what becomes of a key whose records are in two partitions of a run that does not regroup.
const splitKeys = "a key that has moved gets one row from each of its partitions, which you must add up, " +
	"and INCREASE, sessions, joins and similar operators do not connect its records across the move"

// growthAffects reports whether a definition needs another plan when a topic gains partitions.
func (rn *Runner) growthAffects(d pipelines.Definition, topic string, before int32) bool {
	single, several, regrouped := rn.countShuffles(d, topic)
	return several != regrouped || (before == 1 && single != several)
}

// cannotRegroup reports whether a definition has windows over a topic that always rely on the partition key.
func (rn *Runner) cannotRegroup(d *pipelines.Definition, topic string) bool {
	t, _ := rn.topicsOf(d) // a definition that does not compile has no plans
	return acceptsLate(d) && slices.ContainsFunc(sql.Leaves(t.plans[0]), func(q *sql.Query) bool {
		return q.Source == topic && q.Window != nil && len(q.Over) > 0
	})
}

func acceptsLate(d *pipelines.Definition) bool {
	return d.OnLate == "accept" || d.OnOutOfOrder == "accept"
}

// regroup makes step 3 for a run, if its definition relies on the partition key of a topic.
func (rn *Runner) regroup(run *settings.Run, d pipelines.Definition, topic string) {
	if _, several, regrouped := rn.countShuffles(d, topic); several != regrouped {
		run.Regroups, run.RegroupsOver = true, rn.Settings.Has(settings.SnapshotsReady)
	}
}

// regroupEdit makes step 3 for the new run of an edit that may read records from before the move of the keys.
// The old run need not have regrouped: it may have had other keys, shorter windows, or no plan to do so.
func (rn *Runner) regroupEdit(course *settings.Course, d pipelines.Definition) {
	t, _ := rn.topicsOf(&d) // canSwitch has compiled it
	reach := longestLookback(t.plans[0]) + d.Late + min(d.Early, windows.Day)
	// A run that inherits must write its rows on the cores on which the suspended run has stopped.
	if course.Current.Inherits || rn.Group.Now().Sub(course.Grew)-keysMoveFor > reach.Duration() {
		return
	}
	for topic := range course.Widths {
		rn.regroup(&course.Current, d, topic)
	}
}

// writesAtWatermark reports whether no row of the queries is ever ahead of the watermark of its partition.
func writesAtWatermark(queries []*sql.Query) bool {
	return !slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.FixedWindow() == nil || q.HasActor() }) &&
		!slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return q.Window != nil && len(q.Over) > 0 })
}

// CheckGrowth returns why a pipeline would not stay exact if a topic with a number of partitions gained
// more, or "".
func (rn *Runner) CheckGrowth(ctx context.Context, topic string, partitions int32) (refusal string, err error) {
	defs, _, err := rn.Settings.Pipelines()
	for _, d := range defs {
		if !rn.reads(&d, topic) {
			continue
		}
		c, course := change{def: d}, rn.Settings.Course(d.Name)
		if err := rn.studyStored(ctx, &c); err != nil {
			return "", err
		}
		switch {
		case !rn.Settings.Has(settings.SnapshotsReady):
			return fmt.Sprintf("pipeline %s reads it; finish the upgrade of all nodes first", d.Name), nil
		case rn.needsOnePartition(&d, topic):
			return fmt.Sprintf("pipeline %s cannot merge several partitions while it accepts late records; change on_late and on_out_of_order first", d.Name), nil
		case rn.cannotRegroup(&d, topic):
			return fmt.Sprintf("pipeline %s accepts late records with TIMESTAMP BY … OVER, and would split the keys that move; change on_late and on_out_of_order first", d.Name), nil
		case c.expired && rn.growthAffects(d, topic, partitions) && (c.behind || !rn.growsInPlace(&course, d, topic, partitions)):
			return fmt.Sprintf("pipeline %s would split the keys that move, since retention has deleted the records of its state; "+
				"raise the retention, and wait until the topic has all records of the open windows", d.Name), nil
		}
	}
	return "", err
}

// countShuffles counts the shuffles in the queries of a definition that read a topic: for one partition,
// for several, and for a run that regroups. All are 0 if the definition cannot run over several.
func (rn *Runner) countShuffles(d pipelines.Definition, topic string) (single, several, regrouped int) {
	count := func(queries []*sql.Query) (n int) {
		for _, q := range queries {
			reads := slices.ContainsFunc(q.Leaves(), func(leaf *sql.Query) bool { return leaf.Source == topic })
			for _, node := range q.Nodes() {
				if reads && (node.TwoStages || node.Exchange) {
					n++
				}
			}
		}
		return n
	}
	d.Regroup, d.RegroupOver = false, false
	t, err := rn.topicsOf(&d)
	if err != nil || t.several != nil {
		return 0, 0, 0
	}
	d.Regroup, d.RegroupOver = true, rn.Settings.Has(settings.SnapshotsReady)
	regrouping, err := rn.topicsOf(&d)
	if err != nil || regrouping.several != nil {
		regrouping = t
	}
	return count(t.plans[0]), count(t.plans[1]), count(regrouping.plans[1])
}

// keepSinglePlans takes the shuffle topic from the sources of the runs that do without it, because they
// keep their plan for one partition.
func (rn *Runner) keepSinglePlans(runs settings.Runs, list []prepared) {
	for i := range list {
		p, d := &list[i], &runs.Definitions[i]
		course, at := runs.Courses[d.Name], slices.Index(p.sources, p.shuffle.Name)
		if course == nil || p.err != nil || at < 0 {
			continue
		}
		if !slices.ContainsFunc(p.queries, func(q queryTopics) bool {
			return q.united || q.twoStages && p.widths[slices.Index(p.sources, q.source)] != 1 && !dutyOf(course, d.Run, q.source, 0).Single
		}) {
			p.sources, p.widths = slices.Delete(p.sources, at, at+1), slices.Delete(p.widths, at, at+1)
		}
	}
}

// endRegrouping makes step 4 for a course whose only run has caught up, and reports whether the course
// has changed. number is that of the next run.
func endRegrouping(course *settings.Course, d *pipelines.Definition, queries []*sql.Query, cores []committedCore, now time.Time, number uint64) bool {
	if !course.Current.Regroups || now.Sub(course.Switched) < keysMoveFor {
		return false
	}
	reached, arrived := windows.MinTick, windows.MinTick
	for _, core := range cores {
		for _, at := range core.entries(d.Name) {
			reached = max(reached, windows.Tick(at.Watermark), windows.Tick(at.MaxTs))
			arrived = max(arrived, windows.Tick(at.Arrival))
		}
	}
	switch {
	case course.KeysMoved == nil:
		if slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return len(q.Over) > 0 }) {
			reached = max(reached, arrived) // checkpoints lack the times of keys
		}
		course.KeysMoved = &reached
	case oldestNeeded(queries, reached) > *course.KeysMoved:
		course.Hold(*d, number)
		course.Current.Regroups, course.Current.RegroupsOver, course.KeysMoved = false, false, nil
	default:
		return false
	}
	return true
}

// asRunning returns a stored definition as the pipeline's current run compiles it.
func (rn *Runner) asRunning(d pipelines.Definition) *pipelines.Definition {
	run := rn.Settings.Course(d.Name).Current
	d.Regroup, d.RegroupOver = run.Regroups, run.RegroupsOver
	return &d
}
