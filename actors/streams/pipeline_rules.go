package streams

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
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
//   - A run never changes its version. Another version is an edit (see handover.go), so the open
//     windows are recomputed, and no row mixes two meanings.

// storedPipeline returns the stored definition of a pipeline. For a new pipeline it returns the zero
// definition, which has no version of the rules and uses the first shuffle topic.
func (rn *Runner) storedPipeline(name string) (stored pipelines.Definition) {
	if rn.Settings.ParsePipeline(rn.Settings.Get(settings.Pipeline+name), &stored) != nil {
		return pipelines.Definition{}
	}
	return stored
}

// rulesFor returns the version of the rules that a definition gets if it is applied now.
func (rn *Runner) rulesFor(d, stored pipelines.Definition, how How) (windows.Rules, error) {
	version, err := rn.Settings.Rules()
	ofHub := windows.Rules(version)
	switch {
	case err != nil:
		return 0, err
	case how.NewRules && ofHub < windows.NewestRules:
		return 0, upgradeError(d.Name, "the new SQL rules")
	case how.NewRules:
		return ofHub, nil
	case d.Rules > ofHub, d.Rules != 0 && d.Rules < ofHub && ofHub < windows.Rules4:
		return 0, upgradeError(d.Name, fmt.Sprintf("version %d of the SQL rules", d.Rules))
	case d.Rules != 0 && d.Rules < windows.Rules6 && d.Repair != 0:
		return 0, fmt.Errorf("pipeline %q: the setting repair needs version %d of the SQL rules; remove sql_rules%.0w", d.Name, windows.Rules6, pipelines.ErrDefinition)
	case d.Rules != 0 && how.lenient:
		return max(d.Rules, stored.Rules), nil // the start of a node does not undo an upgrade
	case d.Rules != 0:
		return d.Rules, nil
	}
	if kept := olderRules(d, stored, ofHub); kept != 0 {
		return kept, nil
	}
	return ofHub, nil
}

// olderRules returns the version of the stored pipeline, if that pipeline has the query of d and a
// version below limit. It returns 0 otherwise. Spacing and comments do not count, because files, flags
// and the console give one query with different line breaks.
func olderRules(d, stored pipelines.Definition, limit windows.Rules) windows.Rules {
	if stored.Rules == 0 || stored.Rules >= limit || (d.Repair != 0 && stored.Rules < windows.Rules6) {
		return 0
	}
	reworded := stored
	if reworded.Query = d.Query; reworded == stored || pipelines.SameQueries(&stored, &reworded) {
		return stored.Rules
	}
	return 0
}

// withRules returns the definitions with their defaults, their stored shuffle topics, and the versions
// and shuffle partitions that they get if they are applied now.
func (rn *Runner) withRules(defs []pipelines.Definition, how How) (list []pipelines.Definition, err error) {
	for _, d := range defs {
		stored := rn.storedPipeline(d.Name)
		if d.Rules, err = rn.rulesFor(d, stored, how); err != nil {
			return nil, err
		}
		d.Actors, d.Shuffle, d.ShufflePartitions = stored.Actors, stored.Shuffle, rn.shufflePartitionsFor(&d, &stored)
		list = append(list, d.EnsureDefaults())
	}
	return list, nil
}

// UpgradePipeline applies the stored definition of a pipeline with the newest rules. restart drops
// the open windows instead of recomputing them. It does nothing to a pipeline that has these rules.
func (rn *Runner) UpgradePipeline(ctx context.Context, name string, restart bool, a device.Audit) ([]Applied, error) {
	var d pipelines.Definition
	value := rn.Settings.Get(settings.Pipeline + name)
	if rn.Settings.ParsePipeline(value, &d) != nil {
		return nil, fmt.Errorf("%w: %q", ErrNoPipeline, name)
	}
	if d.Rules >= windows.NewestRules {
		_, _, err := rn.admit(ctx, map[string][]byte{settings.Pipeline + name: value}, d, nil)
		return []Applied{{Status: rn.pipelineStatus(ctx, d, reports{})}}, err
	}
	resource.RequestOf(ctx).Effect(resource.Pipeline.Named(name)).SurvivesRestart = true
	return rn.ApplyAs(ctx, a, How{NewRules: true, Restart: restart, replaces: value}, d)
}

// newerRules lists what the newest rules would change in the rows of the pipeline.
func (t *pipelineTopics) newerRules() []string {
	if len(t.plans[0]) == 0 {
		return nil
	}
	return t.plans[0][0].NewerRules
}

// countOutdated returns how many pipelines could give other rows under the newest rules. Of the runs
// of one pipeline, the last counts.
func (rn *Runner) countOutdated(runs []pipelines.Definition, list []prepared) (n int) {
	for i := range runs {
		if last := i+1 == len(runs) || runs[i+1].Name != runs[i].Name; last && len(rn.newerRules(&runs[i], &list[i].pipelineTopics)) > 0 {
			n++
		}
	}
	return n
}

// rulesText says what the newest rules would change, or is "" if they would change nothing.
func (s *Status) rulesText() string {
	if len(s.NewerRules) == 0 {
		return ""
	}
	return fmt.Sprintf(`the pipeline keeps version %d of the SQL rules, and the newer rules can give other rows (%s); to switch, apply it with --new-rules or run "gemello pipeline upgrade %s"`,
		s.Definition.Rules, strings.Join(s.NewerRules, "; "), s.Definition.Name)
}
