package analytic

import (
	"cmp"
	"flag"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

var seeds = flag.Uint64("seeds", 40, "how many seeds each property test tries")

func eachSeed(t *testing.T, test func(seed uint64, random *rand.Rand)) {
	n := *seeds
	if !soak.On() {
		n = max(n/4, 1)
	}
	for seed := range n {
		if test(seed, rand.New(rand.NewPCG(seed, 2))); t.Failed() {
			return
		}
	}
}

// The columns of random rows.
const (
	numberColumn = iota // a bigint, a float or NULL
	anyColumn
	whenColumn
	orderColumn // a small bigint
)

func randomCall(random *rand.Rand) sql.AnalyticCall {
	duration := windows.Tick(1 + random.IntN([]int{4, 30, 200}[random.IntN(3)]))
	c := call(sql.AnalyticKind(random.IntN(int(sql.AnalyticCollect)+1)), duration, 1)
	c.Value = anyColumn
	switch c.Kind {
	case sql.AnalyticLag, sql.AnalyticLast:
		c.Count = 1 + random.Int64N([]int64{2, 80}[random.IntN(2)])
		c.Default = []int{sql.NoColumn, orderColumn}[random.IntN(2)]
	case sql.AnalyticFirst, sql.AnalyticCollect:
		c.SkipNulls = true
	case sql.AnalyticIsFirst:
		c.Edge = windows.Origin - windows.Tick(random.IntN(2))
	case sql.AnalyticTotal:
		kinds := []windows.AggregateKind{windows.CountAll, windows.Count, windows.Sum, windows.Sum, windows.Avg, windows.Var, windows.Stdevp}
		c = aggregate(kinds[random.IntN(len(kinds))], duration)
	case sql.AnalyticExtreme:
		c = aggregate([]windows.AggregateKind{windows.Min, windows.Max}[random.IntN(2)], duration)
	case sql.AnalyticTopOne, sql.AnalyticCollectTop:
		c.Order = []sql.AnalyticOrder{{Column: orderColumn, Desc: random.IntN(2) == 0}, {Column: numberColumn, Desc: random.IntN(2) == 0}}[:1+random.IntN(2)]
		c.Count = 1 + random.Int64N(5)
	}
	if random.IntN(3) == 0 {
		c.When = whenColumn
	}
	return c
}

// randomRows returns rows in their final order.
func randomRows(random *rand.Rand, n int) (rows []stage.Row) {
	keys := []string{"a", "b", strings.Repeat("long", 30)}[:1+random.IntN(3)]
	now, trend, floats := windows.Tick(-100), 0, random.IntN(3)
	for i := range n {
		if now += windows.Tick(random.IntN(2)); random.IntN(150) == 0 {
			now += windows.Tick(random.IntN(300))
		}
		if random.IntN(70) == 0 { // long rises and falls fill the queues of MIN and MAX
			trend = random.IntN(3) - 1
		}
		level := int64(trend*i + random.IntN(3))
		number := windows.BigintOf(level)
		switch n := random.IntN(40); {
		case n < 3:
			number = windows.Value{}
		case n == 3 && floats == 2:
			number = windows.FloatOf(random.NormFloat64() * math.Pow(10, float64(random.IntN(200)-100)))
		case n < 4+10*floats && floats > 0:
			number = windows.FloatOf(float64(level) + float64(random.IntN(3))/10)
		}
		text := windows.StringOf(strings.Repeat("x", random.IntN([]int{5, 40, 700}[random.IntN(30)/14])))
		other := []windows.Value{{}, number, text, windows.ArrayOf([]windows.Value{text, number})}[random.IntN(4)]
		when := []windows.Value{{}, windows.BitOf(true), windows.BitOf(true)}[random.IntN(3)]
		rows = append(rows, stage.Row{Time: now, Origin: random.Int32N(3), Offset: int64(i), Key: []byte(keys[random.IntN(len(keys))]),
			Values: []windows.Value{number, other, when, windows.BigintOf(level)}})
	}
	slices.SortStableFunc(rows, func(a, b stage.Row) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Origin, b.Origin)) })
	return rows
}

