package tables

import (
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// Sight is what the hub has seen of a table's topic.
type Sight struct {
	// FirstRow is the end of the oldest row, or [windows.Never] if there is none.
	FirstRow windows.Tick
	// FirstStart is the start of that row, or 0. The hub looks for it only if the windows may have changed.
	FirstStart windows.Tick
	// Keeps is how long the topic keeps its rows, or 0 if that is not known.
	Keeps windows.Tick
	// Replaced is when the hub noticed that the topic had replaced an earlier one, or 0.
	Replaced windows.Tick
	// Marked has the incomplete rows, if the hub has looked for them.
	Marked doubts.Set
}

// SeeTopic notes the ID of the topic. If the owner has deleted the topic, the doubts end with its rows. The missing
// rows are then a doubt only if other pipelines depend on them. A restore has a note of its own.
func (t *Table) SeeTopic(id string, stamps *settings.Stamps, hasReaders bool, now windows.Tick) {
	isRestore := func(n settings.Note) bool { return n.Cause == reasons.Restored }
	wasReplaced := t.Known && t.TopicID != "" && id != t.TopicID
	t.TopicID = id
	if !wasReplaced || slices.ContainsFunc(stamps.NotesAfter(t.Topic, t.Noted), isRestore) {
		return
	}

	t.Entries, t.fresh = nil, nil
	if hasReaders {
		t.Add(t.Past(windows.UpTo(now)), reasons.Reason{Code: reasons.TopicReplaced}, now)
	} else {
		t.Begin, t.Covered = now, nil
	}
}

// Past returns the windows of a span that are not older than the table.
func (t *Table) Past(ends windows.Span) doubts.Set { return t.windowsAfter(t.Begin, ends) }

// Claimed is like [Table.Past], but also has the older windows in which a repair of a range has found no row. Other
// input or another query can give them one.
func (t *Table) Claimed(ends windows.Span) doubts.Set {
	if len(t.Covered) == 0 {
		return t.Past(ends)
	}
	return t.windowsAfter(min(t.Begin, t.Covered[0].After), ends)
}

func (t *Table) windowsAfter(begin windows.Tick, ends windows.Span) doubts.Set {
	ends.After = max(ends.After, begin)
	if t.Output != nil {
		ends = t.Output.Trim(ends)
	}
	return doubts.Set(nil).With(t.Grid(), doubts.Entry{Ends: ends}).OnGrid(t.Grid())
}

// SeeRows notes where the table begins, and which of its rows are marked.
func (t *Table) SeeRows(s Sight, stamps *settings.Stamps, now windows.Tick) {
	t.Begin = min(t.Begin, stamps.Begin(t.Topic))
	if s.FirstRow != windows.Never {
		t.Begin = min(t.Begin, s.FirstRow-1)
	}

	explained := t.Entries.Where(func(e doubts.Entry) bool { return e.Accepted || !e.AwaitsReread() })
	t.Add(s.Marked.Without(explained).OnGrid(t.Grid()), reasons.Reason{Code: reasons.MarkedRows}, now)

	if s.Keeps > 0 && t.Expirable(now-s.Keeps) {
		t.Expire(now-s.Keeps, s.FirstRow)
	}
}

// BeginWith makes a table that has had no row yet begin with the tables that its pipeline reads. A reader that is
// deleted before its first window closes has lost that window, which began before any row.
func (t *Table) BeginWith(sources []*Table) {
	if t.Begin != windows.Never {
		return
	}

	for _, source := range sources {
		t.Begin = min(t.Begin, source.Begin)
	}
}

// Take moves a note into the set, after [Table.SeeRows]. It returns the windows that are pending instead. switched is
// the time up to which the runs before the newest edit write rows, or Unset.
func (t *Table) Take(n settings.Note, s Sight, switched, now windows.Tick) (pending doubts.Set) {
	t.Noted = max(t.Noted, n.Stamp)
	ends := n.Ends

	switch n.Cause {
	case reasons.Restored:
		// The first records of a topic can be of any age, so the lost rows may be older than any that was seen.
		if t.Output != nil && !t.Output.ReadsDevices() && ends.After == windows.Unset && s.Keeps > 0 {
			t.Begin = min(t.Begin, max(now-s.Keeps, 0))
		}
		if t.Begin == windows.Never {
			t.Begin = 0
		}

	case reasons.ReferenceChanged:
		// A reader of topics has no known beginning before its first row, but its open windows need their repair.
		if n.Pending && t.Begin == windows.Never {
			t.Begin = max(ends.After, 0)
		}

	case reasons.OpenAtUpgrade, reasons.ZoneChanged:
		// The open windows have records, although the table may have no row yet.
		if t.Begin == windows.Never || n.Cause == reasons.OpenAtUpgrade {
			t.Begin = min(t.Begin, max(ends.After, 0))
		}

	case reasons.QueryChanged, reasons.WindowsChanged, reasons.RepairAdded:
		t.Types = nil // the query may read other fields
		if !n.Pending {
			ends = editedEnds(n, s, switched)
		}

		// The replaced query had the present windows, so it has written no row of the window that is still open.
		if n.Cause == reasons.RepairAdded && t.Output != nil && !ends.IsEmpty() {
			ends = t.Output.Trim(ends).Join(n.Ends)
		}

		// The owner may have accepted that rows are missing before the first row. That was for the earlier query.
		accepted := t.Entries.Where(doubts.Entry.IsAccepted).Span()
		if accepted.After > 0 {
			t.Begin = min(t.Begin, accepted.After)
		}
		if ends.IsEmpty() && !n.Pending { // all of its rows may be missing
			ends = accepted
		}
	}

	// Shorter windows that replace the first row end before that row.
	if beginsWithRow := t.Begin == s.FirstRow-1; beginsWithRow && HasOtherEnds(n.Cause) && s.FirstStart != 0 {
		t.Begin = min(t.Begin, s.FirstStart)
	}

	if HasOtherEnds(n.Cause) && !ends.IsEmpty() {
		ends.Until = t.Grid().NextEnd(ends.Last() - 1) // the window that replaces the last of the earlier rows
	}

	where := t.Claimed(ends)
	if n.Cause.LosesRows() { // an empty window has had no row to lose
		where = t.Past(ends)
	}

	if n.Pending {
		t.Reopen(where, now)
		return where
	}

	t.add(where, doubtOf(n), min(n.Time(), now))
	return nil
}

func doubtOf(n settings.Note) doubts.Doubt {
	return doubts.Doubt{State: StateOf(n.Cause), Cause: reasons.Reason{Code: n.Cause}, Obstacle: reasons.Reason{Code: n.Obstacle}}
}

// editedEnds returns the windows that the query before an edit has written, or is still going to write.
func editedEnds(n settings.Note, s Sight, switched windows.Tick) windows.Span {
	if s.FirstRow == windows.Never && switched <= n.Time() { // that query has left no row
		return windows.Span{}
	}

	// The note is from before the switch, and the earlier run has gone on since.
	if n.Ends.IsEmpty() {
		return windows.UpTo(max(switched, n.Time()))
	}
	return windows.UpTo(max(switched, n.Ends.Last()))
}

// TakeReport adds a report of an earlier release on windows that a repair has kept. If the repair has met no rows,
// the report may reach back before the table.
func (t *Table) TakeReport(obstacle reasons.Reason, ends windows.Span, hasRows bool, now windows.Tick) {
	where := doubts.Set{{Ends: ends}}
	if !hasRows {
		where = t.Past(ends)
	}
	where = where.Changed(func(e *doubts.Entry) { e.Device = obstacle.Device })

	doubt := doubts.Doubt{State: doubts.Outdated, Cause: reasons.Reason{Code: reasons.KeptEarlier}, Obstacle: obstacle}
	doubt.Obstacle.Device = ""
	switch {
	case obstacle.Code == reasons.NeedsReread: // the type knows whether it still has stale readings
		doubt.Obstacle = reasons.Reason{}
	case !hasRows:
		doubt.State = doubts.Incomplete
	}
	t.add(where, doubt, now)
}

// Untaken returns the entries that readers must add for a note until the table has taken it. begin is a time before
// all rows, or [windows.Never].
func Untaken(n settings.Note, begin windows.Tick) doubts.Entry {
	e := doubts.Entry{Ends: n.Ends, Doubt: doubtOf(n), Since: n.Time()}
	if n.Pending {
		e.State = doubts.Pending
	}
	if begin != windows.Never {
		e.Ends.After = max(e.Ends.After, begin)
	}
	return e
}
