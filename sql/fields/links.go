package fields

import (
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
)

// Links returns the topics and the top-level fields that the queries of a script read. Each link is a copy of at,
// which says where the script is.
func Links(script string, queries []*sql.Query, at resource.Link) (links []resource.Link) {
	seen := map[[2]string]bool{}
	add := func(source, field string, line int) {
		if key := [2]string{source, field}; !seen[key] {
			seen[key] = true
			at.Ref = resource.Topic.Named(source)
			at.Field, at.Line = field, line
			links = append(links, at)
		}
	}
	for _, q := range sql.Leaves(queries) {
		add(q.Source, "", 1)
	}
	for _, ref := range sql.FieldReferences(script, queries) {
		for _, f := range ref.Fields {
			add(f.Source, f.Path[0], ref.Line)
		}
	}
	return links
}
