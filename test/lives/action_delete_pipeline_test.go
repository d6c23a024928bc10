//go:build lives

package lives

import (
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// deletePipeline deletes a pipeline, and keeps its table.
type deletePipeline struct {
	Name string `required:"true" oneof:"hourly daily sites used"`
}

func (deletePipeline) pick(d *dice) []action {
	name := d.pipeline()
	actions := append([]action{deletePipeline{Name: name}}, d.sometimes(2, oneOf[action](d, send{}, upload{}, routine{}))...)
	actions = append(actions, d.sometimes(3, wait{})...)
	if !d.chance(8) {
		actions = append(actions, applyPipeline{Name: name})
	}
	return actions
}

func (a deletePipeline) do(l *life) {
	_, exists := l.model.Pipelines[a.Name]
	_, hasDaily := l.model.Pipelines[model.Daily]
	breaksChain := a.Name == model.Hourly && hasDaily
	if !exists || (l.isFaultless() && breaksChain) {
		return
	}

	l.endTrouble()
	l.run(gemello("pipeline", "delete", a.Name))
	l.model.Delete(a.Name, time.Now())
}
