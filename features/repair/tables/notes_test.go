package tables

import (
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

func noStamps() *settings.Stamps { return &settings.Stamps{} }

// note returns a note from the hour 10.
func note(cause reasons.Code, ends windows.Span) settings.Note {
	return settings.Note{Stamp: uint64((10 * hour).Time().UnixMicro()), Topic: "hourly", Cause: cause, Ends: ends}
}

func TestANoteConcernsTheWindowsThatTheTableCanHave(t *testing.T) {
	edit, absence := note(reasons.QueryChanged, windows.UpTo(9*hour)), note(reasons.Recreated, span(1, 9))
	absence.Pending = true
	mixed := note(reasons.ReferenceChanged, span(8, 9))
	mixed.Pending = true

	for name, c := range map[string]struct {
		note               settings.Note
		firstRow, switched windows.Tick
		want, pending      []string
	}{
		"an edit":                    {note: edit, firstRow: 3 * hour, switched: windows.Unset, want: []string{"3-9 outdated query-changed"}},
		"the earlier run goes on":    {note: edit, firstRow: 3 * hour, switched: 12 * hour, want: []string{"3-12 outdated query-changed"}},
		"an edit of an empty table":  {note: edit, firstRow: windows.Never, switched: windows.Unset},
		"only repairs wrote rows":    {note: note(reasons.QueryChanged, windows.Span{}), firstRow: 3 * hour, switched: windows.Unset, want: []string{"3-10 outdated query-changed"}},
		"a restore without any rows": {note: note(reasons.Restored, windows.UpTo(11*hour)), firstRow: windows.Never, want: []string{"1-11 incomplete restored"}},
		"new data before any row":    {note: mixed, firstRow: windows.Never, pending: []string{"8-9"}},
		"a pending note":             {note: absence, firstRow: 3 * hour, pending: []string{"3-9"}},
	} {
		t.Run(name, func(t *testing.T) {
			table, sight := New(outputOf("deviceId")), Sight{FirstRow: c.firstRow}
			table.SeeRows(sight, noStamps(), now)

			expect(t, table.Take(c.note, sight, c.switched, now), c.pending...)
			expect(t, table.Entries, c.want...)
			if table.Noted != c.note.Stamp {
				t.Errorf("the table has noted %d", table.Noted)
			}
		})
	}
}

func TestMarkedRowsEnterTheSetUnlessItExplainsThem(t *testing.T) {
	table := newTable()
	table.Add(at("", 1, 1), because(reasons.InputLost), now)
	table.Accept(nil, now)
	table.Add(at("", 2, 2), because(reasons.Restored), now)

	table.SeeRows(Sight{FirstRow: hour, Marked: at("a", 1, 3)}, noStamps(), now)
	expect(t, table.Entries, "1-1 incomplete input-lost accepted", "2-2 incomplete restored", "a 3-3 incomplete marked-rows")
}

func TestDoubtsEndWithTheirTopicUnlessAChainLacksItsRows(t *testing.T) {
	unchanged := []string{"1-2 outdated query-changed"}
	for name, c := range map[string]struct {
		before, id string
		hasReaders bool
		notes      []settings.Note
		want       []string
	}{
		"the same topic":    {before: "1", id: "1", hasReaders: true, want: unchanged},
		"a first topic":     {id: "1", hasReaders: true, want: unchanged},
		"another topic":     {before: "1", id: "2"},
		"a deleted topic":   {before: "1", hasReaders: true, want: []string{"1-100 incomplete topic-replaced"}},
		"a chain's source":  {before: "1", id: "2", hasReaders: true, want: []string{"1-100 incomplete topic-replaced"}},
		"a restore follows": {before: "1", id: "2", notes: []settings.Note{note(reasons.Restored, windows.UpTo(now))}, want: unchanged},
	} {
		t.Run(name, func(t *testing.T) {
			table := newTable()
			table.TopicID = c.before
			table.Add(at("", 1, 2), because(reasons.QueryChanged), now)

			table.SeeTopic(c.id, &settings.Stamps{Notes: c.notes}, c.hasReaders, now)
			expect(t, table.Entries, c.want...)
		})
	}
}

func TestAReaderAddsANoteThatTheTableHasNotTaken(t *testing.T) {
	pending := note(reasons.Recreated, span(5, 6))
	pending.Pending = true

	var all doubts.Set
	for _, n := range []settings.Note{pending, note(reasons.QueryChanged, windows.UpTo(4*hour)), note(reasons.Restored, span(7, 8))} {
		all = append(all, Untaken(n, 2*hour))
	}
	expect(t, all, "3-4 outdated query-changed", "5-6 pending recreated", "7-8 incomplete restored")
}
