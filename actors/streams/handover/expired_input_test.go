package handover

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func countsBy(t *testing.T, clauses string) []*sql.Query {
	t.Helper()
	queries, err := pipelines.Compile(&pipelines.Definition{Name: "p", Early: windows.Minute, Query: "SELECT COUNT(*) AS n INTO o FROM s " + clauses}, true)
	if err != nil {
		t.Fatal(err)
	}
	return queries
}

func TestAnEditWaitsUntilNoRowNeedsADeletedRecord(t *testing.T) {
	const month = "Tumbling(month, 1)"
	lost := windows.TickOf(time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC))
	for _, c := range []struct{ old, next, want string }{
		{month, month, "02-01 00:00"}, // although 31 days before the end of February are lost
		{month, month + " HOLD Duration(hour, 6)", "02-01 00:00"},
		{month, month + " HOLD Duration(day, 1)", "03-01 00:00"},
		{month, "Tumbling(hour, 1)", "02-01 00:00"},
		{"Tumbling(hour, 1)", month, "02-01 00:00"},
		{"Hopping(day, 10, 1)", "Hopping(day, 10, 1)", "02-10 00:00"},
		{"SessionWindow(hour, 1, 24)", "SessionWindow(hour, 1, 24)", "02-02 13:00"},
	} {
		old, next := countsBy(t, "GROUP BY deviceId, "+c.old), countsBy(t, "GROUP BY deviceId, "+c.next)
		if at := reach.SwitchAfterLoss(old, next, reach.LastRowTime(old, lost), lost); at.Time().UTC().Format("01-02 15:04") != c.want {
			t.Errorf("from %s to %s: the switch is at %s, want %s", c.old, c.next, at, c.want)
		}
	}
}

func TestRewindPointsCoverOnlyTheSameRecords(t *testing.T) {
	const daily, rolling = "GROUP BY Tumbling(day, 1)", "GROUP BY Hopping(day, 7, 1)"
	for _, c := range []struct {
		old, next      string
		shuffled, want bool
	}{
		{daily, daily + " HAVING COUNT(*) > 1", true, true},
		{"WHERE v > 1 " + daily, daily, false, false},
		{daily, rolling, false, false},
		{rolling, rolling, false, true},
		{rolling, rolling, true, false},
	} {
		if rewindCovers(countsBy(t, c.old), countsBy(t, c.next), c.shuffled) != c.want {
			t.Errorf("wrong result for %+v", c)
		}
	}
}

func TestALongerWindowInheritsTheMarksOfAShorterWindow(t *testing.T) {
	const day = 20000 * windows.Day
	hourly := settings.Run{Partial: map[int]windows.Span{0: {After: day, Until: day + windows.Hour}}}
	daily := countsBy(t, "GROUP BY TumblingWindow(day, 1)")
	for _, at := range []windows.Tick{day, day + 2*windows.Hour} {
		if got := inheritPartial(&hourly, daily, at, at+windows.Minute)[0].Until; got != day+windows.Day {
			t.Errorf("after a switch at %s, the marks end at %s, and not with the day", at, got)
		}
	}
	if got := inheritPartial(&hourly, daily, day+windows.Day, day+windows.Day); got != nil {
		t.Errorf("the next day has the marks %v", got)
	}
}
