package windows

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

// The bytes of a partial are a format: the log keeps them while a node is upgraded.
func TestPartialFormat(t *testing.T) {
	opt := Options{Window: Window{Size: 10, Hop: 10}, Aggregates: []Aggregate{{Kind: Sum}, {Kind: Max}, {Kind: Count, Arg: 1}}}
	const head = "01" + "02" // version, records
	for _, c := range []struct {
		name string
		vs   []Value
		want string
	}{
		{"nulls", []Value{{}, {}}, head + "24" + "02" + "00"},
		{"bigints", []Value{BigintOf(5), BigintOf(-70)}, head + "25" + "02" + "02" + "8101" + "00" + "0a" + "00"},
		{"beyond bigint", []Value{BigintOf(math.MaxInt64), BigintOf(1)}, head + "25" + "02" + "02" + "ffffffffffffffffff01" + "02" + "feffffffffffffffff01" + "00"},
		{"floats", []Value{FloatOf(1), FloatOf(2)}, head + "26" + "02" + "02" + "0000000000000840" + "00" + "0000000000000040" + "00"},
		{"a number and text", []Value{BigintOf(1), StringOf("ab")}, head + "27" + "02" + "02" + "01" + "808208" + "02" + "00" + "02" + "00"},
		{"texts", []Value{StringOf("a"), StringOf("ab")}, head + "27" + "02" + "02" + "00" + "8006" + "026162" + "00"},
	} {
		args := opt
		args.Partials = true
		o, err := New(args)
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range c.vs {
			o.Add(0, 5, nil, []Value{v, {}})
		}
		got := ""
		_ = o.Fire(20, func(r *Result) error { got = fmt.Sprintf("%x", r.Partial); return nil })
		if got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, c.want)
		}
	}
}

// What is taken as a partial can be merged, saved, loaded and emitted, and what it is
// encoded as again stays the same.
func FuzzDecodePartial(f *testing.F) {
	sets := [][]Aggregate{allAggregates(), {{Kind: CountAll}, {Kind: Sum}, {Kind: Max, Arg: 1}}, {{Kind: Count}}, append(valueAggregates(), Aggregate{Kind: Collect, Arg: 1}, Aggregate{Kind: ApproxDistinct}, Aggregate{Kind: ApproxPercentile, Arg: 1})}
	r := rand.New(rand.NewPCG(3, 3))
	for _, aggs := range sets {
		for flavour := range 6 {
			o, err := New(Options{Window: Window{Size: 10, Hop: 10}, Aggregates: aggs, Partials: true})
			if err != nil {
				f.Fatal(err)
			}
			for i := range 12 {
				o.Add(0, 5, testKey(i%4), []Value{randomValue(r, flavour), randomValue(r, flavour)})
			}
			_ = o.Fire(20, func(r *Result) error { f.Add(bytes.Clone(r.Partial)); return nil })
		}
	}
	f.Fuzz(func(t *testing.T, p []byte) {
		for _, aggs := range sets {
			sh := newShape(aggs)
			var row, again rows
			if err := sh.decodePartial(&row, p); err != nil {
				if !errors.Is(err, ErrState) {
					t.Fatal(err)
				}
				continue
			}
			q := sh.appendPartial(nil, row.lay, row.row(0), &row.texts)
			if err := sh.decodePartial(&again, q); err != nil {
				t.Fatalf("%x is encoded as %x: %v", p, q, err)
			}
			if b := sh.appendPartial(nil, again.lay, again.row(0), &again.texts); !bytes.Equal(b, q) {
				t.Fatalf("%x is encoded as %x, and that as %x", p, q, b)
			}
			s := newStage(t, Options{Window: Window{Size: 20, Hop: 10}, Aggregates: aggs})
			for i, ts := range []Tick{5, 5, 15, 15} {
				if i == 2 {
					s.Add(0, ts, nil, []Value{StringOf("x"), FloatOf(1)})
				}
				if _, err := s.Merge(0, ts, nil, p); err != nil {
					t.Fatal(err)
				}
			}
			s.restart(t)
			if err := s.Fire(1000, func(*Result) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}
	})
}
