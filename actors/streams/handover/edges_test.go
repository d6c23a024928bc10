package handover

import (
	"testing"

	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func TestEditsAndBackfillsOnTheEdgeOfAWindow(t *testing.T) {
	const midnight, minute = 20_000 * windows.Day, windows.Minute
	for bounds, wantWritten := range map[string]windows.Tick{"": midnight - 1, " WINDOW BOUNDS START": midnight} {
		plan := func(window string) []*sql.Query {
			queries, err := sql.Compile("SELECT COUNT(*) FROM devices GROUP BY deviceId, "+window+bounds, sql.Options{})
			if err != nil {
				t.Fatal(err)
			}
			return queries
		}

		old, next := plan("Tumbling(minute, 2)"), plan("Tumbling(minute, 5, 'Europe/Rome') HOLD Duration(hour, 1)")
		if got := reach.CommonEdge(old, next, midnight+2*minute, midnight+3*minute); got != midnight+10*minute {
			t.Errorf("%q: the switch time is %s", bounds, got)
		}
		if got := reach.OldestNeeded(old, midnight-1); got != midnight-2*minute {
			t.Errorf("%q: the row of midnight is computed from %s on", bounds, got)
		}

		held := map[string][]heldRun{"s": {{written: midnight - 1}}}
		includeRowsAtWatermark(held, next)
		if held["s"][0].written != wantWritten {
			t.Errorf("%q: with the watermark at midnight, the rows up to %s count as written", bounds, held["s"][0].written)
		}
	}
}
