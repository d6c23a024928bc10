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
		{old: month, next: month, want: "02-01 00:00"}, // although 31 days before the end of February are lost
		{old: month, next: month + " HOLD Duration(hour, 6)", want: "02-01 00:00"},
		{old: month, next: month + " HOLD Duration(day, 1)", want: "03-01 00:00"},
		{old: month, next: "Tumbling(hour, 1)", want: "02-01 00:00"},
		{old: "Tumbling(hour, 1)", next: month, want: "02-01 00:00"},
		{old: "Hopping(day, 10, 1)", next: "Hopping(day, 10, 1)", want: "02-10 00:00"},
		{old: "SessionWindow(hour, 1, 24)", next: "SessionWindow(hour, 1, 24)", want: "02-02 13:00"},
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
		{old: daily, next: daily + " HAVING COUNT(*) > 1", shuffled: true, want: true},
		{old: "WHERE v > 1 " + daily, next: daily, shuffled: false, want: false},
		{old: daily, next: rolling, shuffled: false, want: false},
		{old: rolling, next: rolling, shuffled: false, want: true},
		{old: rolling, next: rolling, shuffled: true, want: false},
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
