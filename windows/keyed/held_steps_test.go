package keyed

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// meterRig runs aggregates over one argument in tumbling windows.
func meterRig(t *testing.T, size, hold windows.Tick, labels uint64, report remark.Reporter, aggregates ...windows.Aggregate) *rig {
	return newRig(t, aggregates, nil, func(o Options) stage.Stage {
		o.Storage.Remarks = report
		h, err := NewHeld(HeldOptions{Options: o, Window: windows.Window{Size: size, Hop: size}, Valid: hold, Labels: labels, Text: func(int) string { return "x" }})
		if err != nil {
			t.Fatal(err)
		}
		return h
	})
}

func increase(a windows.Aggregate) windows.Aggregate {
	a.Kind = windows.Increase
	return a
}

func TestIncreaseNeedsNoTuning(t *testing.T) {
	var plain windows.Aggregate
	upTo10, upTo50 := windows.Aggregate{LargestStep: 10}, windows.Aggregate{LargestStep: 50}
	wraps, backwards := windows.Aggregate{Modulus: 65536}, windows.Aggregate{Backwards: true}

	for name, c := range map[string]struct {
		how      windows.Aggregate
		readings []float64
		want     float64
		remarks  int
	}{
		"zero and an outage":         {plain, []float64{3.0, 3.1, 0, 3.2, 7.2, 7.3}, 4.3, 0},
		"older value":                {plain, []float64{500, 501, 420, 502, 503}, 3, 0},
		"spike":                      {plain, []float64{100, 101, 90000, 103}, 3, 0},
		"restart":                    {plain, []float64{500, 501, 2, 4}, 5, 0},
		"unsaved energy":             {plain, []float64{7.31, 7.41, 7.0, 7.1}, 0.2, 0},
		"unsaved energy passed":      {plain, []float64{7.31, 7.41, 7.0, 7.1, 7.3, 7.5}, 0.6, 0},
		"zero, then unsaved energy":  {plain, []float64{7.31, 7.41, 0, 7.40, 7.5}, 0.2, 0},
		"zeros":                      {plain, []float64{3.0, 3.1, 0, 0, 0, 3.2}, 0.2, 0},
		"zeros of an idle plug":      {plain, []float64{20, 20, 0, 0, 20, 20, 0, 20}, 0, 0},
		"counts from zero, back":     {plain, []float64{500, 501, 0, 0.1, 0.2, 502}, 2, 0},
		"repeated spike":             {plain, []float64{100, 101, 65535, 65535, 103}, 3, 0},
		"shifted decimal point":      {plain, []float64{35548.8, 355549.2, 355549.8, 35550.3}, 1.5, 0},
		"restart of a young counter": {plain, []float64{2, 10, 11, 12, 3, 4}, 14, 0},
		"huge spike":                 {plain, []float64{7.3, 1.8e19, 7.4}, 0.1, 0},
		"spike at night":             {plain, []float64{0, 0, 65535, 0, 0.1}, 0.1, 0},
		"every other is zero":        {plain, []float64{500, 0, 501, 0, 502, 0, 503}, 3, 0},
		"every other is a spike":     {plain, []float64{100, 9000, 101, 9000, 102, 9000, 103}, 3, 0},
		"flicker":                    {plain, []float64{215.6, 215.7, 215.6, 215.6, 215.7, 215.7, 215.6, 215.7}, 0.1, 0},
		"zero, then a spike":         {plain, []float64{500, 501, 0, 9999, 502}, 2, 0},
		"restart, then a spike":      {plain, []float64{500, 501, 2, 9999, 4}, 5, 0},
		"daily counter":              {plain, []float64{0, 5, 10, 15, 20, 2, 10, 20, 25}, 45, 0},
		"rain gauge":                 {plain, []float64{0, 0, 2, 2, 2, 0, 0, 3, 3, 0}, 5, 0},
		"limit, zero and outage":     {upTo50, []float64{3.0, 3.1, 0, 3.2, 7.2, 7.3}, 4.3, 0},
		"limit, dip that rises":      {upTo10, []float64{500, 501, 420, 425, 502, 503}, 3, 0},
		"limit, small spike":         {upTo10, []float64{500, 501, 512, 502, 503}, 3, 1},
		"limit, large steps":         {upTo10, []float64{500, 508, 0, 524, 532}, 32, 0},
		"limit, higher meter":        {upTo10, []float64{500, 501, 7000, 7001}, 2, 1},
		"limit, lower meter":         {upTo10, []float64{500, 501, 200, 205}, 6, 0},
		"limit exactly":              {upTo10, []float64{502.2, 512.2}, 10, 0},
		"wrap":                       {wraps, []float64{64600, 65100, 64, 564}, 1500, 0},
		"wrap of a signed counter":   {wraps, []float64{32700, -32736}, 100, 0},
		"wrap, zero":                 {wraps, []float64{60000, 0, 60002}, 2, 0},
		"wrap, spike":                {wraps, []float64{1000, 65535, 1002}, 2, 0},
		"wrap, restart":              {wraps, []float64{20000, 2, 4}, 4, 0},
		"wrap, restart with a limit": {windows.Aggregate{Modulus: 65536, LargestStep: 100}, []float64{40000, 40001, 2, 4}, 5, 0},
		"wrap with a limit":          {windows.Aggregate{Modulus: 65536, LargestStep: 100}, []float64{65500, 0, 65510, 4}, 40, 0},
		"backwards, zero":            {backwards, []float64{500, 0, 499}, -1, 0},
		"wrap, long step":            {wraps, []float64{10000, 50000, 50001}, 40001, 0},
		"backwards":                  {backwards, []float64{10, 12, 3, -4, -1}, -11, 0},
		"backwards over zero":        {windows.Aggregate{Backwards: true, Modulus: 100000}, []float64{3, 99998, 99990}, -13, 0},
		"backwards with a limit":     {windows.Aggregate{Backwards: true, LargestStep: 10}, []float64{500, 498, 0, 495}, -5, 1},
	} {
		remarks := 0
		r := meterRig(t, 100, 20, 0, func(remark.Event) { remarks++ }, increase(c.how))
		for i, x := range c.readings {
			r.add(windows.Tick(i+1), "m", windows.FloatOf(x))
		}

		if got := r.finish()[0].values[0].Float(); math.Abs(got-c.want) > 1e-9 || remarks != c.remarks {
			t.Errorf("%s: %v with %d remarks, want %v with %d", name, got, remarks, c.want, c.remarks)
		}
	}
}

