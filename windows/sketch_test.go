package windows

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// Sketches are exact for few values and near for many, and the same however the records were
// split, merged and saved.
func TestSketches(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	aggs := []Aggregate{{Kind: ApproxDistinct}, {Kind: ApproxPercentile, Share: 0.5}, {Kind: ApproxPercentile, Share: 0.99}, {Kind: CountDistinct}, {Kind: PercentileDisc, Share: 0.5}}
	for _, different := range []int{10, 200, 1000, 5000, 60_000} {
		r := rand.New(rand.NewPCG(uint64(different), 2))
		opt := Options{Window: Window{Size: 40, Hop: 10}, Aggregates: aggs, Prefix: []byte("p")}
		one, q, want := newStage(t, opt), newTwoStages(t, 3, opt), &rowsOf{}
		q.order = r
		var all []float64
		for i := range 2 * different {
			x := math.Exp(float64(i%different)/float64(different)*20-8) - 1
			all = append(all, x)
			ts := Tick(1 + r.IntN(39))
			one.Add(0, ts, nil, []Value{FloatOf(x)})
			q.add(r.IntN(3), ts, nil, FloatOf(x))
			if r.IntN(different) == 0 {
				q.partition[r.IntN(3)].restart(t)
			}
		}
		for p := range 3 {
			q.fire(p, 41)
			q.merged.restart(t)
		}
		_ = one.Fire(41, want.emit)
		if len(want.lines) != 4 || !slices.Equal(q.rows.lines, want.lines) {
			t.Fatalf("%d values: %s", different, firstDifference(q.rows.lines, want.lines))
		}
		got := want.rows[3].values
		slices.Sort(all)
		if n := got[0].Bigint(); math.Abs(float64(n)/float64(different)-1) > 0.03 || different <= 1000 && n != int64(different) || got[3].Bigint() != int64(different) {
			t.Errorf("%s different values of %d, exactly %s", show(&got[0]), different, show(&got[3]))
		}
		for i, share := range []float64{0.5, 0.99} {
			exact := all[placeOf(share, uint64(len(all)))]
			if x := floatOf(&got[1+i]); math.Abs(x-exact) > 0.0101*math.Abs(exact) {
				t.Errorf("%d values: %g of them up to %v, want %v", different, share, x, exact)
			}
		}
	}
}

// Numbers of all sizes have a bucket, and the smallest give way.
func TestBucketsOfPercentiles(t *testing.T) {
	add := func(order func(int) int) *percentileSketch {
		s := newPercentileSketch()
		for i := range 600 {
			x := math.Ldexp(1.1, order(i)*3-900)
			for _, v := range []float64{x, -x, 0, math.NaN()} {
				s.add(AppendTuple(nil, FloatOf(v)), 1)
			}
		}
		return s
	}
	s := add(func(i int) int { return i })
	if other := add(func(i int) int { return 599 - i }); string(other.append(nil)) != string(s.append(nil)) {
		t.Error("buckets depend on the order of the numbers")
	}
	if n := len(s.sides[1]); n > maxBuckets || n < 20 {
		t.Errorf("%d buckets", n)
	}
	for share, want := range map[float64]float64{0: -math.Ldexp(1.1, 599*3-900), 0.5: 0, 1: math.Ldexp(1.1, 599*3-900)} {
		v := s.result(&finisher{share: share})
		if got := v.Float(); math.Abs(got-want) > 0.0101*math.Abs(want) {
			t.Errorf("%g: %v, want %v", share, got, want)
		}
	}
}

// Sketches of several releases are merged: which register a value has is a format.
func TestSketchFormat(t *testing.T) {
	if got, want := fmt.Sprintf("%016x", hashOf([]byte("gemello"))), "8a110fc512483373"; got != want {
		t.Errorf("hash %s, want %s", got, want)
	}
	s := newPercentileSketch()
	for _, v := range []int64{0, 5, 5, -7} {
		s.add(AppendTuple(nil, BigintOf(v)), 1)
	}
	if got, want := fmt.Sprintf("%x", s.append(nil)), "0101c4010101a20102"; got != want {
		t.Errorf("buckets %s, want %s", got, want)
	}
}
