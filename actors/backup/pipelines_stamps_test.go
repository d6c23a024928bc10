package backup

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestARestoreRaisesTheStampsAlthoughTheClockIsBehind(t *testing.T) {
	const backedUp = `{"version":1,"newest":9000000,"runs":[{"number":7,"queries":[{"version":9000000}]}]}`
	const want = `{"version":1,"newest":9100000,"runs":[{"queries":[{"version":9100000,"missed":50000000}]}]}`
	d := pipeline.Default()
	d.Name = "p"
	d.Query = "SELECT COUNT(*) AS n FROM devices GROUP BY TumblingWindow(day, 1)"

	entries, err := restoredStamps(&d, []byte(backedUp), nil, time.Unix(5, 0))
	if err != nil || len(entries) != 1 {
		t.Fatal(entries, err)
	}
	if e := entries[0]; settings.OfTheLog(e.Key) || string(e.Value) != want {
		t.Errorf("the setting %s is %s, want %s", e.Key, e.Value, want)
	}
}
