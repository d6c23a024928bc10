package streams

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// newerRules lists what the newest rules would change in a pipeline's query, decoder and reference data.
func (rn *Runner) newerRules(d *pipelines.Definition, t *catalog.Compiled) []string {
	changes := slices.Concat(t.NewerRules(), rn.chains.Load().chainChanges(d, t.Plan))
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
	if d.Rules.OrNewest() < windows.Rules5 && rn.FollowsWriter(d, t.Plan) {
		changes = append(changes, "the watermark follows the pipeline that writes the source, instead of the clock")
	}
	if d.Rules.OrNewest() >= windows.Rules4 {
		return changes
	}
	for _, r := range d.References.List() {
		// Data with declared types has already been read by the new rules.
		if v := rn.catalog.StoredVersion(d, r); v != nil && len(r.Types) == 0 && rn.Tables.HasFormerTypes(v) {
			changes = append(changes, "columns of the reference "+r.Name+" get other types when its CSV file is applied again")
		}
	}
	return changes
}

// countOutdated returns how many pipelines could give other rows under the newest rules. Of the runs
// of one pipeline, the last counts.
func (rn *Runner) countOutdated(runs []pipelines.Definition, list []catalog.Prepared) (n int) {
	for i := range runs {
		if last := i+1 == len(runs) || runs[i+1].Name != runs[i].Name; last && len(rn.newerRules(&runs[i], &list[i].Compiled)) > 0 {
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
	return fmt.Sprintf(`the pipeline keeps version %d of the SQL rules, and the newer rules can give other rows (%s); to switch, apply it with --new-rules or run "%s"`,
		s.Definition.Rules, strings.Join(s.NewerRules, "; "), shellword.Gemello("pipeline", "upgrade").Operands(s.Definition.Name))
}
