package change

import (
	"cmp"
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
	if err != nil {
		return 0, err
	}
	ofHub := windows.Rules(version)

	switch {
	case how.NewRules && ofHub < windows.NewestRules:
		// Some nodes may not know the newest rules.
		return 0, catalog.UpgradeError(d.Name, "the new SQL rules")

	case how.NewRules:
		return ofHub, nil

	case d.Rules == 0:
		// An unchanged query keeps its version, and so its rows.
		return cmp.Or(catalog.OlderRules(d, stored, ofHub), ofHub), nil
	}

	if err := checkNamedRules(&d, ofHub); err != nil {
		return 0, err
	}
	if how.lenient {
		// The start of a node does not undo an upgrade.
		return max(d.Rules, stored.Rules), nil
	}
	return d.Rules, nil
}

// checkNamedRules refuses the version that a definition names if the hub cannot run the definition with it.
func checkNamedRules(d *pipelines.Definition, ofHub windows.Rules) error {
	tooNew := d.Rules > ofHub
	// Before Rules4, a node runs all pipelines with the hub's version.
	wouldBeIgnored := d.Rules < ofHub && ofHub < windows.Rules4

	switch {
	case tooNew, wouldBeIgnored:
		return catalog.UpgradeError(d.Name, fmt.Sprintf("version %d of the SQL rules", d.Rules))

	case d.Repair != 0 && d.Rules < windows.Rules6:
		return fmt.Errorf("pipeline %q: the setting repair needs version %d of the SQL rules; remove sql_rules%.0w", d.Name, windows.Rules6, pipelines.ErrDefinition)
	}
	return nil
}

// completed returns a definition with its defaults, its stored actors and shuffle topic, and the version of
// the rules and the shuffle partitions that it gets if it is applied now.
func (ed *Editor) completed(d pipelines.Definition, how How) (_ pipelines.Definition, err error) {
	stored := ed.catalog.Stored(d.Name)
	d.Rules, err = ed.rulesFor(d, stored, how)
	if err != nil {
		return d, err
	}

	d.Actors = stored.Actors
	d.Shuffle = stored.Shuffle
	d.ShufflePartitions = ed.shufflePartitionsFor(&d, &stored)
	return d.EnsureDefaults(), nil
}

// withRules is [Editor.completed] for several definitions. It does not change defs.
func (ed *Editor) withRules(defs []pipelines.Definition, how How) (list []pipelines.Definition, err error) {
	for _, d := range defs {
		if d, err = ed.completed(d, how); err != nil {
			return nil, err
		}
		list = append(list, d)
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
		// Nothing is stored, but the request still has its preconditions checked and its effect reported.
		_, _, err := ed.admit(ctx, map[string][]byte{settings.Pipeline + name: value}, d, nil)
		return []Applied{{Status: ed.runner.PipelineStatus(ctx, d, streams.Reports{})}}, err
	}

	resource.RequestOf(ctx).Effect(resource.Pipeline.Named(name)).SurvivesRestart = true
	return ed.ApplyAs(ctx, a, How{NewRules: true, Restart: restart, replaces: value}, d)
}
