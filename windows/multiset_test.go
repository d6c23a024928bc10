package windows

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// valueAggregates are those that need the values of argument 0 one by one.
func valueAggregates() []Aggregate {
	return []Aggregate{
		{Kind: CountDistinct}, {Kind: PercentileCont, Share: 0.9}, {Kind: PercentileDisc, Share: 0.5},
		{Kind: PercentileCont, Share: 0.25, Desc: true}, {Kind: PercentileDisc, Share: 0.25, Desc: true},
	}
}

// Semantics 7 and 15-K: different values by what they are, percentiles of the numbers.
func TestValuesOneByOne(t *testing.T) {
	b, f, s := BigintOf, FloatOf, StringOf
	availability := []Value{f(0.98), f(0.93), f(0.78), f(0.99), f(0.89)}
	hundred := make([]Value, 100)
	for i := range hundred {
		hundred[i] = b(int64(i*37%100 + 1))
	}
	for _, c := range []struct {
		name string
		agg  Aggregate
		in   []Value
		want string
	}{
		{"bigints beyond 2^53", Aggregate{Kind: CountDistinct}, []Value{b(9007199254740992), b(9007199254740993), {}}, "2"},
		{"equal numbers", Aggregate{Kind: CountDistinct}, []Value{b(1), f(1), s("1"), f(1.5)}, "3"},
		{"text in another case", Aggregate{Kind: CountDistinct}, []Value{s("a"), s("A"), s("a"), s("")}, "3"},
		{"records", Aggregate{Kind: CountDistinct}, []Value{RecordOf(&Object{[]Field{{"a", b(1)}}}), RecordOf(&Object{[]Field{{"a", f(1)}}}), ArrayOf(nil)}, "2"},
		{"nothing", Aggregate{Kind: CountDistinct}, []Value{{}}, "0"},
		{"no number", Aggregate{Kind: PercentileCont, Share: 0.5}, []Value{s("x")}, "null"},
		{"interpolated", Aggregate{Kind: PercentileCont, Share: 0.95}, availability, show(ref(f(0.98 + (0.99-0.98)*(0.95*4-3))))},
		{"from the greatest", Aggregate{Kind: PercentileCont, Share: 0.75, Desc: true}, availability, show(ref(f(0.89)))},
		{"one of them", Aggregate{Kind: PercentileDisc, Share: 0.95}, availability, show(ref(f(0.99)))},
		{"the least", Aggregate{Kind: PercentileDisc, Share: 0}, availability, show(ref(f(0.78)))},
		{"a product that is rounded up", Aggregate{Kind: PercentileDisc, Share: 0.55}, hundred, "55"},
		{"discrete from the greatest", Aggregate{Kind: PercentileDisc, Share: 0.1, Desc: true}, hundred, "91"},
		{"lowest", Aggregate{Kind: Lowest, Limit: 3}, []Value{b(5), b(1), b(7), b(1), b(3)}, "[1 1 3]"},
		{"all", Aggregate{Kind: Collect}, []Value{s("b"), b(2), s("a")}, `[2 "a" "b"]`},
	} {
		for _, window := range []Window{{Size: 10, Hop: 10}, {Size: 12, Hop: 3}} {
			o, err := New(Options{Window: window, Aggregates: []Aggregate{c.agg}})
			if err != nil {
				t.Fatal(err)
			}
			for i, v := range c.in {
				o.Add(0, Tick(1+i%9), nil, []Value{v})
			}
			got := ""
			_ = o.Fire(100, func(r *Result) error {
				if r.Records == int64(len(c.in)) {
					got = show(&r.Values[0])
				}
				return nil
			})
			if got != c.want {
				t.Errorf("%s, %+v: %s, want %s", c.name, window, got, c.want)
			}
		}
	}
}

func ref(v Value) *Value { return &v }

// A list keeps what it gives, however many values come and in whatever order and parts.
func TestListsKeepTheLowestValues(t *testing.T) {
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 7))
		limit, n := 1+r.IntN(20), 3000
		opt := Options{Window: Window{Size: 100, Hop: 20}, Aggregates: []Aggregate{{Kind: Lowest, Limit: limit}}, Prefix: []byte("p")}
		q, all := newTwoStages(t, 3, opt), []int{}
		for i := range n {
			x := r.IntN(5000)
			all = append(all, x)
			q.add(i%3, Tick(1+i*99/n), nil, BigintOf(int64(x)))
			if r.IntN(500) == 0 {
				q.partition[r.IntN(3)].restart(t)
			}
		}
		for p := range 3 {
			q.fire(p, 101)
		}
		slices.Sort(all)
		got := q.rows.rows[len(q.rows.rows)-1]
		if want := strings.ReplaceAll(fmt.Sprint(all[:limit]), ",", ""); got.end != 100 || show(&got.values[0]) != want {
			t.Fatalf("seed %d: %s, want %s", seed, show(&got.values[0]), want)
		}
		for _, o := range q.partition {
			if b := o.StateBytes(); b > 60_000 {
				t.Fatalf("%d bytes for the lowest %d", b, limit)
			}
		}
	}
}

