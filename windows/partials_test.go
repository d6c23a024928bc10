package windows

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// twoStages is a query whose records come from several partitions: an operator with
// partials for each, and one that merges them.
type twoStages struct {
	t         *testing.T
	window    Window
	partition []*stage
	merged    *stage
	rows      rowsOf
	sent      int
	order     *rand.Rand // of the partials of one firing; nil: as they come
}

// stage is an operator with what outlives a restart.
type stage struct {
	*Operator
	opt   Options
	store memory
	mark  Tick
}

func newStage(t *testing.T, opt Options) *stage {
	s := &stage{opt: opt, store: memory{}, mark: Unset}
	s.restart(t)
	return s
}

func (s *stage) restart(t *testing.T) {
	t.Helper()
	if s.Operator != nil {
		if err := s.Save(memoryBatch{s.store}); err != nil {
			t.Fatal(err)
		}
		s.Release()
	}
	if s.opt.Scratch != nil {
		s.opt.Scratch = memory{}
	}
	var err error
	if s.Operator, err = New(s.opt); err == nil {
		err = s.Load(s.store)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func newTwoStages(t *testing.T, partitions int, opt Options) *twoStages {
	q := &twoStages{t: t, window: opt.Window, merged: newStage(t, opt)}
	first := opt
	first.Window, first.Partials = opt.Window.Slices(), true
	if first.AcceptLate {
		first.Grace += opt.Window.Size - first.Window.Size
	}
	for range partitions {
		q.partition = append(q.partition, newStage(t, first))
	}
	return q
}

func (q *twoStages) add(partition int, ts Tick, key []byte, args ...Value) {
	q.t.Helper()
	if out := q.partition[partition].Add(0, ts, key, args); out.PastGrace {
		q.t.Fatalf("%d is past the grace of partition %d", ts, partition)
	}
}

// fire moves the watermark of a partition, merges its partials, and moves the
// watermark of the second stage to the least of all.
func (q *twoStages) fire(partition int, w Tick) {
	q.t.Helper()
	var sent []Result
	q.partition[partition].mark = w
	err := q.partition[partition].Fire(w, func(r *Result) error {
		if len(r.Values) != 0 || len(r.Errors) != 0 {
			return fmt.Errorf("values beside a partial: %v", r)
		}
		sent = append(sent, Result{Last: r.Last, Key: bytes.Clone(r.Key), Partial: bytes.Clone(r.Partial)})
		return nil
	})
	if err != nil {
		q.t.Fatal(err)
	}
	if q.order != nil {
		q.order.Shuffle(len(sent), func(i, j int) { sent[i], sent[j] = sent[j], sent[i] })
	}
	for _, r := range sent {
		if out, err := q.merged.Merge(int64(q.sent), r.Last, r.Key, r.Partial); err != nil || out.NoWindow || out.PastGrace && !q.merged.opt.AcceptLate {
			q.t.Fatalf("partial of %d: %+v, %v", r.Last, out, err)
		}
		q.sent++
	}
	if err := q.merged.Fire(q.watermark(), q.rows.emit); err != nil {
		q.t.Fatal(err)
	}
}

func (q *twoStages) watermark() Tick {
	w := never
	for _, p := range q.partition {
		w = min(w, p.mark)
	}
	return w
}

// Two stages give the rows of one operator, when it gives them, whatever the window, the
// values, the order of the partials and what is in memory.
func TestTwoStagesEqualOne(t *testing.T) {
	for seed := range seedCount(120) {
		r := rand.New(rand.NewPCG(seed, 18))
		opt := Options{Window: randomWindow(r), Aggregates: allAggregates(), Prefix: []byte("op/")}
		if seed%3 == 0 {
			opt.Aggregates = append(opt.Aggregates, valueAggregates()...)
		}
		one := newStage(t, opt)
		if r.IntN(2) == 0 {
			opt.Budget, opt.Scratch = NewBudget(int64(1+r.IntN(20000))), memory{}
		}
		q := newTwoStages(t, 1+r.IntN(4), opt)
		q.order = r
		flavour, restarts := r.IntN(7), 4+r.IntN(60)
		want := &rowsOf{}
		now := Tick(-100)
		seen := 0
		for i := range 400 {
			now += Tick(r.IntN(3))
			p := r.IntN(len(q.partition))
			if ts := now - Tick(r.IntN(8)); ts >= q.partition[p].mark {
				key, v := testKey(r.IntN(9)), randomValue(r, min(flavour, 5))
				if flavour == 6 && r.IntN(20) == 0 {
					v = FloatOf(math.NaN())
				}
				one.Add(0, ts, key, []Value{v})
				q.add(p, ts, key, v)
			}
			if r.IntN(4) == 0 {
				q.fire(p, max(q.partition[p].mark, now-Tick(r.IntN(20))))
			}
			if r.IntN(restarts) == 0 {
				slices.Concat(q.partition, []*stage{q.merged})[r.IntN(len(q.partition)+1)].restart(t)
			}
			if i == 399 {
				for p := range q.partition {
					q.fire(p, now+1000)
				}
			}
			if err := one.Fire(q.watermark(), want.emit); err != nil {
				t.Fatal(err)
			}
			if d := firstOtherRow(q.rows.rows[seen:], want.rows[seen:]); d != "" {
				t.Fatalf("seed %d, %+v, step %d: %s", seed, opt.Window, i, d)
			}
			seen = len(want.rows)
		}
		if len(want.rows) == 0 && opt.Window.Hop < opt.Window.Size {
			t.Fatalf("seed %d: no rows", seed)
		}
	}
}

// firstOtherRow compares rows of allAggregates. Moments depend on the order of merges
// by some last bits, and of equal extremes any may stay.
func firstOtherRow(got, want []modelRow) string {
	if len(got) != len(want) {
		return fmt.Sprintf("%d rows, want %d", len(got), len(want))
	}
	for i := range want {
		g, w := &got[i], &want[i]
		if g.start != w.start || g.end != w.end || g.key != w.key || g.kind != w.kind || g.rev != w.rev {
			return fmt.Sprintf("row %d is %v, want %v", i, g, w)
		}
		for k := range w.values {
			a, b := g.values[k], w.values[k]
			same := show(&a) == show(&b)
			switch AggregateKind(k) {
			case Min, Max:
				a, b = numberOf(&a), numberOf(&b)
				c, ok := Compare(&a, &b)
				same = same || ok && c == 0
			case Var, Varp, Stdev, Stdevp:
				same = same || a.Kind() == Float && b.Kind() == Float && math.Abs(a.Float()-b.Float()) <= 1e-6*(1+b.Float())
			}
			if !same {
				return fmt.Sprintf("row %d (%d, %d]: %v is %s, want %s", i, w.start, w.end, AggregateKind(k), show(&a), show(&b))
			}
		}
	}
	return ""
}

// From one partition, slice by slice, the rows are the same to the last bit: nothing is
// lost on the way.
func TestPartialsKeepEveryBit(t *testing.T) {
	for seed := range seedCount(60) {
		r := rand.New(rand.NewPCG(seed, 4))
		opt := Options{Window: Window{Size: 30, Hop: Tick([]int{30, 10, 50}[seed%3])}, Aggregates: allAggregates()}
		if seed%2 == 0 {
			opt.Aggregates = append(opt.Aggregates, valueAggregates()...)
		}
		one, q, want := newStage(t, opt), newTwoStages(t, 1, opt), &rowsOf{}
		for i := range Tick(300) {
			v := randomValue(r, int(seed%6))
			if v.Kind() == Float {
				v = FloatOf(v.Float() * 1.1e-3 * float64(i))
			}
			key := testKey(r.IntN(5))
			one.Add(0, i, key, []Value{v})
			q.add(0, i, key, v)
			q.fire(0, i)
			_ = one.Fire(i, want.emit)
		}
		if len(want.lines) == 0 || !slices.Equal(q.rows.lines, want.lines) {
			t.Fatalf("seed %d: %s", seed, firstDifference(q.rows.lines, want.lines))
		}
	}
}

// The example of Merge's comment.
func TestTwoStagesWaitForTheSlowestPartition(t *testing.T) {
	q := newTwoStages(t, 2, Options{Window: Window{Size: 10, Hop: 10}, Aggregates: []Aggregate{{Kind: CountAll}}})
	record := func(partition int, ts Tick, site string) {
		q.add(partition, ts, []byte(site))
		q.fire(partition, ts)
	}
	record(0, 1, "s1")
	record(0, 4, "s1")
	record(0, 9, "s2")
	record(1, 2, "s1")
	record(1, 12, "s1")
	if q.sent != 1 || len(q.rows.lines) != 0 {
		t.Fatalf("%d partials, rows %q before the control of partition 0", q.sent, q.rows.lines)
	}
	q.fire(0, 11) // the idle clock
	want := []string{"0 10 7331 final 0: 3", "0 10 7332 final 0: 1"}
	if q.sent != 3 || !slices.Equal(q.rows.lines, want) {
		t.Fatalf("%d partials, rows %q, want %q", q.sent, q.rows.lines, want)
	}
	q.fire(1, 21)
	if q.sent != 4 || len(q.rows.lines) != 2 {
		t.Fatalf("%d partials, rows %q before the control of partition 0", q.sent, q.rows.lines)
	}
	q.fire(0, 21)
	if want = append(want, "10 20 7331 final 0: 1"); !slices.Equal(q.rows.lines, want) {
		t.Fatalf("rows %q, want %q", q.rows.lines, want)
	}
}

// Late records reach the rows of closed windows through both stages: in the end each row
// is what one operator has made of it.
func TestLateRecordsReviseThroughTwoStages(t *testing.T) {
	last := func(rows []modelRow) []modelRow {
		at := map[string]int{}
		var kept []modelRow
		for _, r := range rows {
			id := fmt.Sprintf("%d %s", r.end, r.key)
			i, known := at[id]
			if !known {
				i = len(kept)
				at[id] = i
				kept = append(kept, r)
			}
			r.kind, r.rev = Final, 0
			kept[i] = r
		}
		slices.SortFunc(kept, func(a, b modelRow) int { return cmp.Or(cmp.Compare(a.end, b.end), cmp.Compare(a.key, b.key)) })
		return kept
	}
	revised := 0
	for seed := range seedCount(60) {
		r := rand.New(rand.NewPCG(seed, 5))
		opt := Options{Window: randomWindow(r), Aggregates: allAggregates(), AcceptLate: true, Grace: Tick(r.IntN(30))}
		if seed%2 == 0 {
			opt.Aggregates = append(opt.Aggregates, valueAggregates()...)
		}
		partitions := 1
		if seed%2 == 0 { // whose watermarks differ: none may refuse what one operator takes
			partitions, opt.Grace = 3, 1000
		}
		one := newStage(t, opt)
		if seed%3 == 0 {
			opt.Budget, opt.Scratch = NewBudget(1), memory{}
		}
		q, want := newTwoStages(t, partitions, opt), &rowsOf{}
		for i := range Tick(300) {
			ts, key, v := i-Tick(r.IntN(50)), testKey(r.IntN(5)), []Value{randomValue(r, int(seed%6))}
			p := r.IntN(partitions)
			one.Add(0, ts, key, v)
			q.partition[p].Add(0, ts, key, v)
			if r.IntN(30) == 0 {
				q.partition[p].restart(t)
			}
			if r.IntN(3) == 0 {
				q.fire(p, i)
				_ = one.Fire(q.watermark(), want.emit)
			}
			if r.IntN(5) == 0 {
				_ = q.merged.FireDirty(q.rows.emit)
				_ = one.FireDirty(want.emit)
			}
		}
		for p := range partitions {
			q.fire(p, 2000)
		}
		_ = one.Fire(2000, want.emit)
		for i := range q.rows.rows {
			revised += q.rows.rows[i].rev
		}
		if d := firstOtherRow(last(q.rows.rows), last(want.rows)); d != "" {
			t.Fatalf("seed %d, %+v, grace %d: %s", seed, opt.Window, opt.Grace, d)
		}
	}
	if revised < 500 {
		t.Errorf("%d revisions", revised)
	}
}

// partialsOf gives the partials of records of value v at the instant 5 for each group.
func partialsOf(t *testing.T, opt Options, groups map[string][]Value) map[string][]byte {
	t.Helper()
	opt.Partials = true
	o, err := New(opt)
	if err != nil {
		t.Fatal(err)
	}
	for key, vs := range groups {
		for _, v := range vs {
			o.Add(0, 5, []byte(key), []Value{v})
		}
	}
	got := map[string][]byte{}
	if err := o.Fire(100, func(r *Result) error { got[string(r.Key)] = bytes.Clone(r.Partial); return nil }); err != nil {
		t.Fatal(err)
	}
	return got
}

// The bytes of a partial follow from the records of its group, not from those that share
// the slice: they must be the same after a recovery that found other groups.
func TestPartialsDoNotShowOtherGroups(t *testing.T) {
	opt := Options{Window: Window{Size: 10, Hop: 10}, Aggregates: allAggregates()}
	for name, vs := range map[string][]Value{
		"floats": {FloatOf(1.1), FloatOf(-2)}, "bigints": {BigintOf(1), BigintOf(math.MaxInt64), BigintOf(math.MaxInt64)},
		"nulls": {{}}, "mixed": {FloatOf(1), BigintOf(1)}, "texts": {StringOf("x"), {}},
	} {
		alone := partialsOf(t, opt, map[string][]Value{"a": vs})
		beside := partialsOf(t, opt, map[string][]Value{"a": vs, "b": {StringOf("wide"), FloatOf(1), BigintOf(2)}})
		if !bytes.Equal(alone["a"], beside["a"]) {
			t.Errorf("%s: %x alone, %x beside others", name, alone["a"], beside["a"])
		}
	}
}

// A late partial revises the rows of closed windows, as a late record does.
func TestLatePartialsRevise(t *testing.T) {
	opt := Options{Window: Window{Size: 10, Hop: 5}, Aggregates: []Aggregate{{Kind: Sum}}}
	partial := partialsOf(t, Options{Window: opt.Window.Slices(), Aggregates: opt.Aggregates}, map[string][]Value{"k": {BigintOf(3)}})["k"]
	opt.AcceptLate, opt.Grace = true, 5
	o := newStage(t, opt)
	rows := &rowsOf{}
	merge := func(last Tick) Outcome {
		out, err := o.Merge(0, last, []byte("k"), partial)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	merge(10)
	_ = o.Fire(12, rows.emit)
	merge(10)
	merge(5)
	_ = o.FireDirty(rows.emit)
	_ = o.Fire(26, rows.emit)
	if out := merge(10); !out.PastGrace {
		t.Errorf("a partial beyond the grace gave %+v", out)
	}
	want := []string{"0 10 6b final 0: 3", "0 10 6b update 1: 9", "5 15 6b final 0: 6"}
	if !slices.Equal(rows.lines, want) {
		t.Errorf("got  %q\nwant %q", rows.lines, want)
	}
}

func TestMergeRefusesWhatItCanNotTake(t *testing.T) {
	opt := Options{Window: Window{Size: 10, Hop: 10}, Aggregates: allAggregates()}
	good := partialsOf(t, opt, map[string][]Value{"k": {StringOf("text"), FloatOf(1), BigintOf(2)}})["k"]
	o := newStage(t, opt)
	if _, err := o.Merge(0, 5, []byte("k"), good); err != nil {
		t.Fatal(err)
	}
	before := memory{}
	_ = o.Save(memoryBatch{before})
	for n := range good {
		if _, err := o.Merge(0, 5, []byte("k"), good[:n]); !errors.Is(err, ErrState) {
			t.Errorf("%d of %d bytes: %v", n, len(good), err)
		}
	}
	other := partialsOf(t, Options{Window: opt.Window, Aggregates: opt.Aggregates[:Min]}, map[string][]Value{"k": {{}}})["k"]
	for name, p := range map[string][]byte{"longer": append(bytes.Clone(good), 0), "other aggregates": other, "other version": append([]byte{9}, good[1:]...)} {
		if _, err := o.Merge(0, 25, []byte("other"), p); !errors.Is(err, ErrState) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if len(o.slices) != 1 || o.OpenKeys() != 1 || o.slices[0].changed {
		t.Error("a refused partial changed the state")
	}
	_ = o.Fire(20, func(*Result) error { return nil })
	if out, err := o.Merge(0, 5, nil, good); err != nil || !out.PastGrace {
		t.Errorf("below the watermark: %+v, %v", out, err)
	}
	perKey := newStage(t, Options{Window: opt.Window, Aggregates: opt.Aggregates, PerKey: true})
	if _, err := perKey.Merge(0, 5, nil, good); !errors.Is(err, ErrOptions) {
		t.Errorf("with a timeline a key: %v", err)
	}
	for _, bad := range []Options{
		{Window: Window{Size: 10, Hop: 5}, Partials: true},
		{Window: Window{Size: 10, Hop: 10}, Partials: true, AcceptLate: true, PerKey: true},
	} {
		if _, err := New(bad); !errors.Is(err, ErrOptions) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}
