package streams

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// How a changed query takes over from the old one.
//
// # Steps
//
//  1. Hold. The apply stores the new definition, and keeps the old one in the pipeline's course. Each
//     core stops the old run in a lane, and commits a time that none of its rows is later than.
//  2. Decide. A node that has seen all of these checkpoints stores the switch time in the course,
//     with the offsets from which the later rows can be computed. If those records have expired, see
//     expired_input.go.
//  3. Switch. The old run goes on, and writes the rows up to the switch time. The new run catches up in
//     a lane, and writes the later rows. The runs have different IDs, so they are apart on the shuffle
//     topic too. Only the cores that write rows look at the switch time.
//  4. Retire. When the old run has passed the switch time everywhere, a node removes it from the course.
//
// # Example
//
// Windows of 10 s. The old run is held with the watermarks 12:00:31 on partition 0 and 12:00:28 on
// partition 1. Partition 0 has written the window that ends at 12:00:30, so that is the switch time.
// The old run still writes that window on partition 1. The new run reads both partitions from 12:00:30
// on, and its first rows are those of 12:00:40.
//
// # Invariants
//
//   - No core has written a row of the old run beyond the switch time, because all stood still.
//   - Every step is one transaction on the settings, and follows from the settings and committed
//     checkpoints alone. So any node can make it, also after a crash, and the first one wins.
//
// Why not pick a time a little ahead and let the old run go on: a core that learns of the edit late,
// or one record from a clock that is ahead, would already have closed later windows.

const (
	// decideEvery and settleEvery are how often a node looks at the checkpoints for steps 2 and 4.
	decideEvery = 20 * time.Millisecond
	settleEvery = 500 * time.Millisecond
	// maxSwitchDelay bounds how far the switch time is moved ahead to get clean first rows.
	maxSwitchDelay = windows.Hour
	// maxHeeds bounds the IDs of earlier runs that a run remembers.
	maxHeeds = 64
)

// Steer moves the courses of pipelines on until ctx ends.
func (rn *Runner) Steer(ctx context.Context) error {
	for {
		changed := rn.Settings.NextChange()
		var again <-chan time.Time
		if wait := rn.steer(ctx); wait > 0 {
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
func (rn *Runner) steer(ctx context.Context) (wait time.Duration) {
	courses, version, _ := rn.Settings.Courses() // Reconcile reports the error
	var steps []courseStep
	for _, name := range slices.Sorted(maps.Keys(courses)) {
		c := courses[name]
		switch {
		case c.Deciding != 0:
			wait = decideEvery
		case len(c.Previous) == 0 && (c.Current.Starts == nil || c.Current.Begun) && !c.Current.Regroups:
			continue
		case wait == 0:
			wait = settleEvery
		}
		if rn.reconciled.Load() < version {
			continue
		}
		step, err := rn.nextStep(ctx, name)
		if err != nil && ctx.Err() == nil {
			rn.Group.Logger.Warn("cannot switch a pipeline to its changed query yet; the node tries again in a few seconds", "pipeline", name, "err", err)
			return 3 * time.Second
		}
		if step != nil {
			steps = append(steps, *step)
		}
	}
	if len(steps) == 0 {
		return wait
	}
	err := rn.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		for _, s := range steps {
			if bytes.Equal(values[s.next.Key], s.course) && bytes.Equal(values[settings.Pipeline+s.name], s.definition) {
				entries = append(entries, s.next)
			}
		}
		return entries, nil
	})
	if err != nil && ctx.Err() == nil {
		rn.Group.Logger.Warn("cannot store the progress of changed pipelines; the switch to their new queries is delayed, and the node will try again", "err", err)
	}
	return wait
}

// courseStep is the next course of a pipeline, with the settings that it follows from.
type courseStep struct {
	name               string
	definition, course []byte
	next               settings.Entry
}

// nextStep returns nil if the course of a pipeline cannot move on yet.
func (rn *Runner) nextStep(ctx context.Context, name string) (*courseStep, error) {
	s := &courseStep{name: name, definition: rn.Settings.Get(settings.Pipeline + name), course: rn.Settings.Get(settings.PipelineCourse + name)}
	var d pipelines.Definition
	course, err := settings.ParseCourse(name, s.course)
	if err != nil || rn.isWaiting(name) || rn.Settings.ParsePipeline(s.definition, &d) != nil {
		return nil, err
	}
	if rn.reconciled.Load() < rn.Settings.Written(settings.PipelineCourse+name) {
		return nil, nil // this node may not know all partitions of the sources yet
	}
	var moved bool
	if course.Deciding != 0 {
		moved, err = rn.decide(ctx, &course, &d)
	} else {
		moved, err = rn.settle(ctx, &course, &d)
	}
	if err != nil || !moved {
		return nil, err
	}
	s.next, err = course.Entry(name)
	return s, err
}

// committedCore is the newest checkpoint of a core; the checkpoint is empty if there is none.
type committedCore struct {
	*recovery.Checkpoint
	topic     string
	partition int32
	logTime   bool
	plan      *sourcePlan
}

// entries returns the core's entries of all runs of a pipeline.
func (c *committedCore) entries(name string) (list []*recovery.PipelineClock) {
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; pipelines.NameOf(p.ID) == name {
			list = append(list, p)
		}
	}
	return list
}

