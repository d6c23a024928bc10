package fields

import (
	"slices"

	"github.com/gemello/gemello/sql"
)

// UnknownInFilter is like [Unknown] for a WHERE condition on one source, whose sample was taken
// elsewhere. paths are all fields of the sampled records. An invalid condition gives no warnings.
func UnknownInFilter(condition, source string, records int, paths [][]string) (messages []string) {
	script := "SELECT 1 AS n FROM devices WHERE\n" + condition // a filter has the built-in columns of devices
	queries, err := sql.Compile(script, sql.Options{})
	if err != nil || records == 0 {
		return nil
	}
	sample := &Sample{root: node{records: records}}
	for _, path := range paths {
		sample.root.addPath(path)
	}
	for _, ref := range sql.FieldReferences(script, queries) {
		field := &ref.Fields[0]
		if found, _ := sample.find(field.Path); found < len(field.Path) {
			field.Source = source
			messages = append(messages, warn(&ref, sample).Message)
		}
	}
	slices.Sort(messages)
	return slices.Compact(messages)
}

func (n *node) addPath(path []string) {
	for _, name := range path {
		if n.members == nil {
			n.members = map[string]*node{}
		}
		if n.members[name] == nil {
			n.members[name] = &node{}
		}
		n = n.members[name]
	}
}
