package sql

// TopicUse is a place where a script names a topic that it reads or writes.
type TopicUse struct {
	Pos
	Name   string // as the script has it
	Topic  string // that the name stands for
	Bound  bool   // Options.Inputs or Options.Outputs binds the name
	Output bool   // the script writes to the topic
}

// TopicUses lists the names after FROM, JOIN and INTO, so that a caller can say where a script names a
// topic that the caller refuses. The names of steps are in the list too. A query without INTO
// names the default output at its SELECT. A script that can't be parsed has no uses.
func TopicUses(text string, o Options) (uses []TopicUse) {
	s, errs := parse(text, &parseOptions{})
	if len(errs) > 0 {
		return nil
	}
	add := func(pos Pos, name string, names map[string]string, output bool) {
		topic, bound := boundTo(names, name)
		uses = append(uses, TopicUse{pos, name, topic, bound, output})
	}
	var addSources func(queries []*selectStmt)
	addSources = func(queries []*selectStmt) {
		for _, q := range queries {
			sources := []*sourceItem{q.from}
			for _, j := range q.joins {
				sources = append(sources, j.item)
			}
			for _, from := range sources {
				if len(from.sub) > 0 {
					addSources(from.sub)
				} else {
					add(from.pos, from.name, o.Inputs, false)
				}
			}
		}
	}
	for _, st := range s.statements {
		for i := range st.with {
			addSources(st.with[i].queries)
		}
		for _, q := range st.queries {
			if q.into != nil {
				add(q.into.pos, q.into.name, o.Outputs, true)
			} else if !q.union {
				add(q.pos, defaultOutput, o.Outputs, true)
			}
		}
		addSources(st.queries)
	}
	return uses
}
