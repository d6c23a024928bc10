package doubts

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

const now = 100 * hour

// tableWith returns the table "bills", which has a row for each device and hour.
func tableWith(entries ...Entry) *Table {
	layout := Layout{DeviceKeys: []int{0}, DeviceColumn: "meter"}
	w := Writer{Layout: layout, Pipeline: "p", Label: rowid.Hash("p"), Entries: Set(nil).With(hourly{}, entries...)}
	return &Table{Topic: "bills", Writers: []Writer{w}, Now: now}
}

func since(e Entry, t windows.Tick) Entry {
	e.Since = t
	return e
}

func blocked(d Doubt, obstacle reasons.Reason) Doubt {
	d.Obstacle = obstacle
	return d
}

func TestARowHasTheWorstStateOfItsEntries(t *testing.T) {
	table := tableWith(entry("a", 1, 3, pending), entry("a", 2, 3, incomplete), entry("", 3, 4, outdated), entry("a", 6, 7, accepted), entry("a", 7, 7, outdated))
	for _, c := range []struct {
		writer, device string
		end            windows.Tick
		marked         bool
		want           State
		explained      bool
	}{
		{writer: "p", device: "a", end: 1, want: Pending},
		{writer: "p", device: "a", end: 1, marked: true, want: Incomplete},
		{writer: "p", device: "a", end: 2, want: Incomplete, explained: true},
		{writer: "p", device: "a", end: 3, want: Outdated, explained: true},
		{writer: "p", device: "b", end: 2, want: Final},
		{writer: "p", device: "b", end: 4, want: Outdated, explained: true},
		{writer: "p", device: "a", end: 5, want: Final},
		{writer: "p", device: "a", end: 5, marked: true, want: Incomplete},
		{writer: "p", device: "a", end: 6, marked: true, want: Final, explained: true},
		{writer: "p", device: "a", end: 7, want: Outdated, explained: true},
		{writer: "other", device: "a", end: 3, want: Final},
	} {
		group := windows.AppendTuple(nil, windows.StringOf(c.device))
		label := &rowid.Label{Writer: rowid.Hash(c.writer), End: c.end * hour, Group: group, Incomplete: c.marked}
		if got, explained := table.StateOf(label), table.Explains(label); got != c.want || explained != c.explained {
			t.Errorf("%+v: got %s, %t", c, got, explained)
		}
	}
}

func TestOnlyDoubtsThatAReaderCanMeetAreReported(t *testing.T) {
	all := Selection{Ends: windows.AllTime()}
	where := func(column string, values ...string) Selection {
		return Selection{Ends: all.Ends, Values: func(asked string) ([]string, bool) { return values, asked == column }}
	}

	for name, c := range map[string]struct {
		entry     Entry
		selection Selection
		want      bool
	}{
		"an outdated window":        {entry: since(entry("a", 1, 2, outdated), now), selection: all, want: true},
		"an overlapping range":      {entry: entry("a", 1, 2, outdated), selection: Selection{Ends: windows.Since(2 * hour)}, want: true},
		"a later range":             {entry: entry("a", 1, 2, outdated), selection: Selection{Ends: windows.Since(2*hour + 1)}},
		"an accepted window":        {entry: entry("a", 1, 2, accepted), selection: all},
		"an open window":            {entry: entry("a", 101, 102, incomplete), selection: all},
		"pending for a minute":      {entry: since(entry("a", 1, 2, pending), now-QuietFor), selection: all, want: true},
		"pending for less":          {entry: since(entry("a", 1, 2, pending), now-QuietFor+1), selection: all},
		"pending, but just closed":  {entry: entry("a", 100, 100, pending), selection: all},
		"WHERE on the device":       {entry: entry("b", 1, 2, outdated), selection: where("meter", "a", "b"), want: true},
		"WHERE on another device":   {entry: entry("c", 1, 2, outdated), selection: where("meter", "a", "b")},
		"WHERE on another column":   {entry: entry("c", 1, 2, outdated), selection: where("site", "a"), want: true},
		"WHERE, and a doubt of all": {entry: entry("", 1, 2, outdated), selection: where("meter", "a"), want: true},
	} {
		table := tableWith(c.entry)
		if w, warns := table.Warning(table.Reported(c.selection)); warns != c.want {
			t.Errorf("%s: the warning is %q", name, w.Message)
		}
	}
}

