//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// remedy repairs the doubtful windows of a pipeline, and of the chain behind it.
type remedy struct {
	Name  string `required:"true" oneof:"hourly daily sites used"`
	Force bool
}

func (remedy) pick(d *dice) []action { return []action{remedy{Name: d.pipeline(), Force: d.chance(2)}} }

func (a remedy) do(l *life) {
	if _, exists := l.model.Pipelines[a.Name]; !exists {
		return
	}

	c := gemello("pipeline", "repair", a.Name)
	if a.Force {
		l.run(c.with("--force"))
	} else if _, refusal := l.try(c); refusal != nil && !l.needsForce() { // only then may the command fail
		l.check(refusal)
	}
	l.model.Remedy(a.Name, time.Now())
}

func (l *life) needsForce() bool {
	isForce := func(d doubtfulWindows) bool { return d.Remedy == "force" || d.RowState == "pending" }
	return slices.ContainsFunc(l.listPipelines(), func(p pipelineStatus) bool { return slices.ContainsFunc(p.Doubts, isForce) })
}

// accept keeps the doubtful rows of a pipeline as they are.
type accept struct {
	Name string `required:"true" oneof:"hourly daily sites used"`
}

func (accept) pick(d *dice) []action {
	if d.isFaultless() { // such an owner wants every row right
		return nil
	}

	name := d.pipeline()
	actions := []action{accept{Name: name}}
	if d.chance(2) { // a price that changes from today on
		actions = []action{applyPipeline{Name: name, Factor: 2 + d.IntN(8)}, accept{Name: name}}
	}
	return append(actions, d.sometimes(2, upload{})...)
}

func (a accept) do(l *life) {
	if _, exists := l.model.Pipelines[a.Name]; !exists {
		return
	}

	// The model must know the rows that the owner sees.
	l.endTrouble()
	l.confirmReadings()
	elapse(restTime)

	kept := map[string]map[model.Key][]model.Totals{}
	for _, name := range l.pipelineNames() {
		if name == a.Name || l.model.Pipelines[name].Writer() == a.Name {
			kept[name] = l.wrongRowsInDoubt(name)
		}
	}

	l.run(gemello("pipeline", "repair", a.Name, "--accept"))
	l.model.Accept(a.Name, kept, time.Now())
}

// wrongRowsInDoubt returns the rows that differ from the model's, and of which the hub warns. An owner cannot accept
// any other row.
func (l *life) wrongRowsInDoubt(name string) map[model.Key][]model.Totals {
	answer := l.queryTable(name, l.readableSpan(name, time.Now()), "")
	got, want := tableOf(answer.Rows), l.wantedTable(name)

	wrong := map[model.Key][]model.Totals{}
	for _, key := range keysOf(got, want) {
		if !slices.Equal(got[key], want[key]) && len(l.codesAbout(name, key, answer)) > 0 {
			wrong[key] = got[key]
		}
	}
	return wrong
}
