package streams

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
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

// change is what an apply knows about one pipeline before its transaction, which must not wait for
// the log.
type change struct {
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
func (rn *Runner) studyChanges(ctx context.Context, how How, defs []pipelines.Definition) ([]change, error) {
	changes := make([]change, len(defs))
	for i, d := range defs {
		c := &changes[i]
		c.def, c.how = withoutRows(d.EnsureDefaults()), how
		if how.backfills() {
			if err := rn.RequireUpgrade(d.Name, "a start in the past"); err != nil {
				return nil, err
			}
			var err error
			if c.backfill, err = rn.planBackfill(ctx, &c.def, how); err != nil {
				return nil, err
			}
		}
		var stored pipelines.Definition
		values := map[string][]byte{}
		for _, key := range []string{settings.Pipeline + d.Name, settings.PipelineCourse + d.Name} {
			values[key] = rn.Settings.Get(key)
		}
		if rn.Settings.ParsePipeline(values[settings.Pipeline+d.Name], &stored) != nil || !rn.Settings.Has(settings.GraphsReady) {
			continue
		}
		if !how.backfills() && (stored != c.def || how.Restart) {
			if err := rn.studyStored(ctx, c); err != nil {
				return nil, err
			}
		}
		if _, err := rn.courseEntries(c, values); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

func (rn *Runner) studyStored(ctx context.Context, c *change) error {
	name := c.def.Name
	rn.awaitSources(ctx, new(rn.storedPipeline(name)))
	c.waiting = rn.isWaiting(name)
	if c.waiting {
		if t, _ := rn.topicsOf(new(rn.storedPipeline(name))); len(t.sourceTopics()) == 1 {
			_, err := rn.log.Topic(ctx, t.queries[0].source)
			c.noSource = errors.Is(err, eventlog.ErrNoTopic)
		}
		return nil
	}
	cores, err := rn.committedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name })
	if err != nil {
		return err
	}
	logs, expired := logRanges{}, ""
	for _, core := range cores {
		for _, at := range core.entries(name) {
			c.suspended, c.behind = c.suspended || at.Suspended, c.behind || at.Lane.Behind
			if rn.isShuffle(core.topic) || at.Rewind >= core.Offset {
				continue
			}
			there, err := logs.of(ctx, rn, core.topic)
			if err != nil {
				return err
			}
			if at.Rewind < there[core.partition].Start {
				expired = fmt.Sprintf("partition %d of topic %s", core.partition, core.topic)
			}
		}
	}
	c.expired, c.renames = expired != "", rn.renameWarnings(ctx, &c.def, cores)
	if remedy := rn.obstacleToWaiting(c); c.expired && remedy != "" {
		c.deleted = fmt.Errorf("pipeline %q: cannot recompute the open windows, because retention has deleted their records from %s; "+
			"%s, or apply the pipeline with --restart to drop these windows: %w", name, expired, remedy, pipelines.ErrDefinition)
	}
	return nil
}

// obstacleToWaiting returns what a user must do before the stored pipeline can finish its open windows
// beside a changed query, or "".
func (rn *Runner) obstacleToWaiting(c *change) string {
	switch {
	case !rn.Settings.Has(settings.SnapshotsReady):
		return "finish the upgrade of all nodes"
	case c.suspended:
		return "resume the pipeline first"
	case rn.storedPipeline(c.def.Name).Actors != "" && !c.how.lenient:
		// The new run reads nothing until the old actors have finished, so its input would expire too.
		return "change a pipeline with an actor just after its windows have ended"
	}
	return ""
}

// courseEntries returns the settings that go before a changed definition. values are the settings
// of a transaction.
func (rn *Runner) courseEntries(c *change, values map[string][]byte) ([]settings.Entry, error) {
	name := c.def.Name
	course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
	if err != nil || !rn.Settings.Has(settings.GraphsReady) {
		return nil, err
	}
	var stored pipelines.Definition
	exists := rn.Settings.ParsePipeline(values[settings.Pipeline+name], &stored) == nil
	same := exists && (stored == c.def || pipelines.SameQueries(&stored, &c.def))
	version := rn.Settings.Version()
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
	case c.how.Restart, !rn.canSwitch(c, &stored), c.how.lenient && (c.deleted != nil || len(course.Previous) >= maxPrevious):
		// The plans may be equal, but no state may pass between the versions, and new actors have no past.
		if stored.Rules != c.def.Rules || stored.Actors != c.def.Actors {
			course = settings.Course{Current: settings.Run{Number: version + 1}}
		}
		if !rn.restart(&course, c, same, version+1) {
			return nil, nil
		}
		course.Gaps, c.restarts = nil, true
		if !c.how.Restart && rn.canSwitch(c, &stored) {
			rn.noteForcedRestart(&course, c)
		}
	case c.def.Rules < stored.Rules:
		return nil, fmt.Errorf("pipeline %q: sql_rules is older than the pipeline's version %d of the SQL rules; remove sql_rules, or apply the pipeline with --restart%.0w",
			name, stored.Rules, pipelines.ErrDefinition)
	default:
		if err := edit(&course, c, stored, version+1); err != nil {
			return nil, err
		}
		c.switches = true
		rn.regroupEdit(&course, c.def)
		if err := errors.Join(rn.checkInheritedShuffle(&course, &c.def), rn.editActors(&course, &c.def)); err != nil {
			return nil, err
		}
	}
	e, err := course.Entry(name)
	return []settings.Entry{e}, err
}

