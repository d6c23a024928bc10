package growth

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
)

// Affects reports whether a definition needs another plan when a topic gains partitions.
func (pl *Planner) Affects(d pipelines.Definition, topic string, before int32) bool {
	single, several, regrouped := pl.CountShuffles(d, topic)
	reliesOnKey := several != regrouped
	reliesOnOnePartition := before == 1 && single != several
	return reliesOnKey || reliesOnOnePartition
}

// ReliesOnKey reports whether a definition saves a shuffle because it groups by the partition key of a topic.
func (pl *Planner) ReliesOnKey(d pipelines.Definition, topic string) bool {
	_, several, regrouped := pl.CountShuffles(d, topic)
	return several != regrouped
}

// CannotRegroup reports whether a definition has windows over a topic that always rely on the partition key.
func (pl *Planner) CannotRegroup(d *pipelines.Definition, topic string) bool {
	queries := pl.catalog.Plan(d)
	return acceptsLate(d) && slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool {
		return q.Source == topic && q.Window != nil && len(q.Over) > 0
	})
}

func acceptsLate(d *pipelines.Definition) bool {
	return d.OnLate == "accept" || d.OnOutOfOrder == "accept"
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

	d.Regroup, d.RegroupOver = true, true
	regrouping, err := pl.catalog.Compile(&d)
	if err != nil || regrouping.Unmergeable != nil {
		regrouping = t
	}
	return count(t.Plan), count(t.MergingPlan), count(regrouping.MergingPlan)
}