// Too many values give an error, and the same one wherever they were split.
func TestBoundsOfMultisets(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	for _, c := range []struct {
		agg    Aggregate
		values int
		want   error
		kept   int
	}{
		{Aggregate{Kind: CountDistinct}, 70, ErrManyValues, 0},
		{Aggregate{Kind: Collect}, 3, ErrLongList, 1},
	} {
		q := newTwoStages(t, 2, Options{Window: Window{Size: 10, Hop: 5}, Aggregates: []Aggregate{c.agg}})
		for i := range c.values {
			q.add(i%2, Tick(1+i%9), nil, StringOf(fmt.Sprint(long, i)))
		}
		var got error
		kept := 0
		fire := func(p int) {
			if err := q.partition[p].Fire(20, func(r *Result) error {
				_, err := q.merged.Merge(0, r.Last, r.Key, r.Partial)
				return err
			}); err != nil {
				t.Fatal(err)
			}
		}
		fire(0)
		fire(1)
		_ = q.merged.Fire(11, func(r *Result) error {
			if r.End == 10 && len(r.Errors) > 0 {
				got, kept = r.Errors[0].Err, len(r.Values[0].Array())
			}
			return nil
		})
		if !errors.Is(got, c.want) || kept != c.kept {
			t.Errorf("%v: %v with %d values, want %v with %d", c.agg.Kind, got, kept, c.want, c.kept)
		}
	}
}

// Many values go as several partials, none of which is large.
func TestPartialsOfManyValuesAreSplit(t *testing.T) {
	const n = 60_000
	q := newTwoStages(t, 1, Options{Window: Window{Size: 10, Hop: 10}, Aggregates: []Aggregate{{Kind: CountDistinct}, {Kind: Sum}}})
	for i := range n {
		q.add(0, 5, []byte("k"), FloatOf(float64(i)+0.25))
	}
	sent := 0
	var further []byte
	_ = q.partition[0].Fire(20, func(r *Result) error {
		if sent++; len(r.Partial) > partialText+100 {
			t.Errorf("a partial of %d bytes", len(r.Partial))
		}
		further = bytes.Clone(r.Partial)
		_, err := q.merged.Merge(0, r.Last, r.Key, r.Partial)
		return err
	})
	// One that follows a partial from before this operator's time has nobody to belong to.
	if out, err := q.merged.Merge(0, 5, []byte("other"), further); err != nil || out != (Outcome{}) || q.merged.OpenKeys() != 1 {
		t.Errorf("%+v, %v, %d groups", out, err, q.merged.OpenKeys())
	}
	q.merged.restart(t)
	_ = q.merged.Fire(20, q.rows.emit)
	want := fmt.Sprintf("0 10 6b final 0: %d %s", n, show(ref(FloatOf(n*(n-1)/2+n*0.25))))
	if sent < 3 || len(q.rows.lines) != 1 || q.rows.lines[0] != want {
		t.Errorf("%d partials give %q, want %q", sent, q.rows.lines, want)
	}
}

// checkValues compares a row of valueAggregates.
func (g *modelGroup) checkValues(fail func(string, any), got []Value) {
	different := map[string]bool{}
	var numbers []Value
	for i := range g.values {
		v := g.values[i]
		if !v.IsNull() {
			different[string(AppendTuple(nil, v))] = true
		}
		if v = unquoted(v); v.Kind() == Bigint || v.Kind() == Float {
			numbers = append(numbers, v)
		}
	}
	if got[0].Bigint() != int64(len(different)) {
		fail("COUNT(DISTINCT)", len(different))
	}
	slices.SortFunc(numbers, func(a, b Value) int { c, _ := Compare(&a, &b); return c })
	n := len(numbers)
	for i, a := range valueAggregates()[1:] {
		v := &got[1+i]
		if n == 0 {
			if !v.IsNull() {
				fail("a percentile of nothing", "NULL")
			}
			continue
		}
		sorted := numbers
		if a.Desc {
			sorted = slices.Clone(numbers)
			slices.Reverse(sorted)
		}
		if a.Kind == PercentileDisc {
			k := 0
			for float64(k+1)/float64(n) < a.Share {
				k++
			}
			if c, ok := Compare(v, &sorted[k]); !ok || c != 0 {
				fail("PERCENTILE_DISC", show(&sorted[k]))
			}
			continue
		}
		rank := a.Share * float64(n-1)
		k := int(rank)
		low, high := floatOf(&sorted[k]), floatOf(&sorted[min(k+1, n-1)])
		if want := low + (high-low)*(rank-float64(k)); v.Kind() != Float || math.Abs(v.Float()-want) > 1e-9*(1+math.Abs(want)) {
			fail("PERCENTILE_CONT", want)
		}
	}
}