// noteForcedRestart reports that a lenient edit has dropped open windows, and marks their rows.
func (rn *Runner) noteForcedRestart(course *settings.Course, c *change) {
	t, _ := rn.topicsOf(&c.def) // canSwitch has compiled it
	cause := "retention had deleted records of its open windows"
	if c.deleted == nil {
		cause = "too many earlier changes were waiting for its open windows"
	}
	rn.noteGap(course, t.plans[0], "%s, so the changed query started without those windows", cause)
	// A suspended pipeline also misses the records that it has not read.
	newest := windows.TickOf(rn.Group.Clocks().Stamp) + min(c.def.Early, windows.Day)
	course.Current.Partial = partialRows(t.plans[0], newest, windows.MaxTick)
}

// canSwitch reports whether a stored definition has anything to hand over to its successor.
func (rn *Runner) canSwitch(c *change, stored *pipelines.Definition) bool {
	t, err := rn.topicsOf(&c.def)
	return err == nil && t.refused == nil && !c.waiting && slices.ContainsFunc(t.queries, func(q queryTopics) bool { return rn.reads(stored, q.source) })
}

// restart changes a course so that changed queries start anew at the positions of their cores. It
// reports false if nothing changes.
func (rn *Runner) restart(course *settings.Course, c *change, same bool, number uint64) bool {
	switch {
	case c.suspended, c.behind, len(course.Previous) > 0, course.Current.Starts != nil && !course.Current.Begun:
		*course = settings.Course{Current: settings.Run{Number: number}}
	case same:
		return false
	}
	course.Origin, course.Began, course.Switched = nil, nil, time.Time{}
	course.Current.Partial, course.Current.SkipsPartial = nil, false // its indexes are those of the old queries
	if rn.reads(&c.def, rn.topics.DeviceLog) {
		course.Began = new(windows.TickOf(rn.Group.Clocks().Stamp))
	}
	return true
}

// edit changes a course so that its current run is held until a new run can take over.
func edit(course *settings.Course, c *change, stored pipelines.Definition, number uint64) error {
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

// ResumePipeline lets a suspended pipeline go on where it has stopped, and waits until its cores have
// tried. It does nothing to a pipeline that is not suspended.
func (rn *Runner) ResumePipeline(ctx context.Context, name string, a device.Audit) (Status, error) {
	var d pipelines.Definition
	err := rn.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		stored := values[settings.Pipeline+name]
		if rn.Settings.ParsePipeline(stored, &d) != nil {
			return nil, fmt.Errorf("%w: %q", ErrNoPipeline, name)
		}
		// Writing the definition again creates deleted result topics, and retries those that refused rows.
		again := settings.Entry{Key: settings.Pipeline + name, Value: stored, Audit: pipelineAudit("resume", name, a)}
		course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
		if err != nil || !rn.Settings.Has(settings.GraphsReady) {
			return []settings.Entry{again}, err
		}
		course.Resumes++
		e, err := course.Entry(name)
		return []settings.Entry{e, again}, err
	})
	if err != nil {
		return Status{}, err
	}
	defs := []pipelines.Definition{d}
	rn.awaitSwitch(ctx, defs, rn.Settings.Written(settings.Pipeline+name))
	rn.awaitCatchUp(ctx, defs)
	return rn.pipelineStatus(ctx, d, reports{}), nil
}
