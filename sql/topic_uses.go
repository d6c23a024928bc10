package sql

import "github.com/gemello/gemello/sql/syntax"

// TopicUse is a place where a script names a topic that it reads or writes.
type TopicUse struct {
	syntax.Pos
	Name   string // as the script has it
	Topic  string // that the name stands for
	Bound  bool   // Options.Inputs or Options.Outputs binds the name
	Output bool   // the script writes to the topic
}

// TopicUses lists the names after FROM, JOIN and INTO, so that a caller can say where a script names a
// topic that the caller refuses. The names of steps are in the list too. A query without INTO
// names the default output at its SELECT. A script that can't be parsed has no uses.
func TopicUses(text string, o Options) (uses []TopicUse) {
	s, errs := syntax.Parse(text, &syntax.Options{})
	if len(errs) > 0 {
		return nil
	}
	add := func(pos syntax.Pos, name string, names map[string]string, output bool) {
		topic, bound := boundTo(names, name)
		uses = append(uses, TopicUse{pos, name, topic, bound, output})
	}
	var addSources func(queries []*syntax.Select)
	addSources = func(queries []*syntax.Select) {
		for _, q := range queries {
			sources := []*syntax.SourceItem{q.From}
			for _, j := range q.Joins {
				sources = append(sources, j.Item)
			}
			for _, from := range sources {
				if len(from.Sub) > 0 {
					addSources(from.Sub)
				} else {
					add(from.Pos, from.Name, o.Inputs, false)
				}
			}
		}
	}
	for _, st := range s.Statements {
		for i := range st.With {
			addSources(st.With[i].Queries)
		}
		for _, q := range st.Queries {
			if q.Into != nil {
				add(q.Into.Pos, q.Into.Name, o.Outputs, true)
			} else if !q.Union {
				add(q.Pos, defaultOutput, o.Outputs, true)
			}
		}
		addSources(st.Queries)
	}
	return uses
}