// committedCores returns the cores that have a matching run, by topic and partition.
func (rn *Runner) committedCores(ctx context.Context, matches func(*pipelines.Definition) bool) (cores []committedCore, err error) {
	rn.mu.Lock()
	sources := maps.Clone(rn.sources)
	rn.mu.Unlock()
	for _, topic := range slices.Sorted(maps.Keys(sources)) {
		s := sources[topic]
		hosts := slices.DeleteFunc(slices.Clone(s.hosts()), func(h *host.Host) bool { return !s.planOf(h.Partition).has(matches) })
		if err := readCommitted(ctx, hosts); err != nil {
			return nil, err
		}
		for _, h := range hosts {
			core := committedCore{h.Committed(), topic, h.Partition, s.logTime || topic == rn.topics.DeviceLog, s.planOf(h.Partition)}
			if core.Checkpoint == nil {
				core.Checkpoint = &recovery.Checkpoint{}
			}
			cores = append(cores, core)
		}
	}
	return cores, nil
}

func (rn *Runner) coresOfRun(ctx context.Context, name string, run *settings.Run) ([]committedCore, error) {
	return rn.committedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name && d.Run == run.Number })
}

// heldRun is where the old run stands still on one core.
type heldRun struct {
	from, position   int64
	reached, written windows.Tick // no row is later than reached, and all rows up to written are out
	rewind           int64        // the oldest of its queries' rewind points
	arrival          windows.Tick // there
	clock            windows.Tick // the arrival clock at position
	newest           windows.Tick // no record before position has a later time
	logTime          bool
	losses           []recovery.Loss // of the queries that lack some of this core's input
}

// heldRuns returns where the last previous run of a course stands, by topic and partition, and the IDs
// of its queries. It returns nil if a core has not held the run yet.
func heldRuns(cores []committedCore, name string, since uint64) (held map[string][]heldRun, ids []string) {
	held = map[string][]heldRun{}
	for _, core := range cores {
		entries := slices.DeleteFunc(core.entries(name), func(at *recovery.PipelineClock) bool { return !at.Lane.Held })
		if len(entries) == 0 || core.SettingsVersion < since {
			return nil, nil
		}
		first := entries[0]
		h := heldRun{
			from: first.From, position: first.Lane.Position, reached: windows.Tick(first.Lane.Reached), written: windows.MaxTick,
			rewind: first.Rewind, arrival: windows.Tick(first.RewindA), clock: windows.Tick(first.Arrival),
			newest: windows.Tick(first.Lane.Reached), logTime: core.logTime,
		}
		for _, at := range entries {
			h.newest = max(h.newest, windows.Tick(at.MaxTs))
			h.from, h.written = min(h.from, at.From), min(h.written, max(windows.Tick(at.Watermark), windows.MinTick)-1)
			if at.Rewind < h.rewind {
				h.rewind, h.arrival = at.Rewind, windows.Tick(at.RewindA)
			}
			if at.Loss.Count > 0 && at.Loss.At != 0 {
				h.losses = append(h.losses, at.Loss)
			}
			if !slices.Contains(ids, at.ID) {
				ids = append(ids, at.ID)
			}
		}
		held[core.topic] = append(held[core.topic], h)
	}
	return held, ids
}

