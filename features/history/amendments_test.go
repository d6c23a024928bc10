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

// ownTimeBills returns a pipeline that takes its event times from the member at.
func ownTimeBills(t *testing.T) *catalog.Repairable {
	d := pipeline.Default()
	d.Name, d.Repair = "bills", 10*windows.Day
	d.Query = "SELECT deviceId, SUM(kwh) AS kwh INTO bills FROM devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(day, 1)"
	compiled, err := recompute.Compile(d, recompute.CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return &catalog.Repairable{Definition: d, Plan: compiled.Plan, OwnTime: true}
}

func TestOnlyAnOldCorrectionOutdatesTheRowsOfAQueryWithItsOwnEventTime(t *testing.T) {
	bills := ownTimeBills(t)

	const now = 100 * windows.Day
	for age, want := range map[windows.Tick]bool{windows.Day: false, 9 * windows.Day: false, 11 * windows.Day: true} {
		at := now - age
		period := history.Period{From: at.Millis(), To: at.Millis() + 1}
		change := corrections.Change{Device: "m1", Time: now.Millis(), Correction: &corrections.Correction{}}
		change.Correction.Arrived, change.Correction.Measured = period, period

		isMarked, outdates := false, false
		for _, m := range marksOfChange(bills, change, nil) {
			isMarked = isMarked || m.Events.Has(at)
			outdates = outdates || m.Cause == reasons.OldCorrection
		}

		if !isMarked || outdates != want {
			t.Errorf("a reading of %d days ago: marked is %t and outdates is %t, want true and %t", age/windows.Day, isMarked, outdates, want)
		}
	}
}

func TestACorrectionMarksOnlyTheTimesThatItsReadingsHave(t *testing.T) {
	const now = 100 * windows.Day

	for name, c := range map[string]struct {
		arrived, at windows.Tick
		want        reasons.Code
	}{
		"a recent reading":             {arrived: now - windows.Day, at: now - 2*windows.Day},
		"an old reading":               {arrived: now - 20*windows.Day, at: now - 20*windows.Day, want: reasons.OldCorrection},
		"a reading that was very late": {arrived: now - windows.Day, at: now - 50*windows.Day, want: reasons.OldCorrection},
	} {
		t.Run(name, func(t *testing.T) {
			period := history.Period{From: c.arrived.Millis(), To: c.arrived.Millis() + 1}
			change := corrections.Change{Device: "m1", Time: now.Millis(), Correction: &corrections.Correction{}}
			change.Correction.Arrived, change.Correction.Measured = period, period

			timesIn := func(member string) (windows.Spans, bool) {
				return windows.SpansOf(windows.Instant(c.at)), member == "at"
			}
			list := marksOfChange(ownTimeBills(t), change, timesIn)
			if len(list) != 1 || list[0].Events != windows.Instant(c.at) || list[0].Cause != c.want {
				t.Errorf("the marks are %+v, want only the reading's time with the cause %q", list, c.want)
			}
		})
	}
}
