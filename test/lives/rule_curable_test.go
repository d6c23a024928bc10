//go:build lives

package lives

import (
	"fmt"
	"slices"
	"time"
)

// checkCurable compares the doubts from before and after the advised commands. The check of Honest has
// already seen the rows that are still wrong and have lost their warning.
func (l *life) checkCurable(before, after []doubt) {
	for _, d := range after {
		wasAdvised := slices.ContainsFunc(before, func(b doubt) bool { return b.Table == d.Table && len(common(b.codes, d.codes)) > 0 })
		hasInput := d.reading != nil || d.row.HasInput(time.Now())
		if !wasAdvised || !hasInput {
			continue
		}

		d.Rule = curable
		d.Text = fmt.Sprintf("after the advised commands, %s; its query still warns with %v", d.Text, d.codes)
		l.find(d.finding)
	}
}