// heldWatermark returns the greatest watermark of the held run of a pipeline, including that of a step which
// the run has not finished.
func heldWatermark(cores []committedCore, name string) windows.Tick {
	greatest := windows.Unset
	for _, core := range cores {
		for _, at := range core.entries(name) {
			if at.Lane.Held && (at.Suspended || at.Written.Outputs > 0) {
				greatest = max(greatest, windows.Tick(at.Lane.Reached))
			} else if at.Lane.Held {
				greatest = max(greatest, windows.Tick(at.Watermark))
			}
		}
	}
	return greatest
}

// includeRowsAtWatermark corrects the written times if all queries have WINDOW BOUNDS START. Such a
// window closes as soon as the watermark reaches its end, whereas other rows wait until it has passed.
func includeRowsAtWatermark(held map[string][]heldRun, queries []*sql.Query) {
	if slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.FixedWindow() == nil || !q.Window.StartInclusive }) {
		return
	}
	for _, list := range held {
		for i := range list {
			list[i].written++
		}
	}
}

// decide makes step 2, and reports whether that was possible.
func (rn *Runner) decide(ctx context.Context, course *settings.Course, d *pipelines.Definition) (bool, error) {
	old, run := &course.Previous[len(course.Previous)-1], &course.Current
	cores, err := rn.coresOfRun(ctx, d.Name, old)
	held, ids := heldRuns(cores, d.Name, course.Deciding)
	if err != nil || len(held) == 0 || !rn.coversInputs(cores, old.Definition) {
		return false, err
	}
	before, err := rn.topicsOf(old.Definition)
	if err != nil {
		return false, err
	}
	after, err := rn.topicsOf(d)
	if err != nil {
		return false, err
	}
	includeRowsAtWatermark(held, slices.Concat(before.plans[0], after.plans[0]))
	reached, newest, written := windows.Unset, windows.Unset, windows.MaxTick
	for _, list := range held {
		for i := range list {
			h := &list[i]
			if old.Seen != nil {
				h.newest = max(h.newest, *old.Seen)
			}
			reached, newest, written = max(reached, h.reached), max(newest, h.newest), min(written, h.written)
		}
	}
	if run.Grown != "" && writesAtWatermark(before.plans[0]) {
		reached = min(reached, closedBy(before.plans[0], heldWatermark(cores, d.Name))) // the old run would split the windows that are still open
	}
	if run.Retimed && onlyActorsRead(slices.Concat(before.plans[1], after.plans[1])) && rn.Settings.Has(settings.SnapshotsReady) {
		reached = min(reached, max(heldWatermark(cores, d.Name), windows.TickOf(rn.Group.Clocks().Stamp)))
	}
	at := lastRowTime(before.plans[0], reached)
	history, since, err := rn.TwinHistoryFrom(ctx, d)
	if err != nil {
		return false, err
	}
	// A query that begins to read twins has no history for its open windows. It waits for the first
	// windows that have, if those are near. Otherwise it sees the oldest twins that there are.
	needed := oldestNeeded(after.plans[0], at)
	if complete := windows.TickOf(since) + longestLookback(after.plans[0]); history == nil || needed >= windows.TickOf(since) {
		history = nil
	} else if reached != windows.Unset && complete <= reached+maxSwitchDelay && !twinUseOf(before.plans[0]).columns && !run.Inherits {
		at = complete
	} else {
		history = nil
	}
	if at = commonEdge(before.plans[0], after.plans[0], at, reached); run.Inherits {
		at = written
	}
	if old.After != nil {
		at = max(at, *old.After)
	}
	for _, written := range old.Written { // a restored run may not have reached those times again
		at = max(at, written)
	}
	if course.Began == nil {
		began, err := rn.began(ctx, old.Definition, course)
		if err != nil {
			return false, err
		}
		course.Began = &began
	}
	lost, err := rn.findLostInput(ctx, course, d, held, at, newest)
	if err != nil {
		return false, err
	}
	at = rn.awaitLostInput(course, before.plans[0], after.plans[0], at, lost)
	at = rn.actorSwitchTime(course, before.plans[0], after.plans[0], at, reached)
	if run.Grown != "" && at > reached && reached != windows.Unset {
		rn.noteGap(course, after.plans[0], "topic %s has gained partitions, and the pipeline keeps its state where it is; in the rows up to %s, %s", run.Grown, at, splitKeys)
	}
	if reached != windows.Unset && rn.movesRows(old.Definition, d) {
		rn.noteGap(course, after.plans[0], "the switch is at %s, and %s", at, movedRows)
	}
	if err := rn.placeRun(ctx, course, d, held, at, history); err != nil {
		return false, err
	}
	rn.noteDeletedVersions(course, cores, d.Name, after.plans[0], at)
	run.References = referenceTimes(cores, d)
	old.Until, old.IDs, run.After, run.Seen = &at, ids, &at, &newest
	run.Partial = inheritPartial(old, after.plans[0], at, newest)
	if lost.topic != "" && run.Expired == "" { // the switch could not wait
		run.Partial = partialRows(after.plans[0], max(lost.upTo, newest), windows.MaxTick)
	}
	run.LimitsLeadsFrom = old.LimitsLeadsFrom
	if old.Definition.Rules < windows.Rules5 && d.Rules >= windows.Rules5 && reached != windows.Unset {
		run.LimitsLeadsFrom = new(max(at, reached) + 1)
	}
	if heeds := slices.Concat(old.Heeds, ids); slices.ContainsFunc(cores, func(c committedCore) bool { return !c.logTime && !rn.isShuffle(c.topic) }) {
		run.Heeds = heeds[max(0, len(heeds)-maxHeeds):]
	}
	if run.Inherits {
		course.Previous = nil
	}
	course.Deciding, course.Switched = 0, rn.Group.Now()
	return true, nil
}

