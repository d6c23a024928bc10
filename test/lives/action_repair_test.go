//go:build lives

package lives

import (
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// longestWindow is a multiple of all windows, so a range that begins at one of its edges splits no window.
const longestWindow = 3 * day

// repair asks the hub to compute a pipeline's past again.
type repair struct {
	Name  string        `required:"true" oneof:"hourly daily sites used"`
	Back  time.Duration // at least how far; by default, the whole life
	Times int           // an impatient owner repeats the command
	Twins string        `oneof:"present"` // the present sites were also right in that past
}

func (repair) pick(d *dice) []action {
	return []action{repair{Name: d.pipeline(), Back: d.repairRange(), Times: oneOf(d, 0, 0, 0, 2, 12)}}
}

func (d *dice) repairRange() time.Duration { return oneOf(d, 0, 0, 0, day, 6*day) }

func (a repair) do(l *life) {
	p, exists := l.model.Pipelines[a.Name]
	if !exists || !l.mayEdit() {
		return
	}

	windows := model.Span{From: l.born.Truncate(longestWindow), To: time.Now()}
	if a.Back > 0 && a.Back < time.Since(l.born) {
		windows.From = time.Now().Add(-a.Back).Truncate(longestWindow)
	}
	c := gemello("pipeline", "repair", a.Name, "--from", timeFlag(windows.From))

	// The model has no rule for the windows that are still open.
	hasPresentTwins := a.Twins != "" && a.Name == model.Sites
	if hasPresentTwins {
		windows.To = time.Now().Add(-time.Minute).Truncate(p.Window)
		if !windows.To.After(windows.From) {
			return
		}
		c = c.with("--to", timeFlag(windows.To), "--present-twins")
	}

	for range max(a.Times, 1) {
		l.run(c)
		l.model.Repair(a.Name, windows, hasPresentTwins, time.Now())
	}
}
