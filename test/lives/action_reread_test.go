//go:build lives

package lives

import (
	"slices"
	"time"
)

// reread lets the present type read the stored messages again.
type reread struct{}

func (reread) pick(*dice) []action { return []action{reread{}} }

func (reread) do(l *life) {
	if l.model.Type == nil {
		return
	}

	l.confirmReadings()
	_, refusal := l.try(gemello("type", "reread", typeName))
	if refusal == nil {
		l.model.Reread(time.Now())
	} else if len(l.readersOfOldField()) == 0 { // only then may the hub refuse
		l.check(refusal)
	}
}

// readersOfOldField returns the pipelines that read a field which the type does not have.
func (l *life) readersOfOldField() []string {
	return slices.DeleteFunc(l.pipelineNames(), func(name string) bool {
		p := l.model.Pipelines[name]
		return !p.ReadsField() || p.Field == l.model.Type.Field
	})
}
