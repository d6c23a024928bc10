package recorder

import (
	"math"
	"slices"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func TestReplaceReadsOlderFilesFirst(t *testing.T) {
	r := newEditRig(t)
	n := r.node()
	r.send(3)
	n.mustWork()
	for _, number := range []int{2, 1, 3} {
		r.mustAdopt(n, 1, "a", []string{"x"}, number)
	}
	var times []int64
	must(t, n.Replace(t.Context(), Replacement{
		Devices: []string{"x"}, Arrived: windows.SpanOfMillis(0, math.MaxInt64),
		Read: func(row *history.Row, _ int64) ([]byte, error) {
			times = append(times, row.Time)
			return row.Readings, nil
		},
		Prepare: func([]string) error { return nil },
	}))
	if len(times) != 3 || !slices.IsSorted(times) {
		t.Errorf("the rows have the times %v, want three in ascending order", times)
	}
}
