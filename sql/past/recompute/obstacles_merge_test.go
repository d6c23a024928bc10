package recompute

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestAFullListKeepsALossThatWasNeverReadable(t *testing.T) {
	grid := &windows.Window{Size: windows.Hour, Hop: windows.Hour}
	later := obstacle{cause: cause{kind: laterLoss, countedLive: true}, ends: windows.Instant(windows.Hour), readable: windows.SpanOfMillis(5000, 6000)}
	earlier := later
	earlier.readable = windows.SpanOfMillis(1000, 1000)

	list := merge(slices.Repeat([]obstacle{later}, maxListed), earlier, grid)
	if !list[0].mayBeCountedIn(&row{arrival: 2000}) {
		t.Errorf("the merged obstacle does not protect a row that was written after the earlier loss: %+v", list[0])
	}
}
