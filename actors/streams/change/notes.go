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
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// Which rows a change puts in doubt (docs/internals/repair.md).
//
// Only a pipeline with the setting repair promises that its past follows its query. For each of its result topics:
//
//   - Another meaning makes the past outdated. The hub does not repair it unasked, because the owner may want a
//     change from now on.
//   - A new version of a file that the topic's query joins is such a change too. The open windows have joined both
//     versions, which is right under neither, so the hub repairs those once they have closed.
//   - A pipeline that is created again has missed the readings in between. Those are repaired as far back as the
//     setting repair reaches, like any late readings, and the older windows are outdated.

// notesOf returns the notes for a change. stored is the replaced definition, or the zero value.
func (ed *Editor) notesOf(c *pending, stored *pipelines.Definition, tx *transaction) (notes []settings.Note) {
	d := &c.def
	stamps := settings.ParseStamps(tx.values[settings.PipelineStamps+d.Name])
	isEdit := stored.Name != ""
	if d.Repair == 0 || c.earlier == nil || (!isEdit && stamps.Newest == 0) {
		return nil
	}

	before := stamps.Meanings
	if isEdit {
		before = ed.meaningsOf(stored, nil)
	}

	plan := ed.catalog.Plan(d)
	meanings := ed.meaningsOf(d, tx.digests)
	for _, topic := range slices.Sorted(maps.Keys(meanings)) {
		otherShape := before[topic].Shape != meanings[topic].Shape
		otherData := before[topic].References != meanings[topic].References
		note := settings.Note{Topic: topic, Ends: pastEnds(c.earlier.written[topic], plan, otherShape)}
		switch {
		case otherShape:
			note.Cause = reasons.WindowsChanged
		case isEdit && stored.Repair == 0: // nothing has marked the late readings, nor noted the edits
			note.Cause = reasons.RepairAdded
			note.Ends = withoutOpenWindow(note.Ends, plan, topic, stamps.Written[topic])
		case before[topic].Plan != meanings[topic].Plan:
			note.Cause = reasons.QueryChanged
		case otherData:
			note.Cause = reasons.ReferenceChanged
			note.Ends = ed.joinedEnds(c, topic)
		}

		// An edit learns only later up to which window the earlier query writes, so its note counts without windows too.
		hasNoRows := note.Cause == reasons.ReferenceChanged && note.Ends.IsEmpty()
		if note.Cause != "" && !hasNoRows {
			notes = append(notes, ed.beforeBackfill(c, note)...)
		}

		// Without repair, nothing has noted the earlier versions either. A backfill computes the open windows anew.
		hadOtherVersion := otherData || stored.Repair == 0
		mixesVersions := meanings[topic].References != "" && hadOtherVersion && !c.how.backfills()
		switch {
		case !isEdit:
			notes = append(notes, ed.absenceNotes(c, &stamps, topic)...)
		case mixesVersions:
			notes = append(notes, ed.mixedNote(c, topic))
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

// withoutOpenWindow ends a span at the last window that the queries have written to a topic. ofEarlierRuns has the ends
// from before the previous edit, which may be those of other windows.
func withoutOpenWindow(ends windows.Span, plan []*sql.Query, topic string, ofEarlierRuns windows.Span) windows.Span {
	repairs, err := sql.RepairPlanOf(plan)
	if err != nil || ends.IsEmpty() {
		return ends
	}

	last := ofEarlierRuns.Last()
	for _, q := range repairs.Outputs {
		if grid := q.Grid(); q.Into == topic {
			last = max(last, grid.PreviousEnd(grid.EndFrom(ends.End())))
		}
	}
	return ends.Common(windows.UpTo(last))
}

// joinedEnds returns the ends of the windows whose rows were written with the earlier reference data. The span is
// empty if the topic has no rows.
func (ed *Editor) joinedEnds(c *pending, topic string) windows.Span {
	written, hasRows := c.earlier.written[topic]
	switch {
	case !hasRows:
		return windows.Span{}

	case written.IsEmpty():
		// Only repairs have written rows, and those can be of any time.
		return windows.UpTo(windows.TickOf(ed.Group.Clocks().Stamp))
	}
	return windows.UpTo(written.Last())
}

// mixedNote asks for a repair of the windows after those of joinedEnds that may have joined the earlier reference data.
func (ed *Editor) mixedNote(c *pending, topic string) settings.Note {
	now := windows.TickOf(ed.Group.Clocks().Stamp)

	// The partitions switch to the new version a moment after the transaction, and a clock may be ahead.
	last := *laterOf(&now, c.earlier.read) + windows.Ticks(streams.SwitchTimeout)
	if repairs, err := sql.RepairPlanOf(ed.catalog.Plan(&c.def)); err == nil {
		last = repairs.Affected(windows.Between(now, last)).Last()
	}

	// A topic may have no rows because the earlier data matched nothing. Then no row needs the owner's consent.
	ends := windows.Span{After: now - c.def.Repair, Until: last}
	if joined := ed.joinedEnds(c, topic); !joined.IsEmpty() {
		ends.After = joined.Last()
	}
	return settings.Note{Topic: topic, Cause: reasons.ReferenceChanged, Ends: ends, Pending: true}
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

// meaningsOf returns how a definition computes the rows of each topic to which it writes windows. digests are those
// of the reference data that is about to be stored, by key.
func (ed *Editor) meaningsOf(d *pipelines.Definition, digests map[string]string) map[string]settings.Meaning {
	queries := ed.catalog.Plan(d)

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
		hash := punctual.Hash(m.Plan + q.Hash() + q.UnionHash() + q.Meaning())
		m.Plan = hex.EncodeToString(hash[:16])
		m.Shape = 31*m.Shape + labeler.Common().Shape

		for _, name := range sql.JoinedReferences(q.Parts()) {
			m.References = pipeline.DigestOf(m.References + ed.digestOf(pipeline.ReferenceKey(d.Name, name), digests))
		}
		all[q.Into] = m
	}
	return all
}

// digestOf returns the digest of a reference's data: the one in digests, or else the stored one, or "".
func (ed *Editor) digestOf(key string, digests map[string]string) string {
	if digest, isNew := digests[key]; isNew {
		return digest
	}
	if v := ed.Tables.Newest(key); v != nil {
		return v.Digest
	}
	return ""
}

// noteEntries returns the setting that adds notes to the stamps of a pipeline whose runs stay as they are.
func (ed *Editor) noteEntries(name string, values map[string][]byte, notes []settings.Note) ([]settings.Entry, error) {
	if len(notes) == 0 {
		return nil, nil
	}

	stamps := settings.ParseStamps(values[settings.PipelineStamps+name])
	stamps.Advance(ed.Group.Clocks().Stamp)
	for _, n := range notes {
		stamps.AddNote(n)
	}

	e, err := stamps.Entry(name)
	return []settings.Entry{e}, err
}

// outdatedAdvice names the two commands, if an edit has made written rows outdated.
func outdatedAdvice(name string, notes []settings.Note) []string {
	var topics []string
	for _, n := range notes {
		if n.Cause != reasons.Recreated && !n.Pending && !n.Ends.IsEmpty() {
			topics = append(topics, n.Topic)
		}
	}
	if len(topics) == 0 {
		return nil
	}

	repair := shellword.Gemello("pipeline", "repair").Operands(name)
	return []string{fmt.Sprintf("the past rows of %s are outdated now; run '%s' to compute them again, "+
		"or '%s' to keep them", strings.Join(topics, ", "), repair, repair.With("--accept"))}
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
