//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// renameField renames the field as the manual says: first in the type, then in the pipelines, and then with a reread
// and a repair.
type renameField struct {
	To    string        `required:"true" oneof:"energy kwh"`
	Pause time.Duration // between the type and the pipelines, during which m1 sends a reading
}

func (renameField) pick(d *dice) []action {
	return []action{renameField{To: d.field(), Pause: oneOf(d, 0, d.between(time.Hour, 2*day))}}
}

func (a renameField) do(l *life) {
	if l.model.Type == nil || l.model.Type.Field == a.To || !l.mayEdit() {
		return
	}

	// No reread gives these readings the new name, so the manual advises another query for them.
	keepsOldName := func(r model.Reading) bool { return !r.Raw }
	if l.isFaultless() && slices.ContainsFunc(l.model.Readings, keepsOldName) {
		return
	}

	renamed := *l.model.Type
	renamed.Field = a.To
	l.applyType(renamed)

	if a.Pause > 0 {
		send{Device: "m1"}.do(l)
		l.pass(a.Pause)
	}

	for _, name := range l.pipelineNames() {
		if p := l.model.Pipelines[name]; p.ReadsField() {
			p.Field = a.To
			l.applyPipeline(p)
		}
	}
	reread{}.do(l)

	for _, name := range l.pipelineNames() {
		if l.model.Pipelines[name].ReadsField() {
			remedy{Name: name, Force: true}.do(l)
		}
	}
}
