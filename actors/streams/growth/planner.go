package growth

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/recovery"
)

// Planner decides what the growth of a source means for the course of a pipeline.
type Planner struct {
	catalog.Env
	catalog *catalog.Catalog
}

// NewPlanner returns a planner for the pipelines of a catalog.
func NewPlanner(cat *catalog.Catalog) *Planner { return &Planner{Env: cat.Env, catalog: cat} }

// KeysMoveFor is how long producers may go on with the old number of partitions. Kafka clients refresh
// their metadata every five minutes by default.
const KeysMoveFor = 10 * time.Minute

// widening is the growth of one source.
type widening struct {
	topic       string
	before      int32                  // the old number of partitions; 0 for a pipeline that has no checkpoint
	width       settings.Width         // the new number
	checkpoints []*recovery.Checkpoint // of the old partitions
}

// Entries returns the settings of step 2 for one pipeline, whose source had a number of partitions
// before, or 0 and no checkpoints if the pipeline has not committed yet. It returns none if another node has made the step. A pipeline that is not affected only notes the
// growth, because a later edit may have to regroup.
func (pl *Planner) Entries(values map[string][]byte, name, topic string, before int32, width settings.Width, checkpoints []*recovery.Checkpoint) ([]settings.Entry, error) {
	var stored pipelines.Definition
	course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
	if err != nil || pl.Settings.ParsePipeline(values[settings.Pipeline+name], &stored) != nil {
		return nil, err
	}

	// The course may know of a growth that no checkpoint shows yet.
	if known := course.Widths[topic]; known.TopicID == width.TopicID {
		before = max(before, known.Partitions)
	}
	w := widening{topic: topic, before: before, width: width, checkpoints: checkpoints}

	if before >= width.Partitions {
		// Another node has made the step.
		return nil, nil
	}

	effect := pl.effectOn(&course, stored, w)
	if effect.changesPlan {
		pl.inheritWatermarks(&course, stored, w)
	}
	if effect.splitsKeys && !effect.unmerged { // an unmerged pipeline has its own warning
		pl.noteSplitKeys(&course, &stored, topic)
	}
	if effect.changesPlan {
		pl.changePlan(&course, name, stored, w)
	}
	pl.regroup(&course.Current, stored, topic)
	pl.noteWidth(&course, w)

	e, err := course.Entry(name)
	return []settings.Entry{e}, err
}

// noteSplitKeys adds the warning for a definition that cannot regroup.
func (pl *Planner) noteSplitKeys(course *settings.Course, d *pipelines.Definition, topic string) {
	reach.NoteGap(course, pl.Group.Now(), pl.catalog.Plan(d),
		"topic %s has gained partitions, and a query with TIMESTAMP BY … OVER that accepts late records cannot merge them; in the open windows, %s", topic, SplitKeys)
}

// effects says what a growth does to a pipeline.
type effects struct {
	splitsKeys  bool // the stored definition cannot merge the parts of a key that moves
	changesPlan bool // a run needs another plan
	unmerged    bool // a run has no plan for several partitions
}

// effectOn returns what a growth does to the runs of a course.
func (pl *Planner) effectOn(course *settings.Course, stored pipelines.Definition, w widening) effects {
	runs := append(course.Runs(stored), stored) // Runs leaves out a run that waits for its switch time
	return effects{
		splitsKeys:  pl.CannotRegroup(&stored, w.topic),
		changesPlan: slices.ContainsFunc(runs, func(d pipelines.Definition) bool { return pl.Affects(d, w.topic, w.before) }),
		unmerged:    slices.ContainsFunc(runs, func(d pipelines.Definition) bool { return pl.catalog.NeedsOnePartition(&d, w.topic) }),
	}
}

// changePlan moves a pipeline to its plan for the grown source: in place if possible, and otherwise by an edit.
func (pl *Planner) changePlan(course *settings.Course, name string, stored pipelines.Definition, w widening) {
	if isSteady(w.checkpoints, name) && pl.GrowsInPlace(course, stored, w.topic, w.before) {
		for i := range course.Previous {
			pl.regroup(&course.Previous[i], *course.Previous[i].Definition, w.topic)
		}
		course.Switched = pl.Group.Now() // KeysMoveFor counts from here
		return
	}

	// An edit that still waits for its switch time serves the growth too.
	if course.Deciding == 0 {
		course.Hold(stored, pl.Settings.Version()+1)
	}
	course.Current.Grown = w.topic

	// The state of the old runs fits only their plan for one partition.
	if w.before == 1 {
		for i := range course.Previous {
			course.Previous[i].Single = append(course.Previous[i].Single, w.topic)
		}
	}
}

// noteWidth stores that a course is prepared for a growth, and that the keys have begun to move.
func (pl *Planner) noteWidth(course *settings.Course, w widening) {
	course.KeysMoved = nil
	course.Grew = pl.Group.Now().UTC()

	if course.Widths == nil {
		course.Widths = map[string]settings.Width{}
	}
	course.Widths[w.topic] = w.width
}

// SplitKeys says what becomes of a key whose records are in two partitions of a run that does not regroup.
const SplitKeys = "a key that has moved gets one row from each of its partitions, which you must add up, " +
	"and INCREASE, sessions, joins and similar operators do not connect its records across the move"

// regroup makes step 3 for a run, if its definition relies on the partition key of a topic.
func (pl *Planner) regroup(run *settings.Run, d pipelines.Definition, topic string) {
	if pl.ReliesOnKey(d, topic) {
		run.Regroups, run.RegroupsOver = true, true
	}
}