// placeRun gives the current run of a course its starts, for the rows after a time. history has the
// least offsets in the device log, or is nil.
func (rn *Runner) placeRun(ctx context.Context, course *settings.Course, d *pipelines.Definition, held map[string][]heldRun, after windows.Tick, history []int64) error {
	old, run := course.Previous[len(course.Previous)-1].Definition, &course.Current
	t, _ := rn.topicsOf(d) // decide has compiled both
	before, _ := rn.topicsOf(old)
	if run.Starts = map[string][]settings.RunStart{}; course.Origin == nil {
		course.Origin = map[string][]int64{}
	}
	// The rewind points of the old run cover neither a longer window nor state behind the shuffle topic.
	lookback, shuffled := longestLookback(t.plans[0]), len(held[before.shuffle.Name]) > 0
	beyondRewind := lookback > longestLookback(before.plans[0]) || shuffled && lookback > 0
	if d.Arrival == "read" && beyondRewind && after != windows.Unset {
		rn.noteGap(course, t.plans[0], "with arrival: read, the log does not say when earlier records were read, so the first rows after %s may be missing or partial", after)
	}
	for _, topic := range t.sourceTopics() {
		there, err := rn.log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			continue // its cores will begin with its oldest record
		}
		if err != nil {
			return err
		}
		offsets, err := rn.offsetsFor(ctx, d, t.plans[0], topic, firstInput(t.plans[0], after)-1, there)
		if err != nil {
			return err
		}
		origin := course.Origin[topic]
		for p, offset := range offsets {
			start := settings.RunStart{Offset: offset, End: offset}
			if p < len(held[topic]) {
				h := held[topic][p]
				if run.Expired != "" && h.newest < firstInput(t.plans[0], after) {
					offset, h.rewind, h.arrival = h.position, h.position, h.clock // no earlier record counts
				} else if h.rewind < there[int32(p)].Start {
					h.rewind, h.arrival = h.position, h.clock
				}
				start = h.successor(old, d, offset, windows.TickOf(rn.Group.Clocks().Stamp), run.Inherits)
				offset = h.from
			}
			if p == len(origin) {
				origin = append(origin, offset)
			}
			if start.Offset = max(start.Offset, origin[p]); topic == rn.topics.DeviceLog && history != nil {
				start.Offset = max(start.Offset, history[p])
			}
			offsets[p], run.Starts[topic] = start.Offset, append(run.Starts[topic], start)
		}
		course.Origin[topic] = origin
		if run.Expired == "" && lookback > longestLookback(before.plans[0]) {
			retained, err := rn.retainedSince(ctx, topic, offsets, there)
			if err != nil {
				return err
			}
			course.Began = new(max(*course.Began, retained))
		}
	}
	for _, h := range held[before.shuffle.Name] {
		if run.Inherits {
			run.Starts[t.shuffle.Name] = append(run.Starts[t.shuffle.Name], settings.RunStart{Offset: -1, After: &h.written})
		}
	}
	return nil
}

