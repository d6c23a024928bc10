//go:build lives

package lives

import (
	"strings"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// counterRemark excuses a remark about INCREASE in a faultless life. Remarks have no codes yet.
func counterRemark(phrase string) func(*life, *finding) bool {
	return func(_ *life, f *finding) bool {
		return f.Rule == quiet && f.Table == model.Used && strings.Contains(f.Text, phrase)
	}
}

// On a hub whose log has expired while the devices were silent, an edit waits for the end of the window, and blames
// retention.
func waitingEditIsARemark(l *life, f *finding) bool {
	edit, wasEdited := l.model.Last(model.Edited)
	isRecent := wasEdited && time.Since(edit.At) < 2*longestWindow
	return f.Rule == quiet && isRecent && strings.Contains(f.Text, "the change takes over at")
}

// A query of a table that is empty, or whose old rows have expired, warns that the range begins too early.
// Honest has already shown that no row of the range is missing.
func tableWarnsOfItsBeginning(_ *life, f *finding) bool {
	return f.Rule == quiet && f.Table != readingsTable && strings.Contains(f.Text, "says: beginsLater")
}
