package catalog

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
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
func (cat *Catalog) Repairables() (list []Repairable, err error) {
	defs, _, err := cat.Settings.Pipelines()
	for i := range defs {
		if r, ok := cat.repairable(&defs[i]); ok {
			list = append(list, r)
		}
	}
	return list, err
}

// repairable describes one pipeline. It reports false if the pipeline is invalid or cannot be repaired.
func (cat *Catalog) repairable(d *pipelines.Definition) (Repairable, bool) {
	t, err := cat.Compile(d)
	if err != nil {
		return Repairable{}, false
	}
	plan, unfit := sql.RepairPlanOf(t.Plan)
	if unfit != nil {
		return Repairable{}, false
	}

	r := Repairable{Definition: *d, Plan: plan, ReadsTwins: TwinUseOf(t.Plan).Columns}
	r.OwnTime = slices.ContainsFunc(sql.Leaves(t.Plan), func(leaf *sql.Query) bool {
		return leaf.FromDevices && leaf.Timestamp != nil && !leaf.TimedByMeasurement()
	})

	for _, q := range t.Topics {
		if q.Source == cat.Topics.DeviceLog {
			q.Source = sql.DevicesSource
		}
		r.Sources = append(r.Sources, q.Source)
		r.Results = append(r.Results, q.Into)
	}
	return r, true
}

// BeyondRepair returns a warning for each pipeline that uses the readings of devices, but that no repair
// can correct after a reread has replaced those readings.
func (cat *Catalog) BeyondRepair() (warnings []string) {
	defs, _, _ := cat.Settings.Pipelines() // the reread has reported the error
	for i := range defs {
		if t, err := cat.Compile(&defs[i]); err == nil {
			warnings = append(warnings, beyondRepair(&defs[i], t.Plan)...)
		}
	}
	return warnings
}

// beyondRepair returns the warning of BeyondRepair for one pipeline, or nil.
func beyondRepair(d *pipelines.Definition, queries []*sql.Query) []string {
	fromDevices := slices.ContainsFunc(sql.Leaves(queries), func(leaf *sql.Query) bool { return leaf.FromDevices })
	usesReadings := fromDevices && d.Format == pipeline.JSON
	if _, unfit := sql.RepairPlanOf(queries); unfit == nil || !usesReadings {
		return nil
	}

	warning := fmt.Sprintf("pipeline %s cannot be repaired, so it keeps any rows that it has computed from the old readings", d.Name)
	if len(d.Actors.Map()) > 0 {
		warning += fmt.Sprintf("; its actors also keep their state, which you can correct with '%s'", shellword.Gemello("pipeline", "state").Operands(d.Name).With("--set", "FILE"))
	}
	return []string{warning}
}
