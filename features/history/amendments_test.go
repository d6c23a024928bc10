package history

import (
	"testing"

	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

func TestOnlyAnOldCorrectionOutdatesTheRowsOfAQueryWithItsOwnEventTime(t *testing.T) {
	d := pipeline.Default()
	d.Name, d.Repair = "bills", 10*windows.Day
	d.Query = "SELECT deviceId, SUM(kwh) AS kwh INTO bills FROM devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(day, 1)"
	compiled, err := recompute.Compile(d, recompute.CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	bills := &catalog.Repairable{Definition: d, Plan: compiled.Plan, OwnTime: true}

	const now = 100 * windows.Day
	for age, want := range map[windows.Tick]bool{windows.Day: false, 9 * windows.Day: false, 11 * windows.Day: true} {
		at := now - age
		period := history.Period{From: at.Millis(), To: at.Millis() + 1}
		change := corrections.Change{Device: "m1", Time: now.Millis(), Correction: &corrections.Correction{}}
		change.Correction.Arrived, change.Correction.Measured = period, period

		isMarked, outdates := false, false
		for _, m := range marksOfChange(bills, change) {
			isMarked = isMarked || m.Events.Has(at)
			outdates = outdates || m.Cause == reasons.OldCorrection
		}

		if !isMarked || outdates != want {
			t.Errorf("a reading of %d days ago: marked is %t and outdates is %t, want true and %t", age/windows.Day, isMarked, outdates, want)
		}
	}
}
