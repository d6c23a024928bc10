package keyed

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// The arguments are a number, a text or number, and a list entry.
var allAggregates = []windows.Aggregate{
	{Kind: windows.CountAll}, {Kind: windows.Count}, {Kind: windows.Sum}, {Kind: windows.Avg}, {Kind: windows.Stdev},
	{Kind: windows.Min}, {Kind: windows.Max, Arg: 1}, {Kind: windows.Min, Arg: 1}, {Kind: windows.CountDistinct, Arg: 1},
	{Kind: windows.ApproxDistinct, Arg: 1}, {Kind: windows.PercentileCont, Share: 0.3}, {Kind: windows.PercentileDisc, Share: 0.9},
	{Kind: windows.Lowest, Arg: 2, Limit: 3}, {Kind: windows.Collect, Arg: 3}, {Kind: windows.Lowest, Arg: 4, Limit: 20},
}

// randomRows returns rows in the order of their arrival, which is at most disorder off their time.
func randomRows(rng *rand.Rand, disorder int) (rows []stage.Row) {
	t, keys, pause := windows.Tick(-200), 1+rng.IntN(4), 2+rng.IntN(60)
	for i := range 150 + rng.IntN(150) {
		if t += windows.Tick(rng.IntN(3)); rng.IntN(40) == 0 {
			t += windows.Tick(rng.IntN(pause))
		}
		number := []windows.Value{{}, windows.BigintOf(int64(rng.IntN(9))), windows.FloatOf(rng.NormFloat64() * 1e6)}[rng.IntN(3)]
		text := []windows.Value{{}, windows.BigintOf(int64(rng.IntN(9))), windows.StringOf(fmt.Sprint("s", rng.IntN(30)))}[rng.IntN(3)]
		entry := windows.BigintOf(int64(rng.IntN(1000)))
		row := stage.Row{Time: t + windows.Tick(rng.IntN(disorder+1)), Origin: int32(rng.IntN(3)), Offset: int64(i), Values: []windows.Value{number, text, entry, entry, entry}}
		second := windows.BigintOf(int64(rng.IntN(keys)))
		if rng.IntN(30) == 0 {
			second = windows.FloatOf(float64(second.Bigint()))
		}
		row.KeyFloats.Note(&second)
		row.Key = windows.AppendTuple(tuple(fmt.Sprint("k", rng.IntN(keys))), second)
		rows = append(rows, row)
	}
	return rows
}

// aggregate returns one result for each group of the rows, computed by a tumbling window.
func aggregate(t *testing.T, aggregates []windows.Aggregate, rows []stage.Row, start, end windows.Tick) (results []result) {
	op, err := windows.New(windows.Options{Window: windows.Window{Size: 1, Hop: 1}, Aggregates: aggregates})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		op.AddFloats(nil, 0, 0, row.Key, row.KeyFloats, row.Values)
	}
	if err := op.Fire(1, func(r *windows.Result) error {
		res := resultOf(r)
		res.start, res.end = start, end
		results = append(results, res)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return results
}

func byKey(rows []stage.Row, key func(*stage.Row) string) map[string][]stage.Row {
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b stage.Row) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Origin, b.Origin)) })
	groups := map[string][]stage.Row{}
	for _, row := range rows {
		groups[key(&row)] = append(groups[key(&row)], row)
	}
	return groups
}

func wholeKey(r *stage.Row) string { return string(r.Key) }

func slidingModel(t *testing.T, aggregates []windows.Aggregate, rows []stage.Row, size windows.Tick) (results []result) {
	for _, group := range byKey(rows, wholeKey) {
		instants := map[windows.Tick]bool{}
		for _, row := range group {
			instants[row.Time], instants[row.Time+size] = true, true
		}
		for end := range instants {
			inside := slices.DeleteFunc(slices.Clone(group), func(r stage.Row) bool { return r.Time <= end-size || r.Time > end })
			results = append(results, aggregate(t, aggregates, inside, end-size, end)...)
		}
	}
	return results
}

// sessionModel goes through time tick by tick.
func sessionModel(t *testing.T, aggregates []windows.Aggregate, rows []stage.Row, o SessionOptions) (results []result) {
	key := wholeKey
	if o.By != nil {
		key = func(r *stage.Row) string { return string(r.Key[:len(tuple("k0"))]) }
	}
	for _, group := range byKey(rows, key) {
		var part []stage.Row
		var open bool
		var start, last windows.Tick
		for now := group[0].Time; open || len(group) > 0; now++ {
			for ; len(group) > 0 && group[0].Time == now; group = group[1:] {
				if !open {
					open, start = true, now
				}
				part, last = append(part, group[0]), now
			}
			timeout, tooLong := now == last+o.Timeout, (now-o.Origin)%o.MaxDuration == 0 && now-start >= o.MaxDuration
			if open && (timeout || tooLong) {
				results = append(results, aggregate(t, aggregates, part, start, now)...)
				open, start, part = !timeout, now, nil
			}
		}
	}
	return results
}

