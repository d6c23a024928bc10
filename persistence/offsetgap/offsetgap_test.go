package offsetgap

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The model is the list of all offsets below 100 that are outside the gaps.
func TestArithmeticAgreesWithAListOfOffsets(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var gaps List
		for end := int64(0); len(gaps) < 3 && random.IntN(4) > 0; end = gaps[len(gaps)-1].To {
			from := end + random.Int64N(6)
			gaps = append(gaps, Gap{From: from, To: from + 1 + random.Int64N(9)})
		}

		var counted []int64
		for offset := range int64(100) {
			if !slices.ContainsFunc(gaps, func(g Gap) bool { return g.From <= offset && offset < g.To }) {
				counted = append(counted, offset)
			}
		}
		index := func(offset int64) int64 {
			i, _ := slices.BinarySearch(counted, offset)
			return int64(i)
		}

		from, to, n := random.Int64N(50), random.Int64N(50), 1+random.Int64N(10)
		want := counted[index(from):max(index(from), index(to))]
		if got := gaps.Count(from, to); got != int64(len(want)) {
			t.Fatalf("%v: Count(%d, %d) = %d, want %d", gaps, from, to, got, len(want))
		}
		if got := gaps.Forward(from, n); got != counted[index(from)+n] {
			t.Fatalf("%v: Forward(%d, %d) = %d", gaps, from, n, got)
		}
		if got, i := gaps.Back(from, n), index(from)-n; (got < 0) != (i < 0) || (i >= 0 && got != counted[i]) {
			t.Fatalf("%v: Back(%d, %d) = %d", gaps, from, n, got)
		}

		var walked []int64
		for begin, end := range gaps.Pieces(from, to, n) {
			if end <= begin || end-begin > n {
				t.Fatalf("%v: Pieces(%d, %d, %d) has [%d, %d)", gaps, from, to, n, begin, end)
			}
			for offset := begin; offset < end; offset++ {
				walked = append(walked, offset)
			}
		}
		if !slices.Equal(walked, want) {
			t.Fatalf("%v: Pieces(%d, %d, %d) cover %v, want %v", gaps, from, to, n, walked, want)
		}
	}
}
