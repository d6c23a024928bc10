package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/growth"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// How says where new pipelines start, and what becomes of changed ones. The zero value starts a new
// pipeline at the present, and switches a changed one without a gap.
type How struct {
	// FromStart starts a pipeline with the oldest records in the log. From starts it so that its first
	// rows have that time.
	FromStart bool
	From      time.Time
	// Restart drops the open windows of changed queries. With a start in the past, it starts a
	// pipeline again that exists.
	Restart bool
	// NewRules gives a pipeline the newest SQL rules even if its query is unchanged.
	NewRules bool
	// Imported has the times of the imported readings of devices, which a start in the past cannot read.
	Imported []windows.Span

	// lenient makes an edit a restart if it is not possible otherwise.
	lenient bool
	// replaces, unless it is nil, is the value that the pipeline's setting must still have.
	replaces []byte
	// rules has the versions of the SQL rules that the definitions have asked for, by name.
	rules map[string]windows.Rules
}

func (h *How) backfills() bool { return h.FromStart || !h.From.IsZero() }

// maxPrevious bounds the earlier runs of a pipeline that still write rows.
const maxPrevious = 8

// pending is what an apply knows about one pipeline before its transaction, which must not wait for
// the log.
type pending struct {
	def      pipelines.Definition
	how      How
	backfill settings.Course // if how backfills
	earlier  *earlierRuns    // nil if the definition is unchanged

	// Of the stored pipeline.
	suspended bool
	behind    bool
	waiting   bool     // it cannot run, so it has no state to keep
	noSource  bool     // it waits for its only source, so it has no open windows either
	expired   bool     // retention has deleted records of its open windows
	deleted   error    // refuses an edit for that reason
	renames   []string // see renameWarnings

	// What courseEntries has decided.
	restarts, switches bool
}

// studyChanges looks at the log and the checkpoints for pipelines that are about to be stored.
func (ed *Editor) studyChanges(ctx context.Context, how How, defs []pipelines.Definition) ([]pending, error) {
	changes := make([]pending, len(defs))
	for i, d := range defs {
		c := &changes[i]
		c.def, c.how = catalog.WithoutRows(d.EnsureDefaults()), how
		if how.backfills() {
			if err := ed.RequireUpgrade(d.Name, "a start in the past"); err != nil {
				return nil, err
			}
			var err error
			if c.backfill, err = ed.planBackfill(ctx, &c.def, how); err != nil {
				return nil, err
			}
		}
		var stored pipelines.Definition
		values := map[string][]byte{}
		for _, key := range []string{settings.Pipeline + d.Name, settings.PipelineCourse + d.Name} {
			values[key] = ed.Settings.Get(key)
		}
		if ed.Settings.ParsePipeline(values[settings.Pipeline+d.Name], &stored) != nil || !ed.Settings.Has(settings.GraphsReady) {
			continue
		}
		if !how.backfills() && (stored != c.def || how.Restart) {
			if err := ed.studyStored(ctx, c); err != nil {
				return nil, err
			}
		}
		if _, err := ed.courseEntries(c, values); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

func (ed *Editor) studyStored(ctx context.Context, c *pending) error {
	name := c.def.Name
	ed.runner.AwaitSources(ctx, new(ed.catalog.Stored(name)))
	c.waiting = ed.runner.IsWaiting(name)
	if c.waiting {
		if t, _ := ed.catalog.Compile(new(ed.catalog.Stored(name))); len(t.SourceTopics()) == 1 {
			_, err := ed.Log.Topic(ctx, t.Topics[0].Source)
			c.noSource = errors.Is(err, eventlog.ErrNoTopic)
		}
		return nil
	}
	cores, err := ed.runner.CommittedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name })
	if err != nil {
		return err
	}
	logs, expired := catalog.LogRanges{}, ""
	for _, core := range cores {
		for _, at := range core.Entries(name) {
			c.suspended, c.behind = c.suspended || at.Suspended, c.behind || at.Lane.Behind
			if ed.catalog.IsShuffle(core.Topic) || at.Rewind >= core.Offset {
				continue
			}
			there, err := logs.Of(ctx, ed.Log, core.Topic)
			if err != nil {
				return err
			}
			if at.Rewind < there[core.Partition].Start {
				expired = fmt.Sprintf("partition %d of topic %s", core.Partition, core.Topic)
			}
		}
	}
	c.expired, c.renames = expired != "", ed.renameWarnings(ctx, &c.def, cores)
	if remedy := ed.obstacleToWaiting(c); c.expired && remedy != "" {
		c.deleted = fmt.Errorf("pipeline %q: cannot recompute the open windows, because retention has deleted their records from %s; "+
			"%s, or apply the pipeline with --restart to drop these windows: %w", name, expired, remedy, pipelines.ErrDefinition)
	}
	return nil
}

