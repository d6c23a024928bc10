//go:build lives

package lives

import (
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
	l.run(gemello("type", "reread", typeName))
	l.model.Reread(time.Now())
}
