package change

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/windows"
)

// Each pipeline has its own version of the SQL rules, so that an upgrade never changes its rows.
//
// # Invariants
//
//   - A definition that names a version gets that version, so that it means the same on another hub.
//   - Otherwise a new or changed query gets the hub's version, which all nodes know. During a rolling upgrade,
//     that is still the previous version.
//   - Any other apply keeps the pipeline's version, unless the user asks for the new rules, or adds the
//     setting repair to a pipeline whose version lacks it.
//   - A run never changes its version. Another version is an edit (see package handover), so the open
//     windows are recomputed, and no row mixes two meanings.

// rulesFor returns the version of the rules that a definition gets if it is applied now.
func (ed *Editor) rulesFor(d, stored pipelines.Definition, how How) (windows.Rules, error) {
	version, err := ed.Settings.Rules()
	ofHub := windows.Rules(version)
	switch {
	case err != nil:
		return 0, err
	case how.NewRules && ofHub < windows.NewestRules:
		return 0, catalog.UpgradeError(d.Name, "the new SQL rules")
	case how.NewRules:
		return ofHub, nil
	case d.Rules > ofHub, d.Rules != 0 && d.Rules < ofHub && ofHub < windows.Rules4:
		return 0, catalog.UpgradeError(d.Name, fmt.Sprintf("version %d of the SQL rules", d.Rules))
	case d.Rules != 0 && d.Rules < windows.Rules6 && d.Repair != 0:
		return 0, fmt.Errorf("pipeline %q: the setting repair needs version %d of the SQL rules; remove sql_rules%.0w", d.Name, windows.Rules6, pipelines.ErrDefinition)
	case d.Rules != 0 && how.lenient:
		return max(d.Rules, stored.Rules), nil // the start of a node does not undo an upgrade
	case d.Rules != 0:
		return d.Rules, nil
	}
	if kept := catalog.OlderRules(d, stored, ofHub); kept != 0 {
		return kept, nil
	}
	return ofHub, nil
}

// withRules returns the definitions with their defaults, their stored shuffle topics, and the versions
// and shuffle partitions that they get if they are applied now.
func (ed *Editor) withRules(defs []pipelines.Definition, how How) (list []pipelines.Definition, err error) {
	for _, d := range defs {
		stored := ed.catalog.Stored(d.Name)
		if d.Rules, err = ed.rulesFor(d, stored, how); err != nil {
			return nil, err
		}
		d.Actors, d.Shuffle, d.ShufflePartitions = stored.Actors, stored.Shuffle, ed.shufflePartitionsFor(&d, &stored)
		list = append(list, d.EnsureDefaults())
	}
	return list, nil
}

// UpgradePipeline applies the stored definition of a pipeline with the newest rules. restart drops
// the open windows instead of recomputing them. It does nothing to a pipeline that has these rules.
func (ed *Editor) UpgradePipeline(ctx context.Context, name string, restart bool, a device.Audit) ([]Applied, error) {
	var d pipelines.Definition
	value := ed.Settings.Get(settings.Pipeline + name)
	if ed.Settings.ParsePipeline(value, &d) != nil {
		return nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
	}
	if d.Rules >= windows.NewestRules {
		_, _, err := ed.admit(ctx, map[string][]byte{settings.Pipeline + name: value}, d, nil)
		return []Applied{{Status: ed.runner.PipelineStatus(ctx, d, streams.Reports{})}}, err
	}
	resource.RequestOf(ctx).Effect(resource.Pipeline.Named(name)).SurvivesRestart = true
	return ed.ApplyAs(ctx, a, How{NewRules: true, Restart: restart, replaces: value}, d)
}