// obstacleToWaiting returns what a user must do before the stored pipeline can finish its open windows
// beside a changed query, or "".
func (ed *Editor) obstacleToWaiting(c *pending) string {
	switch {
	case !ed.Settings.Has(settings.SnapshotsReady):
		return "finish the upgrade of all nodes"
	case c.suspended:
		return "resume the pipeline first"
	case ed.catalog.Stored(c.def.Name).Actors != "" && !c.how.lenient:
		// The new run reads nothing until the old actors have finished, so its input would expire too.
		return "change a pipeline with an actor just after its windows have ended"
	}
	return ""
}

// courseEntries returns the settings that go before a changed definition. values are the settings
// of a transaction.
func (ed *Editor) courseEntries(c *pending, values map[string][]byte) ([]settings.Entry, error) {
	name := c.def.Name
	course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
	if err != nil || !ed.Settings.Has(settings.GraphsReady) {
		return nil, err
	}
	var stored pipelines.Definition
	exists := ed.Settings.ParsePipeline(values[settings.Pipeline+name], &stored) == nil
	same := exists && (stored == c.def || pipelines.SameQueries(&stored, &c.def))
	version := ed.Settings.Version()
	c.restarts, c.switches = false, false
	switch {
	case c.how.backfills() && exists && !c.how.Restart:
		if same && !course.Backfilled.IsZero() {
			return nil, nil // the command was repeated
		}
		return nil, fmt.Errorf("pipeline %q exists already, and --from applies to new pipelines only; "+
			"add --restart to start it again from there, which writes its rows again, or run \"gemello pipeline repair\" to correct only the rows that differ: %w", name, pipelines.ErrDefinition)
	case c.how.backfills():
		course, c.restarts = c.backfill, true
		course.Current.Number = version + 1
	case same && !c.how.Restart && stored.Actors != "" && stored.Functions != c.def.Functions:
		replaceCode(&course, &stored, &c.def)
	case !exists, same && !c.how.Restart:
		return nil, nil
	case c.how.Restart, !ed.canSwitch(c, &stored), c.how.lenient && (c.deleted != nil || len(course.Previous) >= maxPrevious):
		// The plans may be equal, but no state may pass between the versions, and new actors have no past.
		if stored.Rules != c.def.Rules || stored.Actors != c.def.Actors {
			course = settings.Course{Current: settings.Run{Number: version + 1}}
		}
		if !ed.restart(&course, c, same, version+1) {
			return nil, nil
		}
		course.Gaps, c.restarts = nil, true
		if !c.how.Restart && ed.canSwitch(c, &stored) {
			ed.noteForcedRestart(&course, c)
		}
	case c.def.Rules < stored.Rules:
		return nil, fmt.Errorf("pipeline %q: sql_rules is older than the pipeline's version %d of the SQL rules; remove sql_rules, or apply the pipeline with --restart%.0w",
			name, stored.Rules, pipelines.ErrDefinition)
	default:
		if err := edit(&course, c, stored, version+1); err != nil {
			return nil, err
		}
		c.switches = true
		ed.regroupEdit(&course, c.def)
		if err := errors.Join(ed.checkInheritedShuffle(&course, &c.def), ed.editActors(&course, &c.def)); err != nil {
			return nil, err
		}
	}
	e, err := course.Entry(name)
	return []settings.Entry{e}, err
}

