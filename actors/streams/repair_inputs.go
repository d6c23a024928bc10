package streams

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
)

// Repairable describes the input of a pipeline whose rows can be repaired, at least on request.
type Repairable struct {
	pipelines.Definition
	Plan *sql.RepairPlan
	// Sources has the names of topics, or sql.DevicesSource.
	Sources []string
	Results []string
	// ReadsTwins says that a query has twin columns. OwnTime says that a query takes the event time of a
	// device's message from something other than its arrival or $time.
	ReadsTwins, OwnTime bool
}

// Repairables returns the stored pipelines whose rows can be repaired.
func (rn *Runner) Repairables() (list []Repairable, err error) {
	defs, _, err := rn.Settings.Pipelines()
	for i := range defs {
		t, invalid := rn.topicsOf(&defs[i])
		if invalid != nil {
			continue
		}
		plan, unfit := sql.RepairPlanOf(t.plans[0])
		if unfit != nil {
			continue
		}
		r := Repairable{Definition: defs[i], Plan: plan, ReadsTwins: twinUseOf(t.plans[0]).columns}
		r.OwnTime = slices.ContainsFunc(sql.Leaves(t.plans[0]), func(leaf *sql.Query) bool {
			return leaf.FromDevices && leaf.Timestamp != nil && !leaf.TimedByMeasurement()
		})
		for _, q := range t.queries {
			if q.source == rn.topics.DeviceLog {
				q.source = sql.DevicesSource
			}
			r.Sources, r.Results = append(r.Sources, q.source), append(r.Results, q.into)
		}
		list = append(list, r)
	}
	return list, err
}
