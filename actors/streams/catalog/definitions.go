package catalog

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// ErrNoPipeline means that no pipeline has the given name.
var ErrNoPipeline = fmt.Errorf("%w: the pipeline does not exist", device.ErrNoObject)

// Stored returns the stored definition of a pipeline. For a new pipeline it returns the zero
// definition, which has no version of the rules and uses the first shuffle topic.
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

// OlderRules returns the version of the stored pipeline, if that pipeline has the query of d and a
// version below limit. It returns 0 otherwise. Spacing and comments do not count, because files, flags
// and the console give one query with different line breaks.
func OlderRules(d, stored pipelines.Definition, limit windows.Rules) windows.Rules {
	switch {
	case stored.Rules == 0 || stored.Rules >= limit:
		// There is no older version to keep.
		return 0

	case d.Repair != 0 && stored.Rules < windows.Rules6:
		// The setting repair does not work under the stored version.
		return 0
	}

	reworded := stored
	reworded.Query = d.Query
	if reworded == stored || pipelines.SameQueries(&stored, &reworded) {
		return stored.Rules
	}
	return 0
}

// UpgradeError refuses a feature that some node of the hub does not have yet. The error wraps
// pipelines.ErrDefinition.
func UpgradeError(pipeline, feature string) error {
	return fmt.Errorf("pipeline %q: %s cannot be used until all nodes are upgraded; finish the upgrade, then try again: %w", pipeline, feature, pipelines.ErrDefinition)
}

// PipelineAudit describes an action on a pipeline for the audit log.
func PipelineAudit(action, name string, a device.Audit) *device.SettingChange {
	return &device.SettingChange{Setting: settings.Pipeline + name, Action: action, Object: "pipelines/" + name, Audit: a}
}
