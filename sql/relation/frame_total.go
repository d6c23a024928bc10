package relation

import "github.com/gemello/gemello/windows"

// frameTotal is the aggregate of a frame whose ends only move forward.
//
// It has the rows from the number mid on as one partial aggregate, to which new rows are added. For each
// earlier row of the frame, it has the partial from that row up to mid. Once the frame starts after mid, it
// computes such partials for the whole frame. Each row is thus aggregated twice.
//
// Why not subtract the rows that leave: MIN and MAX have no subtraction, and a sum of floats would keep the
// rounding errors of values that are long gone.
type frameTotal struct {
	aggregator  *windows.Aggregator
	front, back windows.Partials // front is in descending order of the rows
	mid         int
	args        [1]windows.Value
	out         windows.Result
}

func newFrameTotal(a windows.Aggregate) *frameTotal {
	t := &frameTotal{aggregator: windows.NewAggregator([]windows.Aggregate{a})}
	t.reset(0)
	return t
}

// reset makes the frame empty. The next row that is pushed has the number mid.
func (t *frameTotal) reset(mid int) {
	t.front.Reset()
	t.back.Reset()
	t.aggregator.Push(&t.back)
	t.mid = mid
}

// push adds the value of the next row, and reports whether the aggregate can take that value.
func (t *frameTotal) push(v windows.Value) bool {
	t.args[0] = v
	t.aggregator.Add(&t.back, 0, windows.KeyFloats{}, t.args[:])
	return t.aggregator.Refuses(t.args[:]) == 0
}

// result returns the aggregate of the rows from lo up to hi, which is the number of rows that were pushed.
func (t *frameTotal) result(lo, hi int, valueOf func(row int) windows.Value) (windows.Value, error) {
	if lo > t.mid {
		t.reset(hi)
		for i := range hi - lo {
			t.args[0] = valueOf(hi - 1 - i)
			t.aggregator.Push(&t.front)
			if t.aggregator.Add(&t.front, i, windows.KeyFloats{}, t.args[:]); i > 0 {
				t.aggregator.Merge(&t.front, i, &t.front, i-1)
			}
		}
	}
	if t.out.Errors = t.out.Errors[:0]; lo == t.mid {
		t.aggregator.Finish(&t.out, &t.back, 0)
	} else {
		t.aggregator.FinishMerged(&t.out, &t.front, t.mid-1-lo, &t.back, nil)
	}
	if len(t.out.Errors) > 0 {
		return t.out.Values[0], t.out.Errors[0].Err
	}
	return t.out.Values[0], nil
}
