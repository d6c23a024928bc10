package streams

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/pipeline"
)

// RequireUpgrade returns an error that names a feature of a pipeline, unless all nodes of the hub
// are upgraded (see [settings.GraphsReady]).
func (rn *Runner) RequireUpgrade(pipeline, feature string) error {
	if rn.Settings.Has(settings.GraphsReady) {
		return nil
	}
	return upgradeError(pipeline, feature)
}

func upgradeError(pipeline, feature string) error {
	return fmt.Errorf("pipeline %q: %s cannot be used until all nodes are upgraded; finish the upgrade, then try again: %w", pipeline, feature, pipelines.ErrDefinition)
}

// checkUpgrade refuses a definition during a rolling upgrade if a node with the previous build would
// ignore one of its settings or could not compile its query.
func (rn *Runner) checkUpgrade(d *pipelines.Definition) error {
	if err := rn.checkShufflePartitions(d); err != nil {
		return err
	}
	if (d.Format.Opaque() || d.Format == pipeline.Influx) && !rn.Settings.Has(settings.MQTTReady) {
		return upgradeError(d.Name, "the format "+d.Format.String())
	}
	if rn.Settings.Has(settings.GraphsReady) && rn.Settings.Has(settings.EdgeReady) {
		return nil
	}
	t, _ := rn.topicsOf(d) // the caller reports why it does not compile
	if len(t.plans[0]) > 0 && t.plans[0][0].ReadsCreationTime {
		return upgradeError(d.Name, "IoTHub.CreationTimeUtc")
	}
	if rn.Settings.Has(settings.GraphsReady) {
		return nil
	}
	if member := newMember(d); member != "" {
		return rn.RequireUpgrade(d.Name, "the setting "+member)
	}
	for _, q := range slices.Concat(t.plans[:]...) {
		if q.NewFeature != "" {
			return rn.RequireUpgrade(d.Name, q.NewFeature)
		}
	}
	return nil
}

// newMember returns a member of a definition's JSON that the previous build does not know, or "".
func newMember(d *pipelines.Definition) string {
	var members map[string]json.RawMessage
	if text, err := json.Marshal(d); err != nil || json.Unmarshal(text, &members) != nil {
		return ""
	}
	known := []string{
		"name", "query", "late", "outOfOrder", "early", "onLate", "onOutOfOrder", "onEarly", "key", "arrival",
		"inputs", "outputs", "format", "delimiter", "header", "columns", "grace",
		"rules", "shufflePartitions", // they are not stored before all nodes are upgraded
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if !slices.Contains(known, name) {
			return name
		}
	}
	return ""
}
