package deletions

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func TestTheTimesOfADeletionCoverEveryRowAndKeepLongPauses(t *testing.T) {
	const start, second, pause = 1_800_000_000_000, 1000, 1_000_000_000

	var rows Collector
	var measured []int64
	for i := range int64(20_000) {
		at := start + i*second + i/10_000*pause
		measured = append(measured, at)
		rows.Add(&history.Row{Time: 2 * start, Readings: device.Readings(nil).Append(at, []byte("{}"))})
	}

	times := Deletion{Times: rows.encode(fewSpans)}.DecodeTimes()
	has := func(ms int64) bool {
		return slices.ContainsFunc(times.Measured, func(s windows.Span) bool { return s.HasMillis(ms) })
	}

	if slices.ContainsFunc(measured, func(ms int64) bool { return !has(ms) }) || has(start+pause/2) || len(times.Arrived) != 1 {
		t.Errorf("the times are %v", times)
	}
	if none := (Deletion{Through: start, Times: new(Collector).encode(fewSpans)}).DecodeTimes(); len(none.Measured) > 0 {
		t.Errorf("a device without rows has the times %v", none)
	}
	if old := (Deletion{Through: start}).DecodeTimes(); !old.Measured[0].HasMillis(1) {
		t.Errorf("a deletion of an earlier release has the times %v", old)
	}
}
