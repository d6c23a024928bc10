package change

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/windows"
)

// addedRepairWarning returns a warning if an edit adds the setting repair, and otherwise "". before may be nil.
//
// Nothing has marked the windows into which the earlier run has moved late readings. The hub does not repair them
// unasked, because that would also replace the rows of earlier queries.
func addedRepairWarning(before, d *pipelines.Definition) string {
	if before == nil || before.Name == "" || before.Repair != 0 || d.Repair == 0 {
		return ""
	}
	return fmt.Sprintf(`late records from before this change stay left out or in a later window, so a repair of their own window can count them twice; `+
		`to correct those rows, run "gemello pipeline repair %s --from -%s"`, d.Name, duration.Format(d.Repair.Duration()))
}

// absenceOf returns a mark and a warning if a change creates a deleted pipeline again with the setting repair.
// The mark has the windows that the deleted pipeline has left unwritten. The hub does not repair the written
// windows unasked, because their rows may be those of another query.
func (ed *Editor) absenceOf(c *pending) (unwritten []marks.Mark, warnings []string) {
	d, earlier := &c.def, c.earlier
	if d.Repair == 0 || c.how.backfills() || earlier == nil || earlier.read == nil || earlier.rereadsFrom != nil {
		return nil, nil
	}
	now := windows.TickOf(ed.Group.Clocks().Stamp)
	t, _ := ed.catalog.Compile(d) // a definition that does not compile has no queries
	for _, q := range t.Plan {
		from := *earlier.read - d.Late
		if span := earlier.written[q.Into]; !span.IsEmpty() {
			from = span.End()
		}
		unwritten = append(unwritten, marks.Mark{Pipeline: d.Name, From: min(max(from, now-d.Repair), now), To: now})
	}
	return unwritten, []string{fmt.Sprintf(`the pipeline %s was deleted for a while, so its older rows can lack the records that arrived meanwhile; `+
		`to correct those rows, run "gemello pipeline repair %[1]s --from %s"`, d.Name, (*earlier.read - d.Repair).Time().UTC().Format(time.DateOnly))}
}