func TestHoursOfZerosAreAGlitchOnlyOfACounterWithSmallSteps(t *testing.T) {
	for want, readings := range map[float64][]float64{4: {0, 2, 2, 0, 0, 0, 2}, 17: {396, 397, 397, 0, 0, 0, 413}} {
		r := meterRig(t, windows.Day, windows.Day, 0, nil, increase(windows.Aggregate{}))
		for i, x := range readings {
			r.add(windows.Tick(i+1)*windows.Hour, "m", windows.FloatOf(x))
		}

		if got := r.finish()[0].values[0].Float(); got != want {
			t.Errorf("%v: got %v, want %v", readings, got, want)
		}
	}
}

func TestTheNextWindowTakesBackASpikeAndASilentWindowIsNull(t *testing.T) {
	var remarks []string
	r := meterRig(t, 10, 15, 0, func(e remark.Event) {
		remarks = append(remarks, fmt.Sprint(e.Kind, " ", e.Value.Bigint(), " at ", int64(e.Arrival)))
	}, increase(windows.Aggregate{}))
	for i, x := range []int64{100, 101, 90000, 103} {
		r.add(windows.Tick(8+i), "m", windows.BigintOf(x))
	}

	rows := r.finish()
	if len(rows) != 3 || rows[0].values[0].Float() != 89900 || rows[1].values[0].Float() != -89897 || !rows[2].values[0].IsNull() {
		t.Errorf("got %v", rows)
	}
	if want := []string{"counter_spike 90000 at 10"}; !slices.Equal(remarks, want) {
		t.Errorf("got the remarks %q, want %q", remarks, want)
	}
}

func TestAZeroAtTheEndOfAWindowOfAMeterThatRunsBackwardsIsReported(t *testing.T) {
	var kinds []remark.Kind
	r := meterRig(t, 10, 15, 0, func(e remark.Event) { kinds = append(kinds, e.Kind) }, increase(windows.Aggregate{Backwards: true}))
	for i, x := range []int64{500, 0, 499} {
		r.add(windows.Tick(9+i), "m", windows.BigintOf(x))
	}

	r.finish()
	if !slices.Equal(kinds, []remark.Kind{remark.Spike}) {
		t.Errorf("got the remarks %q", kinds)
	}
}

