package windows

import (
	"math"
	"testing"
)

// TestUsualResultsAreThoseOfAllOthers compares the two ways to the value of an aggregate.
func TestUsualResultsAreThoseOfAllOthers(t *testing.T) {
	aggs := []Aggregate{{Kind: Sum}, {Kind: Min}, {Kind: Max}, {Kind: Avg}, {Kind: Count}, {Kind: Stdev}}
	inf := math.Inf(1)
	for _, input := range [][]Value{
		{FloatOf(20.1), FloatOf(-3.2), FloatOf(0.1)},
		{FloatOf(1e16), FloatOf(1), FloatOf(-1e16)},
		{FloatOf(math.MaxFloat64), FloatOf(math.MaxFloat64)},
		{FloatOf(inf), FloatOf(1)},
		{FloatOf(inf), FloatOf(-inf)},
		{FloatOf(math.NaN()), FloatOf(2)},
		{BigintOf(5), BigintOf(-7)},
		{BigintOf(math.MaxInt64), BigintOf(1)},
		{BigintOf(5), FloatOf(0.5)},
		{Value{}, Value{}},
	} {
		o, err := New(Options{Window: Window{Size: Second, Hop: Second}, Aggregates: aggs})
		if err != nil {
			t.Fatal(err)
		}
		for i, v := range input {
			o.Add(int64(i), 1, []byte("k"), []Value{v})
		}
		rows := o.slices[0].rows
		// A row before had a text everywhere.
		r := &Result{Values: make([]Value, len(aggs))}
		for i := range r.Values {
			r.Values[i] = StringOf("before")
		}
		o.sh.finish(o.fin, rows.lay, rows.row(0), &rows.texts, r)
		for i := range o.fin {
			f := &o.fin[i]
			want, err := o.sh.cols[f.col].result(f, rows.lay.modes[f.col], rows.row(0)[rows.lay.at[f.col]:], &rows.texts)
			if got := r.Values[i]; got.valueType != want.valueType || got.num != want.num || got.Str() != want.Str() || err != nil && len(r.Errors) == 0 {
				t.Errorf("%v of %v: %#v, want %#v (%v)", f.kind, input, got, want, err)
			}
		}
	}
}
