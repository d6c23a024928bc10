//go:build lives

package lives

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// checkCurable checks the doubts that are left after all advised commands. The check of Honest has
// already seen the rows that are still wrong and have lost their warning.
func (l *life) checkCurable(left []doubt) {
	for _, d := range left {
		if hasInput := d.reading != nil || d.row.HasInput(time.Now()); !hasInput {
			continue
		}

		if d.row != nil && l.isHeldByOldRow(d.row) {
			continue
		}

		// The row is right, but only the owner can say so.
		if d.row != nil && d.isRight() && (d.row.MayLackLateReadings() || d.row.ReadsUncomputedWindows()) {
			continue
		}

		// The hub has the remedy's order, and waits for a window to close. The life's last rest judges the row again.
		if d.row != nil && slices.Equal(d.codes, []string{"pendingRows"}) && l.hasRowsOfOldWindows(d.Table) {
			continue
		}

		d.Rule = curable
		d.Text = fmt.Sprintf("after the advised commands, %s; its query still warns with %v", d.Text, d.codes)
		l.find(d.finding)
	}
}

// isHeldByOldRow reports whether the row's table has a row that holds it: see [model.Past.IsHeldBy].
func (l *life) isHeldByOldRow(row *model.Past) bool {
	rows := l.queryTable(row.Pipeline.Name, l.allEnds(), onlyStored).Rows
	return slices.ContainsFunc(rows, func(old resultRow) bool { return row.IsHeldBy(old.key(), time.Now()) })
}

// acceptTheRest accepts the rows that no command could compute, and checks that this ends all of their warnings.
func (l *life) acceptTheRest(left []doubt) {
	isOfRow := func(d doubt) bool { return d.row != nil }
	if !slices.ContainsFunc(left, isOfRow) {
		return
	}

	accepted := time.Now() // an accept leaves out the windows that have not ended
	for _, name := range l.pipelineNames() {
		accept{Name: name}.do(l)
	}

	for _, d := range l.restAndCheck() {
		if isOfRow(d) && d.row.Window.To.Before(accepted) {
			d.Rule, d.row = curable, nil // no known fault excuses this
			d.Text = fmt.Sprintf("after --accept, %s; its query still warns with %v", d.Text, d.codes)
			l.find(d.finding)
		}
	}
}