// sameButForRounding compares results of which floats have been added in another order.
func sameButForRounding(a, b result) bool {
	a.values = slices.Clone(a.values)
	for i := range min(len(a.values), len(b.values)) {
		if x, y := &a.values[i], &b.values[i]; x.Kind() == windows.Float && y.Kind() == windows.Float && math.Abs(x.Float()-y.Float()) < 1e-6 {
			*x = *y
		}
	}
	return a.String() == b.String()
}

func identical(a, b result) bool { return a.String() == b.String() }

func compare(t *testing.T, what string, got, want []result, same func(a, b result) bool) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if !same(got[i], want[i]) {
			t.Fatalf("%s: result %d is\n%v, want\n%v", what, i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("%s: got %d results, want %d", what, len(got), len(want))
	}
}

// checkStage compares a stage with its model. It then requires the same bits from a run with a tiny
// budget, saves and restarts, and from a rebuild that has only the rows within the reach.
func checkStage(t *testing.T, rng *rand.Rand, make func(Options) stage.Stage, reach windows.Tick, model func([]windows.Aggregate, []stage.Row) []result) {
	aggregates := allAggregates
	if rng.IntN(2) == 0 {
		aggregates = slices.DeleteFunc(slices.Clone(aggregates), func(windows.Aggregate) bool { return rng.IntN(3) > 0 })
	}
	disorder := rng.IntN(8)
	rows := randomRows(rng, disorder)
	plain := newRig(t, aggregates, nil, make)
	for i := range rows {
		plain.check(plain.Add(0, &rows[i]))
	}
	want := model(aggregates, rows)
	slices.SortFunc(want, func(a, b result) int { return cmp.Or(cmp.Compare(a.end, b.end), cmp.Compare(a.key, b.key)) })
	compare(t, "model", plain.finish(), want, sameButForRounding)

	budget := windows.NewBudget(1 << rng.IntN(16))
	rough, watermark := newRig(t, aggregates, budget, make), windows.Unset
	for i := range rows {
		rough.check(rough.Add(0, &rows[i]))
		if rng.IntN(3) > 0 {
			watermark = max(watermark, rows[i].Time-windows.Tick(disorder))
			due, before := rough.Due(watermark), len(rough.results)
			if rough.check(rough.Advance(watermark)); rough.Due(watermark) || !due && len(rough.results) > before {
				t.Fatalf("Due(%d) was %t, and Advance emitted %d results", watermark, due, len(rough.results)-before)
			}
		}
		if rng.IntN(15) == 0 {
			if rough.save(); rng.IntN(2) == 0 {
				rough.open()
			}
		}
	}
	compare(t, "saved and spilled", rough.finish(), plain.results, identical)
	rough.save()
	delete(rough.store, "pw\x02") // the operator within Held keeps its watermark
	if rough.Size().Entries != 0 || len(rough.store) != 0 {
		t.Errorf("after the last window, the stage has %+v and the store %d keys", rough.Size(), len(rough.store))
	}
	if rough.Release(); budget.Used() != 0 {
		t.Errorf("%d bytes are still booked", budget.Used())
	}

	for range 3 {
		lost := rows[rng.IntN(len(rows))].Time
		rebuilt := newRig(t, aggregates, nil, make)
		for i := range rows {
			if rows[i].Time >= lost-reach || rows[i].Time >= lost-reach-5 && rng.IntN(2) == 0 {
				rebuilt.check(rebuilt.Add(0, &rows[i]))
			}
		}
		early := func(r result) bool { return r.end < lost }
		compare(t, "rebuilt", slices.DeleteFunc(rebuilt.finish(), early), slices.DeleteFunc(slices.Clone(plain.results), early), identical)
	}
}

func TestSlidingAgreesWithModel(t *testing.T) {
	for seed := range seeds() {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			size := windows.Tick(1 + rng.IntN([]int{3, 20, 200}[seed%3]))
			checkStage(t, rng, slidingOf(size), size, func(aggregates []windows.Aggregate, rows []stage.Row) []result {
				return slidingModel(t, aggregates, rows, size)
			})
		})
	}
}

func TestSessionAgreesWithModel(t *testing.T) {
	for seed := range seeds() {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 2))
			o := SessionOptions{Timeout: windows.Tick(1 + rng.IntN(20)), MaxDuration: windows.Tick(1 + rng.IntN(30)), Origin: windows.Origin}
			if seed%3 == 0 {
				o.By = []int{0}
			}
			checkStage(t, rng, sessionOf(o), o.Timeout+2*o.MaxDuration, func(aggregates []windows.Aggregate, rows []stage.Row) []result {
				return sessionModel(t, aggregates, rows, o)
			})
		})
	}
}