// noteForcedRestart reports that a lenient edit has dropped open windows, and marks their rows.
func (ed *Editor) noteForcedRestart(course *settings.Course, c *pending) {
	t, _ := ed.catalog.Compile(&c.def) // canSwitch has compiled it
	cause := "retention had deleted records of its open windows"
	if c.deleted == nil {
		cause = "too many earlier changes were waiting for its open windows"
	}
	reach.NoteGap(course, ed.Group.Now(), t.Plan, "%s, so the changed query started without those windows", cause)
	// A suspended pipeline also misses the records that it has not read.
	newest := windows.TickOf(ed.Group.Clocks().Stamp) + min(c.def.Early, windows.Day)
	course.Current.Partial = reach.PartialRows(t.Plan, newest, windows.MaxTick)
}

// canSwitch reports whether a stored definition has anything to hand over to its successor.
func (ed *Editor) canSwitch(c *pending, stored *pipelines.Definition) bool {
	t, err := ed.catalog.Compile(&c.def)
	return err == nil && t.Refused == nil && !c.waiting && slices.ContainsFunc(t.Topics, func(q catalog.QueryTopics) bool { return ed.catalog.Reads(stored, q.Source) })
}

// restart changes a course so that changed queries start anew at the positions of their cores. It
// reports false if nothing changes.
func (ed *Editor) restart(course *settings.Course, c *pending, same bool, number uint64) bool {
	switch {
	case c.suspended, c.behind, len(course.Previous) > 0, course.Current.Starts != nil && !course.Current.Begun:
		*course = settings.Course{Current: settings.Run{Number: number}}
	case same:
		return false
	}
	course.Origin, course.Began, course.Switched = nil, nil, time.Time{}
	course.Current.Partial, course.Current.SkipsPartial = nil, false // its indexes are those of the old queries
	if ed.catalog.Reads(&c.def, ed.Topics.DeviceLog) {
		course.Began = new(windows.TickOf(ed.Group.Clocks().Stamp))
	}
	return true
}

// edit changes a course so that its current run is held until a new run can take over.
func edit(course *settings.Course, c *pending, stored pipelines.Definition, number uint64) error {
	switch {
	case course.Deciding != 0:
		return nil // the stored definition has never run
	case c.deleted != nil:
		return c.deleted
	case len(course.Previous) >= maxPrevious:
		return fmt.Errorf("pipeline %q: %d earlier versions of the pipeline still have rows to write; wait for them, or apply the pipeline with --restart: %w",
			c.def.Name, len(course.Previous), pipelines.ErrDefinition)
	}
	course.Hold(stored, number)
	// What has suspended the old query would suspend it again, so it must not have to go on.
	course.Current.Inherits = c.suspended && len(course.Previous) == 1
	course.Resumes++
	return nil
}

// regroupEdit makes step 3 for the new run of an edit that may read records from before the move of the keys.
// The old run need not have regrouped: it may have had other keys, shorter windows, or no plan to do so.
func (ed *Editor) regroupEdit(course *settings.Course, d pipelines.Definition) {
	t, _ := ed.catalog.Compile(&d) // canSwitch has compiled it
	reach := reach.LongestLookback(t.Plan) + d.Late + min(d.Early, windows.Day)
	// A run that inherits must write its rows on the cores on which the suspended run has stopped.
	if course.Current.Inherits || ed.Group.Now().Sub(course.Grew)-growth.KeysMoveFor > reach.Duration() {
		return
	}
	for topic := range course.Widths {
		ed.growth.Regroup(&course.Current, d, topic)
	}
}

// checkInheritedShuffle refuses an edit that would move the groups of a suspended run. Each shuffle
// partition of that run has stopped at a time of its own, so a moved group would lose or repeat rows.
func (ed *Editor) checkInheritedShuffle(course *settings.Course, d *pipelines.Definition) error {
	old, n := course.Previous[len(course.Previous)-1].Definition, ed.Group.Partitions
	if !course.Current.Inherits || old.ShuffleWidth(n) == d.ShuffleWidth(n) {
		return nil
	}
	return fmt.Errorf("pipeline %q: cannot change shuffle_partitions while the pipeline is suspended; resume the pipeline first, or apply it with --restart: %w",
		d.Name, pipelines.ErrDefinition)
}