func TestAWarningNamesTheWindowsTheReasonAndTheCure(t *testing.T) {
	reread := Doubt{State: Outdated, Cause: reasons.Reason{Code: reasons.NeedsReread, Subject: "probe"}, Pipeline: "p"}
	inherited := outdated
	inherited.Pipeline = "first"

	for _, c := range []struct {
		entries Set
		code    string
		texts   []string // in their order
	}{
		{
			entries: Set{entry("m1", 1, 2, outdated), entry("m2", 5, 5, outdated)}, code: OutdatedRows,
			texts: []string{"bills for m1, m2 are outdated", "1970-01-01T01:00:00Z to 1970-01-01T05:00:00Z", "the query has changed", "'gemello pipeline repair p'", "--accept"},
		},
		{entries: Set{entry("", 1, 1, pending)}, code: PendingRows, texts: []string{"bills await a repair", "ends at 1970-01-01T01:00:00Z"}},
		{entries: Set{entry("", 1, 1, inherited)}, code: OutdatedRows, texts: []string{"in the pipeline first", "'gemello pipeline repair first'"}},
		{
			entries: Set{entry("m1", 1, 1, blocked(outdated, reasons.Reason{Code: reasons.EmptiesValue, Subject: "kwh"}))}, code: OutdatedRows,
			texts: []string{"empty the column kwh", "--force", "--accept"},
		},
		{
			entries: Set{entry("", 1, 1, blocked(incomplete, reasons.Reason{Code: reasons.LostToExpiry}))}, code: IncompleteRows,
			texts: []string{"incomplete or missing", "records have expired", "'gemello pipeline repair p --accept'"},
		},
		{
			entries: Set{entry("", 1, 1, pending), entry("", 2, 2, incomplete), entry("", 3, 3, outdated), entry("m1", 4, 4, reread)}, code: IncompleteRows,
			texts: []string{"'gemello type reread probe'", "the query has changed", "2 other reasons"},
		},
	} {
		table := tableWith(c.entries...)
		reported := table.Reported(Selection{Ends: windows.AllTime()})
		w, _ := table.Warning(reported)
		rest, hasAll := w.Message, true
		for _, text := range c.texts {
			_, after, found := strings.Cut(rest, text)
			rest, hasAll = after, hasAll && found
		}
		if w.Code != c.code || !hasAll {
			t.Errorf("got %+v, want %s with %q", w, c.code, c.texts)
		}

		table.Concealed = true
		w, _ = table.Warning(reported)
		reveals := func(name string) bool { return strings.Contains(w.Message, name) }
		if w.Code != c.code || !reveals("1970-01-01T") || !reveals("because") || slices.ContainsFunc([]string{"gemello", "m1", "first", "probe", "kwh"}, reveals) {
			t.Errorf("a user who may not see the pipeline gets %+v", w)
		}
	}
}

func TestAReaderGetsOneWarningAboutDoubtfulRows(t *testing.T) {
	table := tableWith(entry("", 1, 1, outdated))
	reported := table.Reported(Selection{Ends: windows.AllTime()})
	other, marked := warning.Coded{Code: "other"}, warning.Coded{Code: IncompleteRows, Message: "two rows are marked"}

	if got := table.AddWarning([]warning.Coded{other}, reported); len(got) != 2 || got[0] != other || got[1].Code != OutdatedRows {
		t.Errorf("the warnings are %+v", got)
	}
	got := table.AddWarning([]warning.Coded{marked}, reported)
	if len(got) != 1 || !strings.Contains(got[0].Message, "outdated") || !strings.Contains(got[0].Message, marked.Message) {
		t.Errorf("with marked rows, the warnings are %+v", got)
	}

	for _, concealed := range []bool{false, true} {
		table.Concealed = concealed
		got := table.AddWarning([]warning.Coded{marked}, nil)
		if len(got) != 1 || !strings.HasPrefix(got[0].Message, marked.Message) || strings.Contains(got[0].Message, "gemello") == concealed {
			t.Errorf("with an empty set, concealed %t, the warnings are %+v", concealed, got)
		}
	}
}
