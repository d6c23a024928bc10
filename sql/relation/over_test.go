package relation

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

var unbounded = math.Inf(1)

// runOver runs functions with one frame over rows that have a partition, a position and a value. The aggregate is SUM.
func runOver(t *testing.T, rows string, host Host, frame syntax.Frame, functions ...sql.OverFunction) error {
	t.Helper()
	plan := &sql.Over{Partition: []int{0}, Order: []int{1}}
	for _, f := range functions {
		plan.Calls = append(plan.Calls, sql.OverCall{
			Function: f, Aggregate: windows.Aggregate{Kind: windows.Sum}, Value: 2, Default: sql.NoColumn, Tiles: 3, Frame: frame,
		})
	}
	o := NewOver(plan, host)
	return cmp.Or(feed(t, rows, o.Add), o.Finish())
}

type reading struct{ partition, position, value int }

// byDefinition returns a row with the sum, the first and the last value of its frame, by looking at all rows.
func byDefinition(rows []reading, current int, f syntax.Frame) string {
	row, sum := rows[current], 0
	var values []int
	for i, other := range rows {
		distance := float64(i - current)
		if f.Range {
			distance = float64(other.position - row.position)
		}
		if other.partition == row.partition && f.Start <= distance && distance <= f.End {
			values = append(values, other.value)
			sum += other.value
		}
	}
	results := "null,null,null"
	if len(values) > 0 {
		results = fmt.Sprintf("%d,%d,%d", sum, values[0], values[len(values)-1])
	}
	return fmt.Sprintf("[%d,%d,%d,%s]", row.partition, row.position, row.value, results)
}

func TestEveryFrameHasTheRowsOfItsDefinition(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var rows []reading
	input, position := "", 0
	for i := range 41 {
		position += random.IntN(3)
		rows = append(rows, reading{i / 20, position, random.IntN(1000)})
		input += fmt.Sprintf("%d,%d,%d ", rows[i].partition, position, rows[i].value)
	}
	for _, start := range []float64{-unbounded, -4, -1, 0, 2} {
		for _, end := range []float64{-2, 0, 1, 5, unbounded} {
			for _, frame := range []syntax.Frame{{Start: start, End: end}, {Start: start, End: end, Range: true}} {
				var want []string
				for i := range rows {
					want = append(want, byDefinition(rows, i, frame))
				}
				r, host := newRecorder(plenty)
				must(t, runOver(t, input, host, frame, sql.OverAggregate, sql.OverFirst, sql.OverLast))
				if !slices.Equal(r.rows, want) || r.budget.Free != plenty {
					t.Errorf("%+v leaves %d bytes free:\n got %s\nwant %s", frame, r.budget.Free, r.rows, want)
				}
			}
		}
	}
}

func TestPeersShareTheirRank(t *testing.T) {
	r, host := newRecorder(plenty)
	must(t, runOver(t, "0,5,0 0,5,0 0,6,0 0,6,0 0,9,0 1,9,0", host, syntax.Frame{Start: -unbounded, End: unbounded},
		sql.OverRowNumber, sql.OverRank, sql.OverDenseRank, sql.OverPercentRank, sql.OverNtile))
	const want = "[0,5,0,1,1,1,0,1] [0,5,0,2,1,1,0,1] [0,6,0,3,3,2,0.5,2] [0,6,0,4,3,2,0.5,2] [0,9,0,5,5,3,1,3] [1,9,0,1,1,1,0,1]"
	if r.text() != want {
		t.Errorf("got %s, want %s", r.text(), want)
	}
}

func TestAMovingSumForgetsAHugeValueAndReportsAText(t *testing.T) {
	r, host := newRecorder(plenty)
	must(t, runOver(t, `0,1,1e30 0,2,0.5 0,3,0.25 0,4,"x"`, host, syntax.Frame{Start: -1}, sql.OverAggregate))
	if !strings.HasSuffix(r.text(), `[0,3,0.25,0.75] [0,4,"x",0.25]`) || r.rejected != 1 {
		t.Errorf("got %s and %d rejected values", r.text(), r.rejected)
	}
}

func TestOnlyAFrameToTheEndKeepsThePartition(t *testing.T) {
	for frame, wantFull := range map[syntax.Frame]bool{{Start: -unbounded}: false, {Start: -3, End: 3}: false, {End: unbounded}: true} {
		_, host := newRecorder(2000)
		err := runOver(t, strings.Repeat("0,0,1 ", 100), host, frame, sql.OverAggregate)
		if _, full := errors.AsType[*FullError](err); full != wantFull {
			t.Errorf("%+v: got %v", frame, err)
		}
	}
}
