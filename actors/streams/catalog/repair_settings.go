package catalog

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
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
func (cat *Catalog) SetSourceRetention(f SourceRetention) { cat.sourceRetention.Store(&f) }

// retainForRepairs gives a retention to the missing result topics that a pipeline with the setting repair
// writes or reads. A repair compares with the existing rows, so the log's default of a week is too short.
func (cat *Catalog) retainForRepairs(ctx context.Context, defs []pipelines.Definition, list []Prepared, missing []eventlog.TopicSpec) {
	for m := range missing {
		topic := &missing[m]
		uses := func(q QueryTopics) bool { return q.Into == topic.Name || q.Source == topic.Name }
		for i := range defs {
			if defs[i].Repair != 0 && slices.ContainsFunc(list[i].Topics, uses) {
				topic.Retention = max(topic.Retention, cat.repairedRetention(ctx, &defs[i], list[i].Plan))
			}
		}

		if topic.Retention >= endlessRetention {
			topic.Retention = -1 // no limit
		}
	}
}

// repairedRetention returns a retention that suffices for a pipeline's own repairs, for those of a monthly
// reader with the same setting, and for a repair of all that its sources keep.
func (cat *Catalog) repairedRetention(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) time.Duration {
	needed := d.Repair.Duration()
	if retention := cat.sourceRetention.Load(); retention != nil {
		for _, leaf := range sql.Leaves(queries) {
			needed = max(needed, min((*retention)(ctx, leaf.Source), endlessRetention))
		}
	}

	needed += (reach.LongestLookback(queries) + monthlyReach).Duration()
	return max(leastRepairedRetention, needed.Truncate(day)+day)
}

// EnrichmentKeys returns the keys of the message enrichments of the built-in endpoint.
func (cat *Catalog) EnrichmentKeys() (keys []string) {
	for _, e := range cat.Enrichments() {
		keys = append(keys, e.Key)
	}
	return keys
}

// ObstacleToRepair returns why a request could not repair a pipeline that compiles, or nil.
func (cat *Catalog) ObstacleToRepair(d *pipelines.Definition) error {
	return pipelines.ObstacleToRepair(d, cat.Plan(d), cat.EnrichmentKeys())
}

// checkRepair refuses the setting repair of a definition that is being applied, if the setting cannot work.
func (cat *Catalog) checkRepair(d *pipelines.Definition, queries []*sql.Query) error {
	if d.Repair == 0 {
		return nil
	}

	// Only a new setting or query is checked against the enrichments. An enrichment that was added later
	// must not stop a node that applies its configuration.
	var enrichments []string
	if stored := cat.Stored(d.Name); stored.Repair == 0 || stored.Query != d.Query {
		enrichments = cat.EnrichmentKeys()
	}
	return pipelines.CheckRepair(d, queries, enrichments)
}
