package catalog

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
)

// ErrNoPipeline means that no pipeline has the given name.
var ErrNoPipeline = fmt.Errorf("%w: the pipeline does not exist", device.ErrNoObject)

// Stored returns the stored definition of a pipeline. For a new pipeline it returns the zero
// definition, which uses the first shuffle topic.
func (cat *Catalog) Stored(name string) (stored pipelines.Definition) {
	if cat.Settings.ParsePipeline(cat.Settings.Get(settings.Pipeline+name), &stored) != nil {
		return pipelines.Definition{}
	}
	return stored
}

// DefinitionOf returns the stored definition of a pipeline. The error wraps [ErrNoPipeline] if there is none.
func (cat *Catalog) DefinitionOf(name string) (pipelines.Definition, error) {
	defs, _, err := cat.Settings.Pipelines()
	if err != nil {
		return pipelines.Definition{}, err
	}

	for _, d := range defs {
		if d.Name == name {
			return d, nil
		}
	}
	return pipelines.Definition{}, fmt.Errorf("%w: %q", ErrNoPipeline, name)
}

// AsRunning returns a stored definition as the pipeline's current run compiles it.
func (cat *Catalog) AsRunning(d pipelines.Definition) *pipelines.Definition {
	run := cat.Settings.Course(d.Name).Current
	d.Regroup = run.Regroups
	d.RegroupOver = run.RegroupsOver
	return &d
}

// PipelineAudit describes an action on a pipeline for the audit log.
func PipelineAudit(action, name string, a device.Audit) *device.SettingChange {
	return &device.SettingChange{Setting: settings.Pipeline + name, Action: action, Object: "pipelines/" + name, Audit: a}
}
