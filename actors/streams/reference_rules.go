package streams

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// newerRules lists what the newest rules would change in a pipeline's query, decoder and reference data.
func (rn *Runner) newerRules(d *pipelines.Definition, t *pipelineTopics) []string {
	changes := slices.Concat(t.newerRules(), rn.chains.Load().chainChanges(d, t.plans[0]))
	if d.Rules.OrNewest() < windows.Rules5 && sql.UsesNode(string(d.Decoder)) {
		changes = append(changes, sql.NodeChange)
	}
	if d.Rules.OrNewest() < windows.Rules6 && sql.UsesIntl(string(d.Decoder)) {
		changes = append(changes, sql.IntlChange)
	}
	registered := d.Registry != "" || slices.ContainsFunc(d.References.List(), func(r pipeline.Reference) bool { return r.Registry != "" })
	if d.Rules.OrNewest() < windows.Rules6 && (d.Format == pipeline.Avro || registered) {
		changes = append(changes, "a decimal of Avro or Protobuf without a fraction can be a bigint")
	}
	if d.Rules.OrNewest() < windows.Rules5 && len(rn.chains.Load().followedBy(d, t.plans[0])) > 0 {
		changes = append(changes, "the watermark follows the pipeline that writes the source, instead of the clock")
	}
	if d.Rules.OrNewest() >= windows.Rules4 {
		return changes
	}
	for _, r := range d.References.List() {
		// Data with declared types has already been read by the new rules.
		if v := rn.storedVersion(d, r); v != nil && len(r.Types) == 0 && rn.references.HasFormerTypes(v) {
			changes = append(changes, "columns of the reference "+r.Name+" get other types when its CSV file is applied again")
		}
	}
	return changes
}