// model computes a call for the last of the rows by looking at all of them.
func model(c *sql.AnalyticCall, rows []stage.Row) windows.Value {
	current := &rows[len(rows)-1]
	var seen []*stage.Row
	for i := range rows {
		r := &rows[i]
		near := r.Time > current.Time-c.Duration
		if c.Kind == sql.AnalyticIsFirst {
			near = (r.Time-c.Edge-1)/c.Duration == (current.Time-c.Edge-1)/c.Duration
		}
		if near && string(r.Key) == string(current.Key) && (c.When < 0 || !r.Values[c.When].IsNull()) &&
			!(c.SkipNulls && r.Values[c.Value].IsNull()) && !(c.Kind == sql.AnalyticLag && r == current) {
			seen = append(seen, r)
		}
	}
	order := c.Order
	if c.Kind == sql.AnalyticExtreme {
		order = []sql.AnalyticOrder{{Column: c.Value, Desc: c.Aggregate.Kind == windows.Max}}
	}
	for _, o := range slices.Backward(order) {
		slices.SortStableFunc(seen, func(a, b *stage.Row) int {
			if o.Desc {
				a, b = b, a
			}
			v, w := &a.Values[o.Column], &b.Values[o.Column]
			if sign, ok := windows.Compare(v, w); ok {
				return sign
			}
			return cmp.Compare(v.Kind(), w.Kind()) // NULL comes first
		})
	}
	var values []windows.Value
	for _, r := range seen {
		values = append(values, r.Values[c.Value])
	}
	at := 0
	switch c.Kind {
	case sql.AnalyticLag:
		at = len(values) - int(c.Count)
	case sql.AnalyticLast:
		at = len(values) - 1
	case sql.AnalyticIsFirst:
		if len(seen) == 1 && seen[0] == current {
			return windows.BigintOf(1)
		}
		return windows.BigintOf(0)
	case sql.AnalyticTotal:
		return modelTotal(c.Aggregate.Kind, values)
	case sql.AnalyticCollectTop:
		values = values[:min(len(values), int(c.Count))]
		for i, v := range values {
			values[i] = windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "rank", Value: windows.BigintOf(int64(i + 1))}, {Name: "value", Value: v}}})
		}
		return listOf(values)
	case sql.AnalyticCollect:
		return listOf(values)
	}
	if at >= 0 && at < len(values) {
		return values[at]
	} else if c.Default >= 0 {
		return current.Values[c.Default]
	}
	return windows.Value{}
}

// modelTotal computes with enough bits to be exact, and rounds at the end.
func modelTotal(kind windows.AggregateKind, values []windows.Value) windows.Value {
	if !kind.Numeric() {
		return windows.BigintOf(int64(len(values)))
	}
	if len(values) == 0 || len(values) == 1 && kind == windows.Var {
		return windows.Value{}
	}
	wide := func(f float64) *big.Float { return new(big.Float).SetPrec(2000).SetFloat64(f) }
	n, sum, squares, whole := float64(len(values)), wide(0), wide(0), true
	for _, v := range values {
		x := wide(float64(v.Bigint()))
		if v.Kind() == windows.Float {
			x, whole = wide(v.Float()), false
		}
		sum.Add(sum, x)
		squares.Add(squares, x.Mul(x, x))
	}
	switch {
	case kind == windows.Sum && whole:
		i, _ := sum.Int64()
		return windows.BigintOf(i)
	case kind == windows.Avg:
		sum.Quo(sum, wide(n))
	case kind != windows.Sum:
		squares.Sub(squares.Mul(squares, wide(n)), sum.Mul(sum, sum))
		if kind == windows.Var {
			sum.Quo(squares, wide(n*(n-1)))
		} else {
			variance, _ := squares.Quo(squares, wide(n*n)).Float64()
			return windows.FloatOf(math.Sqrt(variance))
		}
	}
	f, _ := sum.Float64()
	return windows.FloatOf(f)
}

