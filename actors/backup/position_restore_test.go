package backup

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// The text is spelled out because existing backups contain it.
const storedDeletedInput = "whatever depends on the records that retention has deleted from topic t"

func TestTheLossOfDeletedInputKeepsItsFormat(t *testing.T) {
	var at position
	at.loseDeletedInput("t")
	if !slices.Equal(at.Lost, []string{storedDeletedInput}) {
		t.Errorf("the loss is stored as %q", at.Lost)
	}
}

func TestARestoreMarksTheRowsThatLackInput(t *testing.T) {
	for _, c := range []struct {
		name        string
		lost        []string // in the backup
		oldest      int64    // offset of topic t at the restore
		gone        []string
		wantMarks   bool
		wantAllRows bool
	}{
		{name: "all input remains", oldest: 3},
		{name: "another loss", lost: []string{"later revisions"}},
		{name: "deleted before the backup", lost: []string{storedDeletedInput}, wantMarks: true},
		{name: "deleted from another topic", lost: []string{storedDeletedInput + "2"}},
		{name: "deleted after the backup", oldest: 4, wantMarks: true},
		{name: "one source is gone", gone: []string{"u"}, wantMarks: true},
		{name: "all sources are gone", gone: []string{"t", "u"}, wantMarks: true, wantAllRows: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			open := windows.Span{After: 10, Until: 20}
			at := position{
				Queries: []queryState{{Sources: []string{"t", "u"}, State: []string{"its open windows"}, Open: &open}},
				Lost:    c.lost,
			}
			run := &at.Course.Current
			run.Written = []windows.Tick{10}
			run.Starts = map[string][]settings.RunStart{"t": {{Offset: 3, End: 7}}, "u": {{End: 1}}}

			at.skipDeletedRecords("t", map[int32]eventlog.Range{0: {Start: c.oldest}})
			for _, topic := range c.gone {
				at.dropStarts(topic)
			}
			at.noteMissingInput()

			if marks := run.Partial[0] == open; marks != c.wantMarks {
				t.Errorf("the partial rows are %v, want marks: %t", run.Partial, c.wantMarks)
			}
			if allRows := run.Written[0] == windows.Unset; allRows != c.wantAllRows {
				t.Errorf("the rows up to %v are left out, want all rows: %t", run.Written[0], c.wantAllRows)
			}
		})
	}
}
