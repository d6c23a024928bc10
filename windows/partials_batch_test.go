package windows

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func newTotal(t *testing.T, partials bool) *Operator {
	aggregates := []Aggregate{{Kind: CountAll}, {Kind: Avg}, {Kind: Min}, {Kind: Max}, {Kind: Var}, {Kind: Sum, Arg: 1}, {Kind: Count, Arg: 2}}
	o, err := New(Options{Window: Window{Size: 1, Hop: 1}, Aggregates: aggregates, Partials: partials, Finite: true})
	if err != nil {
		t.Fatal(err)
	}

	if partials {
		o.KeepWide()
	}
	return o
}

func TestBatchesOfEmptiedGroupsGiveTheRowsOfSinglePartials(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	// The kinds of the values change from file to file, and so do the modes of the columns.
	random := rand.New(rand.NewPCG(1, 2))
	kinds := []func() Value{
		func() Value { return Value{} },
		func() Value { return BigintOf(random.Int64N(99)) },
		func() Value { return FloatOf(random.Float64()) },
	}

	ofBatches, ofPartials, reused := newTotal(t, false), newTotal(t, false), newTotal(t, true)
	for file := range 8 {
		fresh := newTotal(t, true)
		for range 500 {
			key := AppendTuple(nil, BigintOf(random.Int64N(400)))
			args := []Value{kinds[min(file, 2)](), kinds[random.IntN(1+file/3)](), kinds[random.IntN(2)]()}
			fresh.Add(0, 1, key, args)
			reused.Add(0, 1, key, args)
		}

		for limit := int64(0); limit < 100_000; limit += 500 {
			if reused.Fills(limit) != fresh.Fills(limit) {
				t.Fatalf("in file %d, earlier files decide whether the groups fill %d bytes", file, limit)
			}
		}

		check(fresh.Fire(2, func(r *Result) error {
			_, err := ofPartials.Merge(0, 1, r.Key, r.Partial)
			return err
		}))
		check(reused.Batches(func(batch []byte) error {
			if _, err := newTotal(t, false).Merge(0, 1, nil, batch[:len(batch)-1]); !errors.Is(err, ErrState) {
				t.Errorf("a batch that is cut short gives %v", err)
			}
			_, err := ofBatches.Merge(0, 1, nil, batch)
			return err
		}))

		reused.EmptyGroups(1 << 20)
		if !reused.IsEmpty() {
			t.Fatal("the groups still have records")
		}
	}

	rowsOf := func(o *Operator) (rows []string) {
		check(o.Fire(2, func(r *Result) error {
			row := fmt.Sprint(r.Key)
			for _, v := range r.Values {
				row += fmt.Sprint(" ", v.kind, v.num)
			}
			rows = append(rows, row)
			return nil
		}))
		return rows
	}
	if got, want := rowsOf(ofBatches), rowsOf(ofPartials); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("got %.500s, want %.500s", fmt.Sprint(got), fmt.Sprint(want))
	}
}
