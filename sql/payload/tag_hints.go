package payload

import (
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// DropTagHints removes the warnings that tags.NAME does not read the twin, if the format's events have
// tags of their own.
func DropTagHints(format pipeline.Format, queries []*sql.Query) {
	if format != pipeline.Influx {
		return
	}
	for _, q := range queries {
		for _, node := range q.Nodes() {
			node.Warnings = slices.DeleteFunc(slices.Clone(node.Warnings), func(w syntax.Warning) bool {
				return w.SuggestsTwinTag
			})
		}
	}
}