// untidyMeter returns the rows of a counter that glitches, restarts, rests and pauses, under changing labels.
func untidyMeter(rng *rand.Rand, hold windows.Tick) (rows []stage.Row) {
	var at windows.Tick
	var value, sent int64
	tenant := "a"

	for i := range 200 {
		at += hold / 10 * windows.Tick(rng.IntN(11+rng.IntN(20)/19))
		if rng.IntN(6) == 0 {
			tenant = string(rune('a' + rng.IntN(3)))
		}

		value += rng.Int64N(3) * rng.Int64N(5)
		switch rng.IntN(12) {
		case 0:
			sent = 0
		case 1:
			sent = value + rng.Int64N(100)
		case 2:
			sent = rng.Int64N(value + 1)
		case 3:
			value = rng.Int64N(value + 1)
			sent = value
		case 4, 5: // the last value again
		default:
			sent = value
		}
		rows = append(rows, stage.Row{Time: at, Offset: int64(i), Key: tuple(tenant, "m"), Values: []windows.Value{windows.BigintOf(sent)}})
	}
	return rows
}

func TestStepsDependOnlyOnTheLookbackAndLabelsShareTheirMeter(t *testing.T) {
	for seed := range seeds() {
		rng := rand.New(rand.NewPCG(seed, 7))
		const unit = 10 * windows.Minute
		hold, size := windows.Tick(2+rng.IntN(20))*unit, windows.Tick(1+rng.IntN(30))*unit
		rows := untidyMeter(rng, hold)
		aggregates := []windows.Aggregate{
			increase(windows.Aggregate{}), increase(windows.Aggregate{LargestStep: 9}), increase(windows.Aggregate{Modulus: 128}),
			increase(windows.Aggregate{Backwards: true, LargestStep: 9}), {Kind: windows.Integral, Unit: 1},
		}

		// totals returns the sums of each window that ends after a time, from the rows since another time.
		totals := func(size, since, after windows.Tick, labels uint64, reopens bool) map[windows.Tick][5]float64 {
			r := meterRig(t, size, hold, labels, nil, aggregates...)
			for _, row := range rows {
				if labels == 0 {
					row.Key = tuple("m")
				}
				if row.Time < since {
					continue
				}

				r.check(r.Add(0, &row))
				if reopens {
					r.check(r.Advance(row.Time))
					r.save()
					r.open()
				}
			}

			sums := map[windows.Tick][5]float64{}
			for _, res := range r.finish() {
				sum := sums[res.end]
				for i, v := range res.values {
					if !v.IsNull() {
						sum[i] += v.Float()
					}
				}
				if res.end > after && sum != [5]float64{} {
					sums[res.end] = sum
				} else {
					delete(sums, res.end)
				}
			}
			return sums
		}

		want := fmt.Sprint(totals(size, 0, -1, 0, false))
		if got := fmt.Sprint(totals(size, 0, -1, 1, true)); got != want {
			t.Fatalf("seed %d: the tenants have\n%s\nand their meter has\n%s", seed, got, want)
		}

		for range 10 {
			start := windows.Tick(rng.Int64N(int64(rows[len(rows)-1].Time/size))) * size
			whole, part := totals(size, 0, start, 1, false), totals(size, start+1-windows.CounterLookback(hold), start, 1, false)
			if fmt.Sprint(whole) != fmt.Sprint(part) {
				t.Fatalf("seed %d: the windows after %d have\n%v\nand from their lookback alone\n%v", seed, start, whole, part)
			}
		}
	}
}

func TestIntegralCountsNothingWithoutAValidReading(t *testing.T) {
	r := meterRig(t, 100, 10, 0, nil, windows.Aggregate{Kind: windows.Integral, Unit: 5})
	r.add(10, "m", windows.BigintOf(2))
	r.add(15, "m", windows.BigintOf(4))
	r.add(95, "m", windows.BigintOf(1))

	if rows := r.finish(); len(rows) != 2 || rows[0].values[0].Float() != 2+8+1 || rows[1].values[0].Float() != 1 {
		t.Errorf("got %v", rows)
	}
}