// run feeds rows in disorder, with random watermarks, commits, restarts and budgets.
func (r *rig) run(random *rand.Rand, rows []stage.Row) {
	const disorder = 6
	delays := map[int64]windows.Tick{}
	for _, row := range rows {
		delays[row.Offset] = windows.Tick(random.IntN(disorder + 1))
	}
	arrival := func(row stage.Row) windows.Tick { return row.Time + delays[row.Offset] }
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b stage.Row) int { return cmp.Compare(arrival(a), arrival(b)) })
	budgets := []int64{0, 8 << 10, 1 << 30}
	saved, emitted, kills := 0, 0, 5
	for i := 0; i < len(rows); {
		r.must(r.Add(0, &rows[i]))
		if watermark := arrival(rows[i]) - disorder; random.IntN(3) > 0 {
			due, before := r.Due(watermark), len(r.emitted)
			if r.must(r.Advance(watermark)); !due && len(r.emitted) > before || r.Due(watermark) {
				r.Fatalf("Due does not agree with Advance at %d", watermark)
			}
		}
		i++
		if n := random.IntN(100); n < 5 {
			r.commit()
			saved, emitted = i, len(r.emitted)
		} else if n == 5 && kills > 0 {
			r.start(budgets[random.IntN(len(budgets))])
			i, r.emitted, kills = saved, r.emitted[:emitted], kills-1
		}
	}
	r.must(r.Advance(windows.MaxTick))
	if r.commit(); r.Size().Entries != 0 || len(r.store.Entries) != 0 {
		r.Fatalf("after everything has expired, the stage has %+v and the store has %d entries", r.Size(), len(r.store.Entries))
	}
}

func TestStageAgreesWithTheModel(t *testing.T) {
	eachSeed(t, func(seed uint64, random *rand.Rand) {
		calls := []sql.AnalyticCall{randomCall(random), randomCall(random), randomCall(random)}
		rows := randomRows(random, 350)
		r := newRig(t, 1<<30, calls...)
		if r.run(random, rows); len(r.emitted) != len(rows) || len(r.letters) > 0 {
			t.Fatalf("seed %d: got %d of %d rows, and the dead letters %q", seed, len(r.emitted), len(rows), r.letters)
		}
		for i := range rows {
			want := show(model(&calls[0], rows[:i+1]), model(&calls[1], rows[:i+1]), model(&calls[2], rows[:i+1]))
			if r.emitted[i] != want {
				t.Fatalf("seed %d, row %d of %+v:\n got %s\nwant %s", seed, i, calls, r.emitted[i], want)
			}
		}
	})
}

// A stage that starts one reach before a watermark must give the same rows from there on.
func TestResultsDependOnlyOnTheReach(t *testing.T) {
	eachSeed(t, func(seed uint64, random *rand.Rand) {
		c := randomCall(random)
		if kind := sql.AnalyticSpikeAndDip + sql.AnalyticKind(seed%3); kind <= sql.AnalyticChangePoint {
			c = detector(kind, 60, 5+random.Int64N(60))
			c.Duration = windows.Tick(15 + random.IntN(40))
		}
		rows := randomRows(random, 500)
		whole := newRig(t, 1<<30, c)
		whole.run(random, rows)
		watermark := rows[250+random.IntN(200)].Time
		from := func(t windows.Tick) int { return slices.IndexFunc(rows, func(r stage.Row) bool { return r.Time >= t }) }
		first, later := from(watermark-c.Reach()), from(watermark)
		rebuilt := newRig(t, 1<<30, c)
		if rebuilt.run(random, rows[first:]); !slices.Equal(rebuilt.emitted[later-first:], whole.emitted[later:]) {
			t.Fatalf("seed %d, %+v:\n got %v\nwant %v", seed, c, rebuilt.emitted[later-first:], whole.emitted[later:])
		}
	})
}
