package change

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// Which rows a change puts in doubt (docs/internals/repair.md).
//
// Only a pipeline with the setting repair promises that its past follows its query. For each of its result topics:
//
//   - Another meaning makes the past outdated. The hub does not repair it unasked, because the owner may want a
//     change from now on.
//   - A pipeline that is created again has missed the readings in between. Those are repaired as far back as the
//     setting repair reaches, like any late readings, and the older windows are outdated.

// notesOf returns the notes for a change. stored is the replaced definition, or the zero value.
func (ed *Editor) notesOf(c *pending, stored *pipelines.Definition, values map[string][]byte) (notes []settings.Note) {
	d := &c.def
	stamps := settings.ParseStamps(values[settings.PipelineStamps+d.Name])
	isEdit := stored.Name != ""
	if d.Repair == 0 || c.earlier == nil || (!isEdit && stamps.Newest == 0) {
		return nil
	}

	before := stamps.Meanings
	if isEdit {
		before = meaningsOf(stored, ed.catalog.Plan(stored))
	}

	plan := ed.catalog.Plan(d)
	meanings := meaningsOf(d, plan)
	for _, topic := range slices.Sorted(maps.Keys(meanings)) {
		otherShape := before[topic].Shape != meanings[topic].Shape
		note := settings.Note{Topic: topic, Ends: pastEnds(c.earlier.written[topic], plan, otherShape)}
		switch {
		case isEdit && stored.Repair == 0: // nothing has marked the late readings, nor noted the edits
			note.Cause = reasons.RepairAdded
		case otherShape:
			note.Cause = reasons.WindowsChanged
		case before[topic] != meanings[topic]:
			note.Cause = reasons.QueryChanged
		}

		if note.Cause != "" {
			notes = append(notes, ed.beforeBackfill(c, note)...)
		}
		if !isEdit {
			notes = append(notes, ed.absenceNotes(c, &stamps, topic)...)
		}
	}
	return notes
}

// pastEnds returns the ends of all windows up to the last one that was written. With another shape, a written
// window is replaced only by the new window around it, so that window counts too.
func pastEnds(written windows.Span, plan []*sql.Query, otherShape bool) windows.Span {
	if written.IsEmpty() {
		return windows.Span{}
	}

	ends := windows.UpTo(written.Last())
	if repairs, err := sql.RepairPlanOf(plan); err == nil && otherShape {
		ends.Until = repairs.Affected(windows.Instant(written.Last())).Last()
	}
	return ends
}

// beforeBackfill divides the note of an edit at the start of a backfill, which writes the later rows again. A repair
// still has to check those, because a backfill withdraws no row, and reads only the log.
func (ed *Editor) beforeBackfill(c *pending, note settings.Note) []settings.Note {
	start := cmp.Or(c.backfill.From, c.backfill.Began)
	if !c.how.backfills() || start == nil || note.Ends.IsEmpty() {
		return []settings.Note{note}
	}

	rewritten := note
	rewritten.Ends = note.Ends.Common(windows.Since(*start))
	rewritten.Pending = true
	note.Ends.Until = min(note.Ends.Until, rewritten.Ends.After)
	return []settings.Note{note, rewritten}
}

// absenceNotes returns the notes about what a pipeline has missed while it was deleted.
func (ed *Editor) absenceNotes(c *pending, stamps *settings.Stamps, topic string) []settings.Note {
	d := &c.def
	now := ed.Group.Clocks().Stamp
	deleted := time.UnixMicro(int64(stamps.Newest))
	present := windows.Instant(windows.TickOf(now))
	last := present.Last()
	if repairs, err := sql.RepairPlanOf(ed.catalog.Plan(d)); err == nil {
		last = repairs.Affected(present).Last()
	}

	// A reread may have removed values meanwhile, and no automatic repair may write those windows.
	oldestRepaired := windows.TickOf(now) - d.Repair
	if written, ok := c.earlier.written[topic]; ok && ed.Settings.ChangedAt(settings.HistoryEdited).After(deleted) {
		oldestRepaired = max(oldestRepaired, written.Last())
	}

	return []settings.Note{
		{Topic: topic, Cause: reasons.Recreated, Ends: windows.UpTo(oldestRepaired)},
		{Topic: topic, Cause: reasons.Recreated, Ends: windows.Span{After: oldestRepaired, Until: last}, Pending: true},
	}
}

// meaningsOf returns how a definition computes the rows of each topic to which it writes windows.
func meaningsOf(d *pipelines.Definition, queries []*sql.Query) map[string]settings.Meaning {
	// With repairs, the rows are those of punctual delivery, so the settings for late readings change no row.
	punctual := *d
	punctual.Late, punctual.OutOfOrder, punctual.Repair = 0, 0, 0
	punctual.OnLate, punctual.OnOutOfOrder = "", ""
	punctual.ShufflePartitions, punctual.Shuffle = 0, 0

	all := map[string]settings.Meaning{}
	for i, q := range queries {
		labeler := sql.NewLabeler(d.Name, queries, i)
		if labeler == nil {
			continue
		}

		m := all[q.Into]
		hash := punctual.Hash(m.Plan + q.Hash() + q.UnionHash() + q.Meaning() + strings.Join(q.NewerRules, "\n"))
		all[q.Into] = settings.Meaning{Plan: hex.EncodeToString(hash[:16]), Shape: 31*m.Shape + labeler.Common().Shape}
	}
	return all
}

// outdatedAdvice names the two commands, if an edit has made written rows outdated.
func outdatedAdvice(pipeline string, notes []settings.Note) []string {
	var topics []string
	for _, n := range notes {
		if n.Cause != reasons.Recreated && !n.Pending && !n.Ends.IsEmpty() {
			topics = append(topics, n.Topic)
		}
	}
	if len(topics) == 0 {
		return nil
	}

	return []string{fmt.Sprintf("the past rows of %s are outdated now; run 'gemello pipeline repair %s' to compute them again, "+
		"or 'gemello pipeline repair %[2]s --accept' to keep them", strings.Join(topics, ", "), pipeline)}
}

// noteRestores notes the windows for which a pipeline that starts in the past lacks input, because a restore has lost it.
func (ed *Editor) noteRestores(stamps *settings.Stamps, d *pipelines.Definition, plan []*sql.Query) {
	compiled, _ := ed.catalog.Compile(d) // a definition that does not compile gets no stamps

	for _, topic := range compiled.SourceTopics() {
		for _, lost := range ed.Log.Gaps(topic, 0) {
			restored := windows.TickOfMillis(lost.Restored)
			if startsLater := stamps.RowsAfter != nil && *stamps.RowsAfter >= restored; !startsLater {
				reach.NoteLostWindows(stamps, plan, d.Late, windows.TickOfMillis(lost.BackedUp), restored)
			}
		}
	}
}
