package streams

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

const (
	day = 24 * time.Hour
	// leastRepairedRetention lets a repaired table show the same month of the year before.
	leastRepairedRetention = 400 * day
	// monthlyReach is how far back a monthly window with a month of HOLD reads.
	monthlyReach = 63 * windows.Day
	// endlessRetention is the retention from which a topic keeps all records.
	endlessRetention = 100 * 365 * day
)

// SourceRetention returns how long the log or the history keeps the records of a source, or 0 if that is unknown.
type SourceRetention func(ctx context.Context, source string) time.Duration

// SetSourceRetention lets new result topics keep their rows for as long as a repair can compute them.
func (rn *Runner) SetSourceRetention(f SourceRetention) { rn.sourceRetention.Store(&f) }

// retainForRepairs gives a retention to the missing result topics that a pipeline with the setting repair
// writes or reads. A repair compares with the existing rows, so the log's default of a week is too short.
func (rn *Runner) retainForRepairs(ctx context.Context, defs []pipelines.Definition, list []prepared, missing []eventlog.TopicSpec) {
	for m := range missing {
		topic := &missing[m]
		uses := func(q queryTopics) bool { return q.into == topic.Name || q.source == topic.Name }
		for i := range defs {
			if defs[i].Repair != 0 && slices.ContainsFunc(list[i].queries, uses) {
				topic.Retention = max(topic.Retention, rn.repairedRetention(ctx, &defs[i], list[i].plans[0]))
			}
		}
		if topic.Retention >= endlessRetention {
			topic.Retention = -1
		}
	}
}

// repairedRetention returns a retention that suffices for a pipeline's own repairs, for those of a monthly
// reader with the same setting, and for a repair of all that its sources keep.
func (rn *Runner) repairedRetention(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) time.Duration {
	needed := d.Repair.Duration()
	if retention := rn.sourceRetention.Load(); retention != nil {
		for _, leaf := range sql.Leaves(queries) {
			needed = max(needed, min((*retention)(ctx, leaf.Source), endlessRetention))
		}
	}
	needed += (longestLookback(queries) + monthlyReach).Duration()
	return max(leastRepairedRetention, needed.Truncate(day)+day)
}

func (rn *Runner) enrichmentKeys() (keys []string) {
	for _, e := range rn.Enrichments() {
		keys = append(keys, e.Key)
	}
	return keys
}

// obstacleToRepair returns why a request could not repair a pipeline that compiles, or nil.
func (rn *Runner) obstacleToRepair(d *pipelines.Definition) error {
	t, _ := rn.topicsOf(d)
	return pipelines.ObstacleToRepair(d, t.plans[0], rn.enrichmentKeys())
}

// checkRepair refuses the setting repair of a definition that is being applied, if the setting cannot work.
func (rn *Runner) checkRepair(d *pipelines.Definition, queries []*sql.Query) error {
	if d.Repair == 0 {
		return nil
	}
	if d.Rules.OrNewest() < windows.Rules6 { // see olderRules
		return upgradeError(d.Name, "the setting repair")
	}
	var enrichments []string
	if stored := rn.storedPipeline(d.Name); stored.Repair == 0 || stored.Query != d.Query {
		enrichments = rn.enrichmentKeys() // a later enrichment must not stop a node that applies its configuration
	}
	return pipelines.CheckRepair(d, queries, enrichments)
}

// addedRepairWarning returns a warning if an edit adds the setting repair, and otherwise "". before may be nil.
//
// Nothing has marked the windows into which the earlier run has moved late readings. The hub does not repair them
// unasked, because that would also replace the rows of earlier queries.
func addedRepairWarning(before, d *pipelines.Definition) string {
	if before == nil || before.Name == "" || before.Repair != 0 || d.Repair == 0 {
		return ""
	}
	return fmt.Sprintf(`late records from before this change stay left out or in a later window, so a repair of their own window can count them twice; `+
		`to correct those rows, run "gemello pipeline repair %s --from -%s"`, d.Name, duration.Format(d.Repair.Duration()))
}
