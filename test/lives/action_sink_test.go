//go:build lives

package lives

const sinkName = "hook"

// applySink creates the sink that posts a table's rows to the webhook, or gives it another table.
type applySink struct {
	Table string `required:"true" oneof:"hourly daily sites used"`
}

func (applySink) pick(d *dice) []action { return []action{applySink{Table: d.pipeline()}} }

func (a applySink) do(l *life) {
	if _, exists := l.model.Tables[a.Table]; exists {
		l.run(gemello("sink", "apply", sinkName, "--topic", a.Table, "--webhook", "http://"+webhookAddress+"/rows"))
		l.model.Sink = a.Table
	}
}

// deleteSink deletes the sink.
type deleteSink struct{}

func (deleteSink) pick(d *dice) []action {
	return append(append([]action{deleteSink{}}, d.sometimes(2, routine{})...), applySink{}.pick(d)...)
}

func (deleteSink) do(l *life) {
	if l.model.Sink == "" {
		return
	}

	l.endTrouble()
	l.run(gemello("sink", "delete", sinkName))
	l.model.Sink = ""
}
