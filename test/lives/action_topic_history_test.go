//go:build lives

package lives

// topicHistory gives a result topic a history that outlasts its records, or takes that history away.
type topicHistory struct {
	Table string `required:"true" oneof:"hourly daily sites used"`
	Off   bool
}

func (topicHistory) pick(d *dice) []action {
	name := d.pipeline()
	actions := []action{topicHistory{Table: name}}
	if d.chance(2) {
		return actions
	}

	actions = append(actions, d.sometimes(2, oneOf[action](d, upload{}, routine{}, wait{}, flush{}))...)
	return append(actions, topicHistory{Table: name, Off: true})
}

func (a topicHistory) do(l *life) {
	if table, exists := l.model.Tables[a.Table]; !exists || table.HasHistory != a.Off {
		return
	}

	keep := "1000d"
	if a.Off {
		keep = "off"
	}

	l.endTrouble()
	l.run(gemello("topic", "set", a.Table, "--history", keep))
	l.model.SetHistory(a.Table, !a.Off)
}
