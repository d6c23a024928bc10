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
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// Facts are all that [Judge] knows about the change of one pipeline.
type Facts struct {
	How How
	// Stored is the zero Version for a new pipeline.
	Stored, Next Version
	// Course and Condition are those of the stored pipeline.
	Course    settings.Course
	Condition Condition

	// HeldPlan is the plan of the run that an earlier edit has held. It is set while Course.Deciding is.
	HeldPlan []*sql.Query
	// Backfill is the course of the pipeline if How starts it in the past.
	Backfill settings.Course
	// ReliesOnMovedKeys says that Next groups by the partition key of a source that has gained partitions.
	ReliesOnMovedKeys bool

	Partitions int32  // of the hub
	NewRun     uint64 // the number that a new run gets
	// Now is the node's clock, and Stamp is the clock of the log's timestamps.
	Now, Stamp time.Time
}

// Version is a definition with what the compiler has made of it.
type Version struct {
	pipelines.Definition
	Plan        []*sql.Query // nil if the definition does not compile
	Sources     []string     // the topics that the plan reads
	FromDevices bool         // the device log is among those
	Runnable    bool         // the definition compiles, and may use its topics
}

// Condition is how a stored pipeline is doing. The zero value is that of a healthy pipeline.
type Condition struct {
	Suspended bool
	Behind    bool // it reads records that other pipelines have passed
	Waiting   bool // it cannot run, so it has no state to hand over
	NoSource  bool // it waits for its only source, so it has no open windows either
	// ExpiredIn names a partition from which retention has deleted records of the open windows, or is "".
	ExpiredIn string
}

func (c Condition) expired() bool { return c.ExpiredIn != "" }

// pending is what an apply knows about one pipeline before its transaction, which must not wait for
// the log.
type pending struct {
	def       pipelines.Definition
	how       How
	backfill  settings.Course // if how backfills
	condition Condition
	actors    pipeline.Names // the IDs of the stored actors, as the apply has found them
	start     []int64        // the ends of the device log; nil unless def reads the devices
	earlier   *earlierRuns   // nil if the change can alter no row

	grown map[string]settings.Width // see studyGrowth
}

// study looks at the log and the checkpoints for a pipeline that is about to be stored. It returns an
// error if the change would be refused.
func (ed *Editor) study(ctx context.Context, how How, d pipelines.Definition) (c pending, err error) {
	c = pending{def: catalog.WithoutRows(d.EnsureDefaults()), how: how}
	if how.backfills() {
		c.backfill, err = ed.planBackfill(ctx, &c.def, how)
		if err != nil {
			return c, err
		}
	}

	stored := ed.catalog.Stored(d.Name)
	course := ed.Settings.Get(settings.PipelineCourse + d.Name)
	if stored.Name == "" {
		return c, nil
	}

	// A backfill replaces the state in any condition, and an unchanged pipeline keeps it.
	if !how.backfills() && (stored != c.def || how.Restart) {
		c.condition, err = ed.conditionOf(ctx, &stored)
		if err != nil {
			return c, err
		}
	}

	_, err = ed.judge(&c, stored, course)
	return c, err
}

// conditionOf returns the condition of a stored pipeline.
func (ed *Editor) conditionOf(ctx context.Context, stored *pipelines.Definition) (c Condition, _ error) {
	ed.runner.AwaitSources(ctx, stored)
	if ed.runner.IsWaiting(stored.Name) {
		c.Waiting = true
		if sources := ed.versionOf(*stored).Sources; len(sources) == 1 {
			_, err := ed.Log.Topic(ctx, sources[0])
			c.NoSource = errors.Is(err, eventlog.ErrNoTopic)
		}
		return c, nil
	}

	cores, err := ed.runner.CommittedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == stored.Name })
	if err != nil {
		return c, err
	}

	ranges := catalog.LogRanges{}
	for _, core := range cores {
		for _, at := range core.Entries(stored.Name) {
			c.Suspended = c.Suspended || at.Suspended
			c.Behind = c.Behind || at.Lane.Behind

			// A new run reads only the sources again, and only for state that is open.
			if ed.catalog.IsShuffle(core.Topic) || at.Rewind >= core.Offset {
				continue
			}
			there, err := ranges.Of(ctx, ed.Log, core.Topic)
			if err != nil {
				return c, err
			}
			if at.Rewind < there[core.Partition].Start {
				c.ExpiredIn = fmt.Sprintf("partition %d of topic %s", core.Partition, core.Topic)
			}
		}
	}
	return c, nil
}

// judge completes the facts of a change from the settings, and calls [Judge]. It does not ask the log.
func (ed *Editor) judge(c *pending, stored pipelines.Definition, storedCourse []byte) (Verdict, error) {
	course, err := settings.ParseCourse(c.def.Name, storedCourse)
	if err != nil {
		return Verdict{}, err
	}

	f := Facts{
		How:        c.how,
		Stored:     ed.versionOf(stored),
		Next:       ed.versionOf(c.def),
		Course:     course,
		Condition:  c.condition,
		Backfill:   c.backfill,
		Partitions: ed.Group.Partitions,
		NewRun:     ed.Settings.Version() + 1,
		Now:        ed.Group.Now(),
		Stamp:      ed.Group.Clocks().Stamp,
	}
	if course.Deciding != 0 {
		f.HeldPlan = ed.catalog.Plan(waitingRun(&course).Definition)
	}
	for topic := range course.Widths {
		f.ReliesOnMovedKeys = f.ReliesOnMovedKeys || ed.growth.ReliesOnKey(c.def, topic)
	}

	return Judge(f)
}

func (ed *Editor) versionOf(d pipelines.Definition) Version {
	t, err := ed.catalog.Compile(&d)
	sources := t.SourceTopics()
	return Version{
		Definition:  d,
		Plan:        t.Plan,
		Sources:     sources,
		FromDevices: slices.Contains(sources, ed.Topics.DeviceLog),
		Runnable:    err == nil && t.Refused == nil,
	}
}
