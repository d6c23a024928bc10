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
	isEdit := before != nil && before.Name != ""
	addsRepair := isEdit && before.Repair == 0 && d.Repair != 0
	if !addsRepair {
		return ""
	}

	return fmt.Sprintf(`late records from before this change stay left out or in a later window, so a repair of their own window can count them twice; `+
		`to correct those rows, run "gemello pipeline repair %s --from -%s"`, d.Name, duration.Format(d.Repair.Duration()))
}

// logAddedRepairs logs the addedRepairWarning of each definition that is about to be stored.
func (ed *Editor) logAddedRepairs(defs []pipelines.Definition) {
	for _, d := range defs {
		if warning := addedRepairWarning(new(ed.catalog.Stored(d.Name)), &d); warning != "" {
			ed.Group.Logger.Warn("a pipeline may not do what you intended", "pipeline", d.Name, "warning", warning)
		}
	}
}

// absenceOf returns a mark and a warning if a change creates a deleted pipeline again with the setting repair.
// The mark has the windows that the deleted pipeline has left unwritten. The hub does not repair the written
// windows unasked, because their rows may be those of another query.
func (ed *Editor) absenceOf(c *pending) (unwritten []marks.Mark, warnings []string) {
	d := &c.def
	earlier := c.earlier
	switch {
	case d.Repair == 0:
		// The user has not asked for repairs.
		return nil, nil
	case earlier == nil || earlier.read == nil:
		// No pipeline of this name is known to have read anything.
		return nil, nil
	case c.how.backfills() || earlier.rereadsFrom != nil:
		// The new run reads the past itself.
		return nil, nil
	}

	now := windows.TickOf(ed.Group.Clocks().Stamp)
	for _, q := range ed.catalog.Plan(d) {
		from := *earlier.read - d.Late
		if span := earlier.written[q.Into]; !span.IsEmpty() {
			from = span.End()
		}

		// The setting repair limits how far back a mark may reach.
		from = min(max(from, now-d.Repair), now)
		unwritten = append(unwritten, marks.Mark{Pipeline: d.Name, Events: windows.Between(from, now)})
	}

	return unwritten, []string{fmt.Sprintf(`the pipeline %s was deleted for a while, so its older rows can lack the records that arrived meanwhile; `+
		`to correct those rows, run "gemello pipeline repair %[1]s --from %s"`, d.Name, (*earlier.read - d.Repair).Time().UTC().Format(time.DateOnly))}
}
