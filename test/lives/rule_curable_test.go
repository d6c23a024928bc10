//go:build lives

package lives

import (
	"fmt"
	"time"
)

// checkCurable checks the doubts that are left after all advised commands. The check of Honest has
// already seen the rows that are still wrong and have lost their warning.
func (l *life) checkCurable(left []doubt) {
	for _, d := range left {
		if hasInput := d.reading != nil || d.row.HasInput(time.Now()); !hasInput {
			continue
		}

		d.Rule = curable
		d.Text = fmt.Sprintf("after the advised commands, %s; its query still warns with %v", d.Text, d.codes)
		l.find(d.finding)
	}
}
