package catalog

import (
	"time"

	"github.com/gemello/gemello/actors/settings"
)

// Flow says that a query reads one topic and writes another.
type Flow struct {
	From, Into string
	// Since is when the pipeline was last changed. Older input is history that the pipeline replays.
	// Since is the zero time for the devices, whose earlier messages only a backfill reads. A backfill
	// marks its rows itself.
	Since time.Time
}

// AlarmFlows returns how rows of topics lead to alarm events.
func (cat *Catalog) AlarmFlows() (flows []Flow) {
	events, _ := cat.Settings.AlarmTopic()
	for _, r := range cat.alarmRules.Get() {
		if !r.ReadsDevices() {
			flows = append(flows, Flow{From: r.Topic, Into: events})
		}
	}
	return flows
}

// Flows returns the flows of all pipelines in the settings, including those that do not run yet.
func (cat *Catalog) Flows() (flows []Flow) {
	defs, _, _ := cat.Settings.Pipelines() // streams.Runner.Reconcile reports the error

	// The earlier runs of an edited pipeline still write rows.
	courses, _, _ := cat.Settings.Courses()
	for _, course := range courses {
		for i := range course.Previous {
			defs = append(defs, *course.Previous[i].Definition)
		}
	}

	for i := range defs {
		t, _ := cat.Compile(&defs[i]) // an invalid definition has no queries
		for _, q := range t.Topics {
			f := Flow{From: q.Source, Into: q.Into}
			if q.Source != cat.Topics.DeviceLog {
				f.Since = cat.Settings.ChangedAt(settings.Pipeline + defs[i].Name)
			}
			flows = append(flows, f)
		}
	}
	return flows
}
