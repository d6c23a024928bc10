package past

import (
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestWithinKeepsEachMillisecondThatABoundNames(t *testing.T) {
	const ms = windows.Millisecond
	for _, c := range []struct {
		name     string
		period   windows.Span
		from, to int64
	}{
		{name: "all time", period: windows.AllTime(), from: 0, to: 100},
		{name: "parts of milliseconds", period: windows.Between(2*ms+1, 4*ms+1), from: 2, to: 5},
		{name: "beyond the range", period: windows.Between(200*ms, 300*ms), from: 100, to: 100},
		{name: "a contradiction", period: windows.Between(7*ms, 3*ms), from: 7, to: 7},
		{name: "a contradiction in the first millisecond", period: windows.Between(3, 0), from: 0, to: 1},
	} {
		if from, to := within(0, 100, c.period); from != c.from || to != c.to {
			t.Errorf("%s: got [%d, %d), want [%d, %d)", c.name, from, to, c.from, c.to)
		}
	}
}
