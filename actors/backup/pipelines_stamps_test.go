package backup

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestARestoreRaisesTheStampsAlthoughTheClockIsBehind(t *testing.T) {
	const backedUp = `{"version":1,"newest":9000000,"runs":[{"number":7,"queries":[{"version":9000000}]}]}`
	const want = `{"version":1,"newest":9100000,"runs":[{"queries":[{"version":9100000,"missed":50000000}]}],` +
		`"notes":[{"stamp":9100000,"topic":"output","ends":{"after":-9223372036854775808,"until":864000000000},"cause":"restored"}]}`
	d := pipeline.Default()
	d.Name = "p"
	d.Query = "SELECT COUNT(*) AS n FROM devices GROUP BY TumblingWindow(day, 1)"

	entries, err := restoredStamps(&d, []byte(backedUp), nil, func(string) bool { return false }, nil, time.Unix(5, 0))
	if err != nil || len(entries) != 1 {
		t.Fatal(entries, err)
	}
	if e := entries[0]; settings.OfTheLog(e.Key) || string(e.Value) != want {
		t.Errorf("the setting %s is %s, want %s", e.Key, e.Value, want)
	}
}

func TestARestoreNotesTheWindowsThatATopicLacks(t *testing.T) {
	d := pipeline.Default()
	d.Name = "p"
	d.Query = "SELECT COUNT(*) AS n FROM readings GROUP BY TumblingWindow(day, 1)"
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		t.Fatal(err)
	}

	const day, now = windows.Day, 9*windows.Day + windows.Hour
	for _, c := range []struct {
		lostState, hasRows bool
		want               windows.Span
	}{
		{want: windows.UpTo(now)},
		{lostState: true, want: windows.UpTo(10 * day)},
		{lostState: true, hasRows: true, want: windows.Span{After: 7 * day, Until: 10 * day}},
		{hasRows: true},
	} {
		if got := lostEnds(queries[0], 7*day, c.lostState, c.hasRows, now.Time()); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
