package growth

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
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

// Entries returns the settings of step 2 for one pipeline, whose source had a number of partitions
// before. It returns none if another node has made the step. A pipeline that is not affected only notes the
// growth for regroupEdit.
func (pl *Planner) Entries(values map[string][]byte, name, topic string, before int32, width settings.Width, checkpoints []*recovery.Checkpoint) ([]settings.Entry, error) {
	var stored pipelines.Definition
	course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
	if err != nil || pl.Settings.ParsePipeline(values[settings.Pipeline+name], &stored) != nil {
		return nil, err
	}
	if known := course.Widths[topic]; known.TopicID == width.TopicID {
		before = max(before, known.Partitions)
	}
	affected := func(d pipelines.Definition) bool { return pl.Affects(d, topic, before) }
	splits := pl.CannotRegroup(&stored, topic)
	runs, upgraded := append(course.Runs(stored), stored), pl.Settings.Has(settings.SnapshotsReady)
	changes := slices.ContainsFunc(runs, affected)
	unmerged := slices.ContainsFunc(runs, func(d pipelines.Definition) bool { return pl.catalog.NeedsOnePartition(&d, topic) })
	if before >= width.Partitions || (!upgraded && !changes && !splits && !unmerged) {
		return nil, nil
	}
	if changes && upgraded {
		pl.inheritWatermarks(&course, stored, topic, before, width, checkpoints)
	}
	if splits && !unmerged {
		t, _ := pl.catalog.Compile(&stored) // cannotRegroup has compiled it
		reach.NoteGap(&course, pl.Group.Now(), t.Plan, "topic %s has gained partitions, and a query with TIMESTAMP BY … OVER that accepts late records cannot merge them; in the open windows, %s", topic, SplitKeys)
	}
	switch {
	case !changes:
	case isSteady(checkpoints, name) && pl.GrowsInPlace(&course, stored, topic, before):
		for i := range course.Previous {
			pl.regroup(&course.Previous[i], *course.Previous[i].Definition, topic)
		}
		course.Switched = pl.Group.Now()
	default:
		if course.Deciding == 0 {
			course.Hold(stored, pl.Settings.Version()+1)
		}
		for i := 0; before == 1 && i < len(course.Previous); i++ {
			course.Previous[i].Single = append(course.Previous[i].Single, topic)
		}
		course.Current.Grown = topic
	}
	pl.regroup(&course.Current, stored, topic)
	course.KeysMoved, course.Grew = nil, pl.Group.Now().UTC()
	if course.Widths == nil {
		course.Widths = map[string]settings.Width{}
	}
	course.Widths[topic] = width
	e, err := course.Entry(name)
	return []settings.Entry{e}, err
}

// SplitKeys says what becomes of a key whose records are in two partitions of a run that does not regroup.
const SplitKeys = "a key that has moved gets one row from each of its partitions, which you must add up, " +
	"and INCREASE, sessions, joins and similar operators do not connect its records across the move"

// Affects reports whether a definition needs another plan when a topic gains partitions.
func (pl *Planner) Affects(d pipelines.Definition, topic string, before int32) bool {
	single, several, regrouped := pl.CountShuffles(d, topic)
	return several != regrouped || (before == 1 && single != several)
}

// CannotRegroup reports whether a definition has windows over a topic that always rely on the partition key.
func (pl *Planner) CannotRegroup(d *pipelines.Definition, topic string) bool {
	t, _ := pl.catalog.Compile(d) // a definition that does not compile has no plans
	return acceptsLate(d) && slices.ContainsFunc(sql.Leaves(t.Plan), func(q *sql.Query) bool {
		return q.Source == topic && q.Window != nil && len(q.Over) > 0
	})
}

func acceptsLate(d *pipelines.Definition) bool {
	return d.OnLate == "accept" || d.OnOutOfOrder == "accept"
}

// regroup makes step 3 for a run, if its definition relies on the partition key of a topic.
func (pl *Planner) regroup(run *settings.Run, d pipelines.Definition, topic string) {
	if pl.ReliesOnKey(d, topic) {
		run.Regroups, run.RegroupsOver = true, pl.Settings.Has(settings.SnapshotsReady)
	}
}

// CountShuffles counts the shuffles in the queries of a definition that read a topic: for one partition,
// for several, and for a run that regroups. All are 0 if the definition cannot run over several.
func (pl *Planner) CountShuffles(d pipelines.Definition, topic string) (single, several, regrouped int) {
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
	t, err := pl.catalog.Compile(&d)
	if err != nil || t.Unmergeable != nil {
		return 0, 0, 0
	}
	d.Regroup, d.RegroupOver = true, pl.Settings.Has(settings.SnapshotsReady)
	regrouping, err := pl.catalog.Compile(&d)
	if err != nil || regrouping.Unmergeable != nil {
		regrouping = t
	}
	return count(t.Plan), count(t.MergingPlan), count(regrouping.MergingPlan)
}

// ReliesOnKey reports whether a definition saves a shuffle because it groups by the partition key of a topic.
func (pl *Planner) ReliesOnKey(d pipelines.Definition, topic string) bool {
	_, several, regrouped := pl.CountShuffles(d, topic)
	return several != regrouped
}