// successor returns the start of the run that follows a held run. offset is where the log's index
// says that the new run's input begins.
func (h *heldRun) successor(old, next *pipelines.Definition, offset int64, now windows.Tick, inherits bool) settings.RunStart {
	// An idle tick can have moved an older record into an open window.
	start := settings.RunStart{Offset: min(offset, h.rewind), End: h.position}
	if inherits {
		start.After = &h.written
	}
	switch {
	case next.Arrival == "read" && old.Arrival != "read": // nobody knows when earlier records were read
		start.Offset, start.Arrival, start.ArrivalFrom = h.position, &now, h.position
		return start
	case next.Arrival == "read":
		start.Offset = h.rewind
	}
	if next.Arrival == old.Arrival && h.arrival != windows.Unset {
		start.Arrival, start.ArrivalFrom = &h.arrival, h.rewind
	}
	return start
}

func longestLookback(queries []*sql.Query) (longest windows.Tick) {
	for _, q := range queries {
		longest = max(longest, q.Lookback()+q.Within())
	}
	return longest
}

// lastRowTime returns the latest time up to reached that a row of the queries can have.
func lastRowTime(queries []*sql.Query, reached windows.Tick) windows.Tick {
	last := windows.Unset
	for _, q := range queries {
		w := q.FixedWindow()
		if w == nil || reached == windows.Unset {
			return reached
		}
		last = max(last, w.PreviousEnd(w.FirstEnd(reached+1)))
	}
	return last
}

// commonEdge returns the first time from at on where all windows of the old and the new queries end, if
// the windows have changed. Each record then counts in the rows of exactly one of two tumbling
// queries. It returns at if there is no such time within maxSwitchDelay of reached.
func commonEdge(old, next []*sql.Query, at, reached windows.Tick) windows.Tick {
	sameWindow := func(a, b *sql.Query) bool {
		return reflect.DeepEqual(a.FixedWindow(), b.FixedWindow())
	}
	if at == windows.Unset || slices.EqualFunc(old, next, sameWindow) {
		return at
	}
	return firstEdge(slices.Concat(old, next), at, reached+maxSwitchDelay)
}

// firstEdge returns the first time from at up to limit where the windows of all queries end, or else at.
func firstEdge(queries []*sql.Query, at, limit windows.Tick) windows.Tick {
	const maxRounds = 1000
	for edge, round := at, 0; edge <= limit && round < maxRounds; round++ {
		latest := edge
		for _, q := range queries {
			if w := q.FixedWindow(); w != nil {
				latest = max(latest, w.EndFrom(edge))
			}
		}
		if latest == edge {
			return edge
		}
		edge = latest
	}
	return at
}
